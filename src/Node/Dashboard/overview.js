'use strict';
// Draws the overview: sites, nodes, replica moves, actions and history.

const host = address => address.replace(/^\w+:\/\//, '');
const links = targets => targets.flatMap(([name, href], index) => [index ? ', ' : '', h('a', { href }, name)]);
const siteLink = address => [host(address), sitePageOf(address)];
const recentEvents = 10;
let showsAllEvents = false;

function drawOverview(now) {
  const { cluster, history, samples } = seen;
  $('notices').hidden = !cluster.notices;
  update($('notices'), cluster.notices?.map(notice => h('p', {}, withCode(sentence(notice)))));
  drawMove(seen);
  drawSites(cluster, now);
  update($('nodes'), cluster.nodes.map(node => drawNode(node, cluster, history, now)));
  const buttons = actionButtons(current => formationActions(current, Number(document.body.dataset.level)));
  update($('actions'), buttons.length ? buttons : h('small', {}, seen.role === 'admin'
    ? 'Actions are unavailable without a majority of the voters.'
    : `Actions require an admin token. This token has the ${seen.role} role.`));
  // A standby site's history does not include the active site's primaries.
  $('terms').hidden = Boolean(cluster.site?.following) || !cluster.partitions.length;
  update($('timeline'), timeline(seen, now, reach(history[0]?.at, now, Number($('span').value))));
  update($('charts'), charts(samples, now));
  drawHistory(now);
}

// A button looks its action up when clicked, because it outlives the state from which it was drawn.
function actionButtons(actionsOf) {
  return (seen.role === 'admin' ? actionsOf(seen.cluster) : []).map(({ name, isDangerous }) =>
    h('button', { class: isDangerous ? 'danger' : null, onclick: () => execute(name, actionsOf) }, name));
}

function drawMemory(node) {
  if (!node.memory || !isUp(node) || !node.roles.includes('data')) return null;
  const mebibytes = bytes => count(Math.round(bytes / 2 ** 20));
  const use = share => `${mebibytes(share.usedBytes)} of ${mebibytes(share.limitBytes)} MiB`;
  return h('details', { id: `memory-${node.node}`, class: 'memory' },
    h('summary', {}, `Data: ${use(node.memory[0])}`),
    h('dl', {}, node.memory.flatMap(share => [h('dt', {}, capitalized(share.share)), h('dd', {}, use(share))])));
}

function drawApplication({ application }) {
  if (!application) return null;
  const { role, serving, eligible, lag } = application;
  const facts = [role, serving ? 'serving' : eligible ? 'eligible' : 'not eligible', lag !== null && `lag ${count(lag)}`];
  return h('p', {}, `Application: ${facts.filter(Boolean).join(', ')}`);
}

function drawNode(node, cluster, history, now) {
  const { word, tone } = stateOf(node, cluster, history, now);
  const isSelf = node.node === cluster.self, isPrimary = isServingPrimary(node, cluster);
  const buttons = actionButtons(current => nodeActions(current.nodes.find(other => other.node === node.node), current));
  const ownVersion = cluster.nodes.find(other => other.node === cluster.self)?.version;
  const facts = [
    isSelf ? 'This node' : node.roundTripMs !== undefined && `Round trip ${node.roundTripMs.toFixed(1)} ms`,
    cluster.voters.includes(node.node) && 'Voter',
    node.zone && `Zone ${node.zone}`,
    node.version && node.version !== ownVersion && `Version ${release(node.version)}`,
  ];
  return h('article', { id: `node-${node.node}`, class: isPrimary ? `${tone} primary` : tone },
    h('h3', {}, node.http && !isSelf && isUp(node) ? h('a', { href: pageOf(node) }, node.node) : node.node, isPrimary ? h('mark', {}, 'Primary') : null),
    h('p', {}, word === 'primary' ? `Serving in epoch ${cluster.partitions[0].epoch}` : capitalized(word), node.slow ? ' · Slow' : '', node.maintenance ? ' · In maintenance' : ''),
    h('small', {}, facts.filter(Boolean).join(' · ')),
    drawApplication(node),
    drawMemory(node),
    buttons.length ? h('details', {}, h('summary', {}, 'Actions'), h('div', { class: 'buttons' }, buttons)) : null);
}

function drawMove({ cluster, members }) {
  $('move').hidden = !members || !cluster.nodes.some(isMoving);
  if ($('move').hidden) return;
  const { moving, partitions, obstacles } = members;
  update($('move'),
    h('p', {}, h('strong', {}, 'Moving replicas: '), moving ? `${count(moving)} of ${counted(partitions, 'partition')} left to move` : 'finishing the membership change'),
    h('progress', { max: partitions, value: partitions - moving, 'aria-label': 'Partitions in place' }),
    obstacles.length ? h('small', {}, `The move may be blocked: ${obstacles.join('; ')}.`) : null);
}

function drawSites({ site, partitions }, now) {
  $('sites').hidden = !site;
  if (!site) return;
  const silent = isSilent(site), serves = partitions.every(partition => partition.serving);
  const standby = `Standby, ${site.lag === null ? 'replication lag unknown' : `${counted(site.lag, 'entry', 'entries')} behind`}`;
  const other = site.other ?? site.following;
  const card = (title, tone, text, addresses) => h('article', { class: tone }, h('h3', {}, title), h('p', {}, text),
    addresses?.length ? h('small', {}, 'Dashboards: ', links(addresses.map(siteLink))) : null);
  update($('sites'),
    card(`Site ${site.site} (this site)`, site.following || serves ? 'good' : 'bad', site.following ? standby : serves ? 'Active' : 'Active, not serving'),
    card(other ? `Site ${other}` : 'Other site', silent ? 'bad' : 'good',
      silent ? `Unreachable ${since(siteLastHeard(site, now), now)}` : site.following ? 'Active' : standby, silent ? [] : site.otherNodes));
}

const idOfEvent = ({ version, kind, partition, from, to }) => ['event', version, kind, partition, from, to].join('-');

function drawHistory(now) {
  // New events do not push out one whose evidence is open.
  const isShown = (event, index, all) => showsAllEvents || index >= all.length - recentEvents || $(idOfEvent(event))?.querySelector('[open]');
  const shown = seen.history.slice(seen.history.findIndex(isShown));
  $('all').hidden = shown.length === seen.history.length;
  update($('history'), shown.toReversed().map(event => {
    const { tone, text } = describe(event, downtimeMs(event, seen, now));
    return h('li', { id: idOfEvent(event), class: tone }, h('time', { datetime: event.at }, moment(new Date(event.at), now)), h('div', {}, text,
      event.partition !== null && seen.cluster.partitions.length > 1 ? h('small', {}, ` Partition ${event.partition}`) : null,
      event.evidence.length ? h('details', {}, h('summary', {}, 'Evidence'), event.evidence.map(line => h('p', {}, sentence(plain(line))))) : null));
  }));
}

$('all').addEventListener('click', () => { showsAllEvents = true; drawHistory(new Date()); });
$('span').addEventListener('change', () => drawOverview(new Date()));
