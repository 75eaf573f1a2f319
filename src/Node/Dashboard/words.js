'use strict';
// What a person should be told, in words, from the documents that a node serves. Nothing here touches the page or reads a clock.

// A heartbeat that is late by less than this is no news. Sites ask each other once a second.
const patienceMs = 1000;
// More partitions than this are counted, not listed.
const mostListed = 16;
const isSilent = site => site.lastHeard === null || site.lastHeard > 2;

const two = value => String(value).padStart(2, '0');
const clock = at => `${two(at.getHours())}:${two(at.getMinutes())}:${two(at.getSeconds())}`;
const day = at => `${at.getFullYear()}-${two(at.getMonth() + 1)}-${two(at.getDate())}`;
const listed = names => names.length < 2 ? names.join('') : `${names.slice(0, -1).join(', ')} and ${names[names.length - 1]}`;
// A name such as app1 keeps its small letter.
const sentence = text => text.replace(/^[a-z](?=[a-z]*[ ,:])/, letter => letter.toUpperCase()).replace(/[.]?$/, '.');
const count = value => value === null || value === undefined ? '–' : String(Math.round(value)).replace(/\B(?=(\d{3})+$)/g, ',');

function lasted(ms) {
  if (ms < 1000) return `${Math.round(ms)} ms`;
  if (ms < 60e3) return `${Math.round(ms / 1e3)} s`;
  if (ms < 3600e3) return `${Math.round(ms / 60e3)} min`;
  return ms < 172800e3 ? `${Math.round(ms / 3600e3)} h` : `${Math.round(ms / 86400e3)} days`;
}

// The date only when it is not today's.
const moment = (at, now) => day(at) === day(now) ? clock(at) : `${day(at)} ${clock(at)}`;
const since = (at, now) => at ? `since ${moment(at, now)} (${lasted(Math.max(0, now - at))})` : 'since before this node started';

// Addresses of the transport mean nothing to a reader; the host and port in them may.
const plain = text => text.replace(/akka[.\w]*:\/\/(?:[^@\s]+@)?/g, '');

const isUp = node => node.reachability === 'reachable' || (node.heartbeatAgeMs !== null && node.heartbeatAgeMs < patienceMs && !node.stopped);
const isData = node => node.roles.includes('data');
const isRecovering = cluster => (cluster.outages ?? []).some(outage => outage.cause === 'recovery-wait');
const majority = cluster => Math.floor(cluster.voters.length / 2) + 1;
const total = event => event.phasesMs ? Object.values(event.phasesMs).reduce((sum, ms) => sum + ms, 0) : null;

function lastHeard(node, history, now) {
  if (node.heartbeatAgeMs !== null) return new Date(now - node.heartbeatAgeMs);
  const left = history.findLast(event => event.kind === 'in-sync-removed' && event.from === node.node);
  return left ? new Date(left.at) : null;
}

// One state for each node, as { word, tone }.
function stateOf(node, cluster, history, now) {
  if (!isUp(node)) {
    const at = lastHeard(node, history, now);
    return node.stopped ? { word: `stopped ${since(at, now)}`, tone: 'warn' } : { word: `does not answer ${since(at, now)}`, tone: 'bad' };
  }
  const held = cluster.partitions.filter(partition => partition.inSync.includes(node.node)).length;
  const share = `${count(held)} of ${count(cluster.partitions.length)} partitions`;
  if (node.stage) return { word: { joining: `joining, has ${share}`, leaving: `leaving, still has ${share}` }[node.stage] ?? 'not a member', tone: 'warn' };
  const leads = cluster.partitions.filter(partition => partition.primary === node.node);
  if (leads.length && cluster.site && cluster.site.following) return { word: 'copies the other site', tone: 'good' };
  if (leads.length) {
    const which = cluster.partitions.length > 1 ? ` of ${leads.length > 8 ? `${count(leads.length)} partitions` : listed(leads.map(partition => String(partition.partition)))}` : '';
    return leads.every(partition => partition.serving) ? { word: `primary${which}`, tone: 'good' } : { word: `primary${which}, not serving`, tone: 'warn' };
  }
  const failed = node.replicas.find(replica => replica.reported === 'failed');
  if (failed) return { word: 'failed: restart it', tone: 'bad' };
  if (cluster.formation === null) return { word: 'running, role unknown', tone: 'warn' };
  if (isData(node) && isRecovering(cluster) && cluster.partitions.some(partition => !partition.serving && partition.inSync.includes(node.node)))
    return { word: 'restarted, may lack writes', tone: 'warn' };
  const inSync = new Set(cluster.partitions.filter(partition => partition.inSync.includes(node.node)).map(partition => partition.partition));
  const behind = node.replicas.filter(replica => !inSync.has(replica.partition));
  const missing = Math.max(0, ...behind.map(replica => replica.lag ?? 0));
  if (behind.length) return { word: `catches up${missing ? `, ${count(missing)} entries behind` : ''}`, tone: 'warn' };
  return isData(node) ? { word: cluster.copies ? `standby of ${share}` : 'has a full copy', tone: 'good' } : { word: 'votes', tone: 'good' };
}

