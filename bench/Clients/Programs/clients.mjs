// ioredis and node-redis with the manual's settings. See ClientPrograms.cs.
import { Cluster, Redis } from 'ioredis';
import { createClient, createCluster, createSentinel } from 'redis';

const [modes, addresses] = process.argv.slice(2).map(list => list.split(','));
const nodes = addresses.map(address => address.split(':')).map(([host, port]) => ({ host, port: Number(port) }));
const ignore = () => {};

const ioredis = {
  'one standby': () => new Redis(nodes.at(-1)),
  Sentinel: () => new Redis({ sentinels: nodes, name: 'data', failoverDetector: true, sentinelCommandTimeout: 1000 }),
  Cluster: () => {
    const cluster = new Cluster(nodes, { slotsRefreshInterval: 1000, redisOptions: { socketTimeout: 2000 } });
    setInterval(() => cluster.ping().catch(ignore), 1000);
    return cluster;
  },
};

const watched = { pingInterval: 500, socket: { socketTimeout: 1500, reconnectStrategy: 100 } };
const nodeRedis = {
  'one standby': () => createClient({ socket: nodes.at(-1) }),
  Sentinel: () => createSentinel({ name: 'data', sentinelRootNodes: nodes, sentinelClientOptions: watched }),
  Cluster: () =>
    createCluster({
      rootNodes: nodes.map(socket => ({ socket })),
      defaults: watched,
      topologyRefreshOnReconnectionAttemptStrategy: 100,
    }),
};

// A busy connection of node-redis never times out, and in cluster mode nothing else tells it that a node is frozen.
async function replacedWhenSlow(connect) {
  let client = await connect();
  let connecting;
  async function replace(slow) {
    if (slow !== client || connecting) return;
    connecting = connect().then(next => { client = next; slow.destroy(); }, ignore);
    await connecting;
    connecting = undefined;
  }
  return {
    set(...words) {
      const timer = setTimeout(replace, 2000, client);
      return client.set(...words).finally(() => clearTimeout(timer));
    },
  };
}

// Requests overlap, as in a server. That keeps a socket from being idle, which is harder on a client than one request at a time.
function write(client, name) {
  setInterval(() => client.set('key', 'value').then(() => console.log(`${name},write`), ignore), 100);
}

for (const mode of modes) {
  write(ioredis[mode]().on('error', ignore), `ioredis,${mode}`);
  const subscriber = ioredis[mode]().on('error', ignore);
  await subscriber.on('message', () => console.log(`ioredis,${mode},message`)).subscribe('news');
  if (mode === 'Cluster') setInterval(() => subscriber.subscribe('news').catch(ignore), 1000);

  const connect = () => nodeRedis[mode]().on('error', ignore).connect();
  write(await (mode === 'Cluster' ? replacedWhenSlow(connect) : connect()), `node-redis,${mode}`);
  await (await connect()).subscribe('news', () => console.log(`node-redis,${mode},message`));
}
