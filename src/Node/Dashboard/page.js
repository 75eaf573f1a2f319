'use strict';
// Reads the node twice a second, and draws what it says.

const $ = id => document.getElementById(id);
const h = (tag, attributes, ...children) => {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === 'function') element.addEventListener(name.slice(2), value);
    else if (value !== null && value !== undefined) element.setAttribute(name, value);
  }
  element.append(...children.flat().filter(child => child !== null && child !== undefined));
  return element;
};

const seen = { cluster: null, history: [], samples: [], gaps: [] };
const arrived = arrival();
let samplesAt = 0, silentSince = null, doubted = false, refreshing = false, isWhole = false, isAlone = false, drawn = null, span = 3600e3;

function draw() {
  const { cluster, history } = seen;
  const now = new Date();
  const found = findings(seen, now);
  const tone = found.length === 0 ? 'good' : found[0].tone;
  show(tone, found.length ? found : [{ text: allIsWell(cluster, history, now) }]);
  $('from').textContent = `seen from ${cluster.self}${cluster.site ? `, site ${cluster.site.site}` : ''}`;
  $('arrival').hidden = !arrived;
  if (arrived) $('arrival').textContent = `${arrived.left} stopped answering at ${moment(arrived.at, now)}, so this page goes on with ${cluster.self}.`;
  $('notices').hidden = !cluster.notices;
  $('notices').replaceChildren(...(cluster.notices ?? []).map(notice => h('p', {}, notice)));
  drawSites(cluster.site, now);
  // The other site's primary is not in this one's history.
  $('terms').hidden = Boolean(cluster.site?.following);
  const shown = reach(history[0]?.at, now, span);
  $('timeline').replaceChildren(...timeline(seen, now, shown));
  $('axis').replaceChildren(...[1, .75, .5, .25, 0].map(part => h('span', {}, part ? clock(new Date(now - part * shown)).slice(0, 5) : 'now')));
  $('charts').replaceChildren(...charts(seen.samples, now));
  keepOpen($('nodes'), cluster.nodes.map(node => drawNode(node, cluster, history, now)));
  $('actions').replaceChildren(...actionsOnAll(cluster).map(button));
  if (drawn !== cluster.version) drawHistory();
  drawn = cluster.version;
}

const withCode = hint => typeof hint === 'string' ? hint.split('`').map((part, index) => index % 2 ? h('code', {}, part) : part) : hint;

function show(tone, lines) {
  const [first, ...others] = lines;
  $('now').className = tone;
  // Read aloud only when it changes, apart from the time that passes.
  $('now').replaceChildren(h('h1', {}, first.text), first.hint ? h('p', {}, withCode(first.hint)) : '',
    ...(others.length ? [h('ul', {}, ...others.map(line => h('li', { class: line.tone }, line.text, line.hint ? h('small', {}, ' ', withCode(line.hint)) : '')))] : []));
  document.title = `${tone === 'good' ? 'All is well' : first.text} · Failover`;
  const color = { good: '%232f855a', warn: '%23b7791f', bad: '%23c53030' }[tone];
  $('icon').href = `data:image/svg+xml,%3Csvg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 16 16'%3E%3Ccircle cx='8' cy='8' r='7' fill='${color}'/%3E%3C/svg%3E`;
}

