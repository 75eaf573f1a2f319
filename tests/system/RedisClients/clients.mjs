// node clients.mjs FAILOVER DIRECTORY: each client works on while the primary of the formation in DIRECTORY is killed.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { createKeyv } from '@keyv/redis';
import { createAdapter } from '@socket.io/redis-adapter';
import { createCache } from 'cache-manager';
import { RedisStore } from 'connect-redis';
import express from 'express';
import session from 'express-session';
import { Redis } from 'ioredis';
import { RateLimiterRedis } from 'rate-limiter-flexible';
import { createClient, createSentinel } from 'redis';
import Redlock from 'redlock';
import { Server } from 'socket.io';
import { io as connect } from 'socket.io-client';

const [failover, directory] = process.argv.slice(2);
const steps = 60;
const killedAt = 20;
const formation = () => JSON.parse(readFileSync(`${directory}/formation.json`, 'utf8'));
const addresses = formation().nodes.map(node => {
  const [host, port] = node.redis.split(':');
  return { host, port: Number(port) };
});
// It holds no data and is not killed.
const monitor = addresses[0];
const run = (...command) => execFileSync(failover, [...command, '--dir', directory], { stdio: 'pipe' }).toString();

/** Takes every step until it succeeds. Afterwards the node that was killed is back. */
async function acrossAKill(step) {
  let killed;
  for (let i = 0; i < steps; i++) {
    if (i === killedAt) killed = run('kill-primary').match(/killed (\S+)/)[1];
    for (let attempt = 0; ; attempt++) {
      try {
        await step(i);
        break;
      } catch (broken) {
        if (broken instanceof assert.AssertionError || attempt === 100) throw broken;
        await sleep(100);
      }
    }
  }
  run('start', killed);
  for (let attempt = 0; !run('status').match(new RegExp(`${killed} .*standby`)); attempt++) {
    assert(attempt < 300, `${killed} does not come back`);
    await sleep(100);
  }
}

const sentinels = { sentinels: addresses, name: 'data', maxRetriesPerRequest: null };