// What one more failure would do, as the end of a sentence; null: nothing.
function risk(cluster) {
  const up = cluster.nodes.filter(isUp).map(node => node.node);
  const copies = Math.min(...cluster.partitions.map(partition => partition.inSync.filter(node => up.includes(node)).length));
  const spare = cluster.voters.filter(voter => up.includes(voter)).length - majority(cluster);
  const risks = [
    ...(copies === 1 && cluster.nodes.filter(isData).length > 1 ? ['one copy left'] : []),
    ...(copies === 1 || spare === 0 ? ['the next failure stops writes'] : []),
  ];
  return risks.length ? risks.join('; ') : null;
}

// The node supplies cause and advice, so that the page, /health and `failover status` agree.
function ofOutage(outage, now) {
  const impact = outage.readable ? 'Writes have failed' : 'Reads and writes have failed';
  return { tone: 'bad', text: sentence(plain(outage.message)), hint: `${sentence(outage.advice)} ${impact} ${since(new Date(outage.since), now)}.` };
}

function ofTheSites(site, now) {
  const name = site.other ? `site ${site.other}` : 'the other site';
  if (!isSilent(site)) return [];
  const at = site.lastHeard === null ? null : new Date(now - site.lastHeard * 1000);
  return site.following
    ? [{ tone: 'bad', text: `Site ${site.following}, the active one, does not answer ${since(at, now)}: nothing serves.`, hint: 'This site takes over by itself if it is set up so. If it does not, let it take over below.' }]
    : [{ tone: 'bad', text: sentence(`${name} does not answer ${since(at, now)}`), hint: `Site ${site.site} goes on alone. If it is lost as well, nothing serves.` }];
}

