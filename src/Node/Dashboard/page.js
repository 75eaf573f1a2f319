'use strict';
// Polls the node twice a second, draws the header and the status, and switches between the views.

const seen = { cluster: null, role: null, members: null, history: [], samples: [], gaps: [] };
const arrived = arrival();
let samplesAt = 0, unreachableSince = null, wasDown = false, isRefreshing = false, isStranded = false;

// Without the commit hash.
const release = version => version.split('+')[0];
const withCode = text => typeof text === 'string' ? text.split('`').map((part, index) => index % 2 ? h('code', {}, part) : part) : text;

function draw() {
  const { cluster, history, role } = seen;
  const now = new Date();
  const found = findings(seen, now);
  drawStatus(found.length ? found : [{ tone: 'good', text: healthy(cluster, history, now) }]);
  update($('version'), release(cluster.nodes.find(node => node.node === cluster.self)?.version ?? ''));
  const identity = { Formation: cluster.formation?.split('-')[0], Site: cluster.site?.site, Node: cluster.self, Role: token() && role };
  update($('identity'), Object.entries(identity).filter(([, value]) => value).map(([name, value]) =>
    h('span', { title: name === 'Formation' ? cluster.formation : null }, `${name} `, h('b', {}, value))));
  $('arrival').hidden = !arrived;
  if (arrived) update($('arrival'), `${arrived.left} became unreachable at ${moment(arrived.at, now)}, so the dashboard switched to ${cluster.self}.`);
  drawOverview(now);
}

// The first line sets the headline, the color and the icon.
function drawStatus([first, ...others]) {
  $('status').className = first.tone;
  update($('status'), h('h1', {}, withCode(first.text)), first.hint ? h('p', {}, withCode(first.hint)) : null,
    others.length ? h('ul', {}, others.map(line => h('li', { class: line.tone }, withCode(line.text), line.hint ? h('small', {}, ' ', withCode(line.hint)) : null))) : null);
  document.title = `${first.tone === 'good' ? 'Healthy' : first.text} · Failover.Actors`;
  const color = { good: '2f855a', plan: '1d5fbf', warn: 'b7791f', bad: 'c53030' }[first.tone];
  $('icon').href = `data:image/svg+xml,%3Csvg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 16 16'%3E%3Ccircle cx='8' cy='8' r='7' fill='%23${color}'/%3E%3C/svg%3E`;
  $('sign-out').hidden = !token();
  drawView();
}

// The overview is hidden while its data is missing or stale.
function drawView() {
  const isKeys = location.hash === '#keys';
  $('overview').hidden = isKeys || !seen.cluster || isStranded;
  $('browser').hidden = !isKeys;
  for (const link of document.querySelectorAll('nav a')) link.setAttribute('aria-current', (link.hash === '#keys') === isKeys);
  if (isKeys && !listing) listKeys();
}

async function execute(action) {
  const body = action && await confirmAction(action, seen.cluster);
  if (!body) return;
  report('', `${action.name}: in progress…`);
  try {
    const content = Object.keys(body).length ? { headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(body) } : {};
    report('good', sentence(plain((await read(action.path, { method: action.method ?? 'POST', ...content })).message)));
  } catch (error) {
    report('bad', `${action.name}: ${explain(error)}${error.status ? '' : ' Check the history to see whether the action took effect.'}`);
  }
  refresh();
}

let resultTimer;
function report(tone, text) {
  Object.assign($('result'), { hidden: false, className: `note ${tone}`, textContent: text });
  clearTimeout(resultTimer);
  resultTimer = setTimeout(() => { $('result').hidden = true; }, 20000);
}

async function refresh() {
  if (isRefreshing) return;
  isRefreshing = true;
  const hasData = await poll().catch(error => error.status === 403 ? onForbidden(error) : onUnreachable());
  isRefreshing = false;
  if (hasData) draw();
}

// False if an apparent outage needs a second poll to confirm it: a late lease renewal is not an outage.
async function poll() {
  const quick = { timeoutMs: 3000 };
  const response = await call('/cluster', quick);
  const cluster = await response.json();
  const isDown = !cluster.site?.following && cluster.partitions.some(partition => !partition.serving);
  const isUnconfirmed = isDown && !wasDown && !cluster.outages && seen.cluster;
  wasDown = isDown;
  if (isUnconfirmed) return false;
  if (cluster.version !== seen.cluster?.version) seen.history = (await read('/history', quick)).events.sort((a, b) => a.version - b.version);
  if (Date.now() - samplesAt > 5000 || (isDown && !seen.gaps.some(gap => gap.to === null))) {
    Object.assign(seen, await read('/samples', quick));
    samplesAt = Date.now();
  }
  seen.members = cluster.nodes.some(isMoving) ? await read('/nodes', quick).catch(() => null) : null;
  // An older node behind the same load balancer sends no role.
  Object.assign(seen, { cluster, role: response.headers.get('Failover-Access-Role') ?? seen.role ?? 'admin' });
  unreachableSince = null;
  isStranded = false;
  return true;
}

function onForbidden(error) {
  isStranded = true;
  drawStatus([{ tone: 'bad', text: 'Access denied.', hint: explain(error) }]);
}

async function onUnreachable() {
  unreachableSince ??= new Date();
  if (new Date() - unreachableSince < 1500) return;
  if (!seen.cluster) return drawStatus([{ tone: 'bad', text: 'This node is unreachable.', hint: 'Retrying…' }]);
  const { self, nodes, site } = seen.cluster;
  const say = (...hint) => drawStatus([{ tone: 'bad', text: `${self} has been unreachable ${since(unreachableSince, new Date())}.`, hint }]);
  if (!isStranded) say('Trying the other nodes…');
  isStranded = !await moveOn(seen.cluster, unreachableSince);
  const targets = [...nodes.filter(node => node.http).map(node => [node.node, pageOf(node)]), ...(site?.otherNodes ?? []).map(siteLink)];
  if (isStranded) say('No other node is reachable from this browser. Retrying… You can also open a node directly: ', ...links(targets), '.');
}

// Only nodes that run the log pipeline serve this.
let pipeline = null;
async function refreshLogs() {
  const before = pipeline;
  pipeline = { ...await read('/api/logs/status', { timeoutMs: 3000 }), at: Date.now() };
  const { consumer, circuits, problem, lag, processed } = pipeline;
  const failing = Object.keys(circuits).filter(name => circuits[name] !== 'closed');
  const rate = before ? `${count(Math.max(0, processed - before.processed) * 1000 / (pipeline.at - before.at))} events/s, ` : '';
  $('logs').hidden = false;
  $('logs').className = failing.length || problem ? 'note bad' : 'note';
  update($('logs'), `Log pipeline: ${consumer ? `consumer on ${consumer}` : 'no consumer'}, ${rate}${count(lag)} pending, ${count(processed)} stored.`,
    failing.length ? ` Unavailable: ${listed(failing)}.` : null, problem ? ` ${sentence(problem)}` : null);
}

$('sign-out').addEventListener('click', () => { sessionStorage.removeItem(tokenItem); location.reload(); });
addEventListener('hashchange', drawView);
refresh();
setInterval(refresh, 500);
if ('logs' in document.body.dataset) setInterval(() => signingIn ?? refreshLogs().catch(() => {}), 2000);