const tests = {
  async 'ioredis, told one node'() {
    const redis = new Redis({ ...monitor, db: 1 });
    await acrossAKill(async i => {
      await redis.hset('ioredis', `field-${i}`, i);
      assert.equal(await redis.hget('ioredis', `field-${i}`), `${i}`);
    });
    assert.equal(await redis.hlen('ioredis'), steps);
    const results = await redis.multi().set('a', 1).ping().incr('a').exec();
    assert.deepEqual(results, [[null, 'OK'], [null, 'PONG'], [null, 2]]);
    redis.disconnect();
  },

  async 'ioredis, by Sentinel'() {
    const redis = new Redis(sentinels);
    redis.on('error', () => {});
    await acrossAKill(i => redis.set(`ioredis-${i}`, i));
    for (let i = 0; i < steps; i++) assert.equal(await redis.get(`ioredis-${i}`), `${i}`);
    const found = [];
    for await (const page of redis.scanStream({ match: 'ioredis-*', count: 7 })) found.push(...page);
    assert.equal(new Set(found).size, steps);
    redis.disconnect();
  },

  async 'node-redis, told one node'() {
    const redis = await createClient({ socket: monitor, database: 2 }).on('error', () => {}).connect();
    await acrossAKill(i => redis.set(`node-${i}`, `${i}`, { expiration: { type: 'EX', value: 1000 } }));
    assert.equal(await redis.dbSize(), steps);
    await redis.flushDb();
    assert.equal(await redis.dbSize(), 0);
    redis.destroy();
  },

  async 'node-redis, by Sentinel'() {
    const redis = await createSentinel({ name: 'data', sentinelRootNodes: addresses }).on('error', () => {}).connect();
    await acrossAKill(i => redis.set(`sentinel-${i}`, `${i}`));
    for (let i = 0; i < steps; i++) assert.equal(await redis.get(`sentinel-${i}`), `${i}`);
    redis.destroy();
  },

  async 'express-session with connect-redis'() {
    const client = await createClient({ socket: monitor }).on('error', () => {}).connect();
    const app = express();
    app.use(session({ store: new RedisStore({ client }), secret: 'x', resave: false, saveUninitialized: false }));
    app.get('/:step', (request, response) => {
      const before = request.session.last ?? -1;
      request.session.last = Number(request.params.step);
      request.session.save(wrong => (wrong ? response.status(500).end() : response.json(before)));
    });
    const server = await new Promise(ready => {
      const listening = app.listen(0, '127.0.0.1', () => ready(listening));
    });
    let cookie;
    let last = -1;
    await acrossAKill(async i => {
      const answer = await fetch(`http://127.0.0.1:${server.address().port}/${i}`, { headers: cookie ? { cookie } : {} });
      if (!answer.ok) throw new Error(`${answer.status}`);
      cookie ??= answer.headers.get('set-cookie').split(';')[0];
      assert([last, i].includes(await answer.json()));
      last = i;
    });
    server.close();
    server.closeAllConnections();
    client.destroy();
  },

  async 'rate-limiter-flexible'() {
    const storeClient = new Redis(monitor);
    const limiter = new RateLimiterRedis({ storeClient, points: steps / 2, duration: 3600 });
    let allowed = 0;
    await acrossAKill(async () => {
      try {
        await limiter.consume('me');
        allowed++;
      } catch (refused) {
        if (refused instanceof Error) throw refused;
      }
    });
    assert(allowed <= steps / 2 && allowed >= steps / 2 - 2, `${allowed} were let through`);
    storeClient.disconnect();
  },

  async 'redlock'() {
    const redis = new Redis(monitor);
    const locks = new Redlock([redis], { retryCount: 0 });
    const held = await locks.lock('redlock', 60_000);
    await acrossAKill(() => assert.rejects(locks.lock('redlock', 60_000)));
    await (await held.extend(60_000)).unlock();
    await locks.lock('redlock', 60_000);
    redis.disconnect();
  },

  async 'cache-manager with Keyv'() {
    const cache = createCache({ stores: [createKeyv(`redis://${monitor.host}:${monitor.port}/3`, { namespace: 'cache' })] });
    await acrossAKill(i => cache.set(`key-${i}`, { i }, 60_000));
    for (let i = 0; i < steps; i++) assert.deepEqual(await cache.get(`key-${i}`), { i });
    await cache.clear();
    assert.equal(await cache.get('key-1'), undefined);
    await cache.disconnect();
  },

  async 'publish and subscribe, at different nodes'() {
    const [listener, speaker] = [new Redis(monitor), new Redis(addresses[1])];
    const heard = new Promise(done => listener.on('message', (channel, text) => done([channel, text])));
    await listener.subscribe('news');
    await speaker.publish('news', 'grün');
    assert.deepEqual(await Promise.race([heard, sleep(5000)]), ['news', 'grün']);
    listener.disconnect();
    speaker.disconnect();
  },

  async 'Socket.IO, two servers at different nodes'() {
    const clients = [monitor, monitor, addresses[1], addresses[1]].map(node => new Redis(node));
    const servers = [0, 2].map(i => new Server(0, { adapter: createAdapter(clients[i], clients[i + 1]) }));
    // The adapters have sent their subscriptions, and wait for no answer.
    await Promise.all(clients.map(client => client.ping()));
    const browser = connect(`http://127.0.0.1:${servers[0].httpServer.address().port}`);
    await new Promise(done => browser.on('connect', done));
    const heard = new Promise(done => browser.on('news', done));
    servers[1].emit('news', 'grün');
    assert.equal(await Promise.race([heard, sleep(5000)]), 'grün');
    assert.deepEqual((await servers[1].fetchSockets()).map(socket => socket.id), [browser.id]);
    browser.disconnect();
    await Promise.all(servers.map(server => server.close()));
    for (const client of clients) client.disconnect();
  },
};

let failed = 0;
for (const [name, test] of Object.entries(tests)) {
  try {
    await test();
    console.log(`passed  ${name}`);
  } catch (wrong) {
    failed++;
    console.log(`FAILED  ${name}: ${wrong.stack}`);
  }
}
process.exit(failed ? 1 : 0);
