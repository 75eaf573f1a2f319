'use strict';
// Asks the node that served this page, and finds another one when it dies.

// A program may serve its node below a path.
const base = location.pathname.replace(/\/+$/, '');
// A node announces its address with that path. The other site's addresses come without one.
const pageOf = node => `${node.http.replace(/\/+$/, '')}/`;
const sitePageOf = address => `${address}${base}/`;
const asksForToken = 'token' in document.body.dataset;
const token = () => sessionStorage.getItem('failover-token');

async function call(path, options = {}) {
  while (asksForToken && !token()) await askForToken('This node asks for its token (failover.http.auth-token).');
  const headers = { ...options.headers };
  if (token()) headers.Authorization = `Bearer ${unescape(encodeURIComponent(token()))}`;
  const answer = await fetch(base + path, { signal: AbortSignal.timeout(options.method ? 40000 : 3000), ...options, headers, cache: 'no-store' });
  if (answer.status !== 401) return answer;
  sessionStorage.removeItem('failover-token');
  await askForToken('The node does not know this token.');
  return call(path, options);
}

async function read(path) {
  const answer = await call(path);
  if (!answer.ok) throw new Error(`${path}: ${answer.status}`);
  return answer.json();
}

// Another origin's answer cannot be read, but it shows that somebody is there. Then the whole page moves: it has all its buttons
// there, and no node has to open itself to pages of others. The token stays behind; the next node asks for it.
async function moveOn(cluster, since) {
  const nodes = cluster.nodes.filter(node => node.http && node.node !== cluster.self).map(pageOf);
  const others = (cluster.site?.otherNodes ?? []).map(sitePageOf);
  for (const page of [...nodes, ...others]) {
    try {
      await fetch(`${page}liveness`, { mode: 'no-cors', cache: 'no-store', signal: AbortSignal.timeout(1500) });
      location.replace(`${page}#left=${encodeURIComponent(cluster.self)}&at=${since.getTime()}`);
      return true;
    } catch { /* Dead as well: the next one. */ }
  }
  return false;
}

// From which node the reader was brought here, and when it fell silent.
function arrival() {
  const given = new URLSearchParams(location.hash.slice(1));
  if (!given.get('left')) return null;
  history.replaceState(null, '', location.pathname);
  return { left: given.get('left'), at: new Date(Number(given.get('at'))) };
}