const host = address => address.replace(/^\w+:\/\//, '');
const links = targets => targets.flatMap(([name, href], index) => [index ? ', ' : '', h('a', { href }, name)]);
const siteLink = address => [host(address), sitePageOf(address)];

function drawNode(node, cluster, history, now) {
  const state = stateOf(node, cluster, history, now);
  const isSelf = node.node === cluster.self;
  return h('article', { id: `node-${node.node}`, class: state.tone },
    h('h3', {}, node.http && !isSelf && isUp(node) ? h('a', { href: pageOf(node) }, node.node) : node.node),
    h('p', {}, state.word.charAt(0).toUpperCase() + state.word.slice(1), node.maintenance ? ' · in maintenance' : ''),
    h('small', {}, isSelf ? 'This node' : `Round trip ${node.roundTripMs === undefined ? 'unknown' : `${node.roundTripMs.toFixed(1)} ms`}`),
    h('details', {}, h('summary', {}, 'Actions'), h('div', { class: 'buttons' }, actionsOn(node, cluster).map(button))));
}

// What the reader has opened stays open while the figures change.
function keepOpen(list, items) {
  const open = [...list.querySelectorAll('details[open]')].map(details => details.parentElement.id);
  const focused = document.activeElement;
  if (focused?.tagName === 'BUTTON' && list.contains(focused)) return;
  for (const item of items) item.querySelector('details').open = open.includes(item.id);
  const summary = focused?.tagName === 'SUMMARY' && list.contains(focused) ? focused.closest('article').id : null;
  list.replaceChildren(...items);
  if (summary) document.getElementById(summary)?.querySelector('summary').focus();
}

function drawSites(site, now) {
  $('sites').hidden = !site;
  if (!site) return;
  const silent = isSilent(site);
  const behind = site.lag === null ? 'nobody knows how far behind' : `${count(site.lag)} entries behind`;
  const card = (name, tone, text, addresses) => h('article', { class: tone }, h('h3', {}, `Site ${name}`), h('p', {}, text),
    addresses?.length ? h('p', {}, 'Look there: ', links(addresses.map(siteLink))) : null);
  const serves = seen.cluster.partitions.every(partition => partition.serving);
  const other = silent ? `does not answer ${since(site.lastHeard === null ? null : new Date(now - site.lastHeard * 1000), now)}` : site.following ? 'active' : `follows, ${behind}`;
  $('sites').replaceChildren(
    card(site.site, site.following || serves ? 'good' : 'bad', site.following ? `This site follows, ${behind}` : serves ? 'This site is active' : 'This site is active, and does not serve'),
    card(site.other ?? site.following ?? 'two', silent ? 'bad' : 'good', other.charAt(0).toUpperCase() + other.slice(1), silent ? [] : site.otherNodes));
}

function drawHistory() {
  const now = new Date();
  const shown = isWhole ? seen.history : seen.history.slice(-10);
  $('all').hidden = shown.length === seen.history.length;
  $('history').replaceChildren(...shown.toReversed().map(event => {
    const { tone, text } = told(event);
    return h('li', { class: tone }, h('time', { datetime: event.at }, moment(new Date(event.at), now)), h('div', {}, text,
      event.evidence.length ? h('details', {}, h('summary', {}, 'Why'), event.evidence.map(line => h('p', {}, sentence(plain(line))))) : null));
  }));
}

// What an operation answered.
let answerTimer;
function say(tone, text) {
  $('answer').hidden = false;
  $('answer').className = tone;
  $('answer').textContent = text;
  clearTimeout(answerTimer);
  answerTimer = setTimeout(() => { $('answer').hidden = true; }, 20000);
}

async function refresh() {
  if (refreshing) return;
  refreshing = true;
  let isNews = false;
  try {
    isNews = await readAll();
  } catch {
    await lost();
  } finally {
    refreshing = false;
  }
  if (isNews) draw();
}

// False: what was read wants a second look first.
async function readAll() {
  const cluster = await read('/cluster');
  const serves = cluster.site?.following || cluster.partitions.every(partition => partition.serving);
  // A lease that is renewed late is no outage: only a second look makes it one.
  if (!serves && !cluster.outages && !doubted && seen.cluster) {
    doubted = true;
    return false;
  }
  const isNewVersion = cluster.version !== seen.cluster?.version;
  if (isNewVersion) seen.history = (await read('/history')).events.sort((a, b) => a.version - b.version);
  if (Date.now() - samplesAt > 5000 || (!serves && !seen.gaps.some(gap => gap.to === null))) {
    Object.assign(seen, await read('/samples'));
    samplesAt = Date.now();
  }
  doubted = !serves;
  silentSince = null;
  isAlone = false;
  seen.cluster = cluster;
  return true;
}

async function lost() {
  silentSince ??= new Date();
  const now = new Date();
  if (now - silentSince < 1500) return;
  if (!seen.cluster) return show('bad', [{ text: 'This node does not answer.', hint: 'The page goes on asking.' }]);
  const { self, nodes, site } = seen.cluster;
  // The links below stay while it goes on trying.
  if (!isAlone) show('bad', [{ text: `${self} does not answer ${since(silentSince, now)}.`, hint: 'This page asks the other nodes …' }]);
  isAlone = !await moveOn(seen.cluster, silentSince);
  if (isAlone)
    show('bad', [{ text: `${self} does not answer ${since(silentSince, new Date())}, and this page reaches no other node.`, hint: ['Try them yourself: ', ...links([...nodes.filter(node => node.http).map(node => [node.node, pageOf(node)]), ...(site?.otherNodes ?? []).map(siteLink)]), '. The page goes on asking.'] }]);
}

// Only nodes that run the log pipeline serve this.
let pipeline = null;
async function refreshLogs() {
  const before = pipeline;
  pipeline = { ...await read('/api/logs/status'), at: Date.now() };
  const { consumer, circuits, problem, lag, processed } = pipeline;
  const silent = Object.keys(circuits).filter(name => circuits[name] !== 'closed');
  const rate = before ? ` ${count(Math.max(0, processed - before.processed) * 1000 / (pipeline.at - before.at))} events a second,` : '';
  $('logs').hidden = false;
  $('logs').className = silent.length || problem ? 'bad' : '';
  $('logs').textContent = `Logs: ${consumer ? `${consumer} stores` : 'nobody stores'}${rate} ${count(lag)} wait, ${count(processed)} are stored.${silent.length ? ` ${sentence(`the ${listed(silent)} does not answer`)}` : ''}${problem ? ` ${sentence(problem)}` : ''}`;
}

$('all').addEventListener('click', () => { isWhole = true; drawHistory(); });
$('span').addEventListener('change', event => { span = Number(event.target.value); draw(); });
refresh();
setInterval(refresh, 500);
if ('logs' in document.body.dataset) setInterval(() => refreshLogs().catch(() => {}), 2000);