// What is wrong, the worst first, as { tone, text, hint }. Empty: all is well.
function findings({ cluster, history, samples }, now) {
  const following = cluster.site && cluster.site.following;
  const silent = cluster.nodes.filter(node => !isUp(node));
  const stopsServing = !following && (cluster.partitions.length === 0 || cluster.partitions.some(partition => !partition.serving));
  const outages = cluster.outages ?? [];
  const found = outages.map(outage => ofOutage(outage, now));
  if (cluster.formation === null && !outages.length) found.push({ tone: 'warn', text: 'This node does not know its formation yet.', hint: 'It waits until most nodes have started.' });
  else if (stopsServing && !outages.length) found.push({ tone: 'warn', text: 'Requests are waiting for a primary.' });
  if (cluster.site) found.push(...ofTheSites(cluster.site, now));
  const danger = stopsServing || outages.length || !silent.length ? null : risk(cluster);
  silent.forEach((node, index) => {
    const at = lastHeard(node, history, now);
    const what = node.stopped ? `${node.node} was stopped${at ? ` at ${moment(at, now)} (${lasted(now - at)} ago)` : ''}` : `${node.node} does not answer ${since(at, now)}`;
    found.push({ tone: node.stopped ? 'warn' : 'bad', text: `${index === 0 && danger ? `${what}: ${danger}` : what}.`, hint: index === silent.length - 1 && !stopsServing ? 'Start it again, and it catches up by itself. If it is gone for good, run `failover node remove` or `failover node replace`.' : undefined });
  });
  const late = cluster.nodes.filter(node => node.reachability === 'reachable' && stateOf(node, cluster, history, now).word.startsWith('catches up'));
  for (const node of late)
    found.push({ tone: 'warn', text: `${node.node} ${stateOf(node, cluster, history, now).word}.`, hint: 'It takes part again when it has everything.' });
  for (const node of cluster.nodes.filter(node => isUp(node) && ['joining', 'leaving'].includes(node.stage)))
    found.push({ tone: 'warn', text: `${node.node} is ${stateOf(node, cluster, history, now).word}.`, hint: 'Replicas are moving; requests are served meanwhile.' });
  const memory = samples.length ? samples[samples.length - 1].memory : null;
  if (memory >= 0.85 && !outages.some(outage => outage.cause === 'full'))
    found.push({ tone: 'warn', text: `The memory for data is ${Math.min(99, Math.round(memory * 100))} % full. At 100 % new data is refused.`, hint: 'Delete something, or give every node more memory.' });
  const resting = cluster.nodes.filter(node => node.maintenance && isUp(node)).map(node => node.node);
  if (resting.length) {
    const isLast = !following && cluster.partitions.some(partition => partition.inSync.every(node => node === partition.primary || resting.includes(node)));
    found.push({ tone: 'warn', text: `${listed(resting)} ${resting.length > 1 ? 'are' : 'is'} in maintenance${isLast ? ': if the primary fails, nobody takes over' : ''}.`, hint: 'End it under its actions.' });
  }
  if (cluster.paused) found.push({ tone: 'warn', text: 'Automatic failover is paused: if the primary fails, nobody takes over.', hint: 'Resume it below.' });
  if (!cluster.monitor && cluster.formation !== null && !stopsServing) found.push({ tone: 'warn', text: 'No Monitor runs: a failover takes some seconds instead of a moment.' });
  // What the lines above have said already, in the node's own words.
  const said = [/^\d+ of \d+ voters answer/, /^the formation's state is not known/, ...silent.map(node => new RegExp(`^no heartbeat of ${node.node} `)), ...late.map(node => new RegExp(`^${node.node} has been out of sync`))];
  for (const line of new Set([...cluster.problems, ...cluster.alarms]))
    if (!said.some(pattern => pattern.test(line)) && !outages.some(outage => line.startsWith(outage.message)))
      found.push({ tone: cluster.problems.includes(line) ? 'bad' : 'warn', text: sentence(plain(line)) });
  return found.sort((a, b) => (a.tone === 'bad' ? 0 : 1) - (b.tone === 'bad' ? 0 : 1));
}

function allIsWell(cluster, history, now) {
  if (cluster.site && cluster.site.following)
    return `All is well. This site, ${cluster.site.site}, follows site ${cluster.site.following} and is ready to take over.`;
  const primaries = [...new Set(cluster.partitions.map(partition => partition.primary))];
  const change = history.findLast(event => ['created', 'failover', 'switchover', 'forced'].includes(event.kind));
  const copies = cluster.nodes.filter(node => isData(node) && !primaries.includes(node.node)).map(node => node.node);
  const covered = cluster.copies > 1 ? `. Each partition has ${cluster.copies} copies` : copies.length && !cluster.copies ? `, and ${listed(copies)} ${copies.length > 1 ? 'have' : 'has'} a full copy` : '. There is no second copy';
  return `All is well. ${listed(primaries)} ${primaries.length > 1 ? 'lead' : 'is primary'}${change ? ` since ${moment(new Date(change.at), now)}` : ''}${covered}.`;
}

// A decision of the history, as { tone, text }.
function told(event) {
  const { kind, from, to, reason } = event;
  const ms = total(event);
  const again = from === to ? `${to} leads again` : `${to} took over`;
  switch (kind) {
    case 'created': return { tone: '', text: 'The formation began.' };
    case 'failover': return { tone: 'bad', text: `Failover: ${plain(reason)}. ${again}${ms === null ? '' : ` after ${lasted(ms)}`}.` };
    case 'forced': return { tone: 'bad', text: `Forced by an operator: ${again}${ms === null ? '' : ` after ${lasted(ms)}`}.` };
    case 'switchover': return {
      tone: 'plan',
      text: `Planned: ${reason.startsWith('an operator') ? '' : `${plain(reason).replace('is stopping', 'was stopped')}. `}${again}${from === to ? '' : ` from ${from}`}${event.phasesMs?.drained === undefined ? '' : `. Requests waited ${lasted(ms)}, none failed`}.`,
    };
    case 'in-sync-added': return { tone: 'good', text: `${to} has a full copy.` };
    case 'in-sync-removed': return { tone: reason.endsWith('was stopped') ? 'plan' : 'warn', text: `${from} has no full copy any more: ${plain(reason)}.` };
    case 'paused': return { tone: 'warn', text: 'Automatic failover was paused.' };
    case 'resumed': return { tone: 'good', text: 'Automatic failover is on again.' };
    case 'maintenance-enabled': return { tone: 'warn', text: `${to ?? from} went into maintenance.` };
    case 'maintenance-disabled': return { tone: 'good', text: `${to ?? from} is back from maintenance.` };
    case 'voter-added': return { tone: '', text: `${to ?? from} got a vote.` };
    case 'voter-removed': return { tone: '', text: `${to ?? from} lost its vote.` };
    case 'members-changing': return { tone: 'plan', text: `Planned: ${from && to ? `replace ${from} with ${to}` : from ? `remove ${from}` : `add ${to}`}.` };
    case 'node-added': return { tone: 'good', text: `${to} was added.` };
    case 'node-removed': return { tone: '', text: `${from} was removed.` };
    case 'recovered': return { tone: 'bad', text: `An operator rebuilt the formation from ${to}.` };
    case 'epochs-raised': return { tone: '', text: 'An import raised all epochs and versions.' };
    case 'level-raised': return { tone: '', text: 'All nodes use what the newer release adds.' };
    case 'secret-required': return { tone: '', text: 'Only nodes that know the secret are heard from now on.' };
    default: return { tone: '', text: sentence(plain(reason)) };
  }
}

// When nobody served: from the node's own looks, and from the measured times of each failover, which are shorter than a look.
function outages(history, gaps, now) {
  const short = history.filter(event => ['failover', 'forced'].includes(event.kind) && total(event) !== null && event.phasesMs.drained === undefined).map(event => {
    const { detected = 0, decided = 0, promoted = 0 } = event.phasesMs;
    const at = Date.parse(event.at);
    return { from: at - detected - decided, to: at + promoted, why: told(event).text };
  });
  const long = gaps.map(gap => ({ from: Date.parse(gap.from), to: gap.to === null ? now.getTime() : Date.parse(gap.to), why: 'No primary served.' }));
  return [...short.filter(one => !long.some(gap => gap.from <= one.to && one.from <= gap.to + 2000)), ...long].sort((a, b) => a.from - b.from);
}
