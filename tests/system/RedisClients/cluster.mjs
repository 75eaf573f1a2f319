// node cluster.mjs PORT KILL RESTORE: see cluster.sh.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { Cluster } from 'ioredis';

const [port, kill, restore] = process.argv.slice(2);
const keys = Array.from({ length: 200 }, (_, i) => `ioredis-${i}`);
const cluster = new Cluster([{ host: '127.0.0.1', port: Number(port) }]);
cluster.on('error', () => {});
const onMasters = command => Promise.all(cluster.nodes('master').map(command));

for (const [i, key] of keys.entries()) {
  if (i === 50) execFileSync('bash', ['-c', kill]);
  await cluster.set(key, i);
}
execFileSync('bash', ['-c', restore]);

const deadline = Date.now() + 30_000;
do {
  assert(Date.now() < deadline, 'the client is not redirected');
  for (const [i, key] of keys.entries()) assert.equal(await cluster.get(key), `${i}`);
} while (cluster.nodes('master').length < 2);
assert.deepEqual((await onMasters(node => node.keys('*'))).flat().sort(), keys.toSorted());
assert.equal((await onMasters(node => node.dbsize())).reduce((a, b) => a + b), keys.length);
assert.deepEqual(await cluster.multi().set('{n}a', 1).incr('{n}a').exec(), [[null, 'OK'], [null, 2]]);
await onMasters(node => node.flushdb());
assert.equal(await cluster.get(keys[7]), null);
cluster.disconnect();
