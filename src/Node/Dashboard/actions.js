'use strict';
// What an operator can do here: the same as with the command. Each asks first, and says what will happen.

const post = (path, body) => ({ path, method: 'POST', body });
const encoded = encodeURIComponent;

function ask(title, text, button, isDangerous, field) {
  const dialog = $('question');
  return new Promise(answer => {
    const input = field ? h('input', { type: 'password', name: 'token', autocomplete: 'current-password', 'aria-label': title }) : null;
    const done = value => { dialog.onclose = null; dialog.close(); answer(value); };
    dialog.replaceChildren(h('form', { method: 'dialog', onsubmit: event => { event.preventDefault(); done(input ? input.value : true); } },
      h('h2', {}, title), h('p', {}, text), input,
      h('menu', {}, field ? null : h('button', { type: 'button', onclick: () => done(null) }, 'Cancel'), h('button', { class: isDangerous ? 'danger' : 'go' }, button))));
    dialog.onclose = () => answer(null);
    dialog.showModal();
  });
}

let asking = null;
function askForToken(text) {
  return asking ??= ask('Token', text, 'Go on', false, true).then(given => {
    asking = null;
    if (given) sessionStorage.setItem('failover-token', given);
  });
}

async function carryOut(action) {
  if (!await ask(action.name, action.question, action.name, action.isDangerous)) return;
  say('', `${action.name} …`);
  try {
    const { path, method, body } = action.request;
    const answer = await call(path, { method, ...(body ? { headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(body) } : {}) });
    const said = await answer.json();
    say(answer.ok ? 'good' : 'bad', sentence(plain(said.message ?? said.detail ?? answer.statusText)));
  } catch { say('bad', 'The node did not answer. Look above for what became of it.'); }
  refresh();
}

const button = action => h('button', { class: action.isDangerous ? 'danger' : '', onclick: () => carryOut(action) }, action.name);

function actionsOn(node, cluster) {
  const several = cluster.partitions.length > 1;
  const name = node.node;
  const left = cluster.voters.filter(voter => voter !== name);
  const votes = cluster.voters.includes(name);
  const inSync = cluster.partitions.filter(partition => partition.primary !== name && partition.inSync.includes(name));
  return [
    ...(isUp(node) && !cluster.site?.following && cluster.partitions.length <= mostListed ? inSync : []).map(partition => ({
      name: several ? `Make primary of ${partition.partition}` : 'Make primary',
      question: `${name} takes over from ${partition.primary}. Requests wait for some milliseconds; none fails.`,
      request: post('/switchover', { to: name, partition: partition.partition }),
    })),
    ...(!isData(node) ? [] : [node.maintenance
      ? { name: 'End maintenance', question: `${name} may become primary again.`, request: { path: `/maintenance/${encoded(name)}`, method: 'DELETE' } }
      : { name: 'Maintenance', question: `${name} will not become primary until you end this. It goes on copying and voting. If it is primary now, it stays so.`, request: post(`/maintenance/${encoded(name)}`) }]),
    votes
      ? { name: 'Take its vote', isDangerous: true, question: `${name} no longer counts in decisions; it keeps its data. ${left.length < 3 ? `Only ${listed(left)} would vote: no write is accepted and nothing fails over without ${left.length === 1 ? 'it' : 'both'}.` : `${listed(left)} go on voting.`}`, request: { path: `/voters/${encoded(name)}`, method: 'DELETE' } }
      : { name: 'Give it a vote', question: `${name} counts in decisions from then on.`, request: { path: `/voters/${encoded(name)}`, method: 'PUT' } },
    isUp(node)
      ? { name: 'Leave the cluster', isDangerous: true, question: `${name} hands over what it leads, leaves, and its process ends. It comes back when it is started again.`, request: post(`/members/${encoded(name)}/leave`) }
      : { name: 'Declare down', isDangerous: true, question: `The others stop waiting for ${name}. If it lives after all, its process ends and must be started again.`, request: post(`/members/${encoded(name)}/down`) },
  ];
}

function actionsOnAll(cluster) {
  const partitions = cluster.partitions.filter(partition => !partition.serving);
  const partition = (partitions[0] ?? cluster.partitions[0])?.partition ?? 0;
  const which = cluster.partitions.length > 1 ? ` of partition ${partition}` : '';
  const site = cluster.site;
  return [
    ...(site?.following ? [] : [
      { name: 'Switch over', question: `A node with a full copy takes over${which}. Requests wait for some milliseconds; none fails.`, request: post('/switchover', { partition }) },
      ...(cluster.partitions.length > 1 ? [{ name: 'Spread primaries', question: 'Some primaries move, so that each node leads about as many. Requests wait for some milliseconds; none fails.', request: post('/rebalance') }] : []),
    ]),
    cluster.paused
      ? { name: 'Resume failover', question: 'If the primary fails, a node with a full copy takes over by itself again.', request: post('/resume') }
      : { name: 'Pause failover', question: 'If the primary fails, nobody takes over until you resume it. Reads and writes go on.', request: post('/pause') },
    { name: 'Finish an upgrade', question: 'All nodes use what the newer release adds. The older release cannot start on this data any more.', request: post('/upgrade') },
    { name: 'Force a failover', isDangerous: true, question: `A node with a full copy becomes primary${isRecovering(cluster) && which ? ' of every waiting partition' : which}, whether the old one agrees or not. ${isRecovering(cluster) ? 'This ends the recovery wait: writes that its disk lost in the restart will be missing.' : 'Nothing that was acknowledged is lost.'}`, request: post('/failover', isRecovering(cluster) && which ? {} : { partition }) },
    ...(!partitions.length || site?.following ? [] : [{ name: 'Force, and lose data', isDangerous: true, question: `The best copy that is left becomes primary${which}. Writes that only the missing nodes have disappear from the store; if these nodes return, they keep them in tail files. Do it only if their disks are lost.`, request: post('/failover', { partition, acceptDataLoss: true }) }]),
    ...(!site ? [] : site.following
      ? [{ name: 'Take over from the other site', isDangerous: true, question: `Site ${site.site} becomes the active one as soon as site ${site.following} is known to be silent. Without a witness it does so at once: make sure that site ${site.following} is down. What it had not sent yet stays there.`, request: post('/site/takeover') }]
      : [{ name: 'Hand over to the other site', isDangerous: true, question: `Site ${site.other ?? 'two'} becomes the active one. Nothing is lost; requests fail for a moment.`, request: post('/site/handover') }]),
  ];
}
