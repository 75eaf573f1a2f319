// @ts-check
// bullmq_jobs.mjs work|produce: see Framework.cs for the protocol.
import { appendFileSync, existsSync, writeFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { Queue, Worker } from 'bullmq';

const sentinels = String(process.env.SENTINELS).split(',').map(address => {
  const [host, port] = address.split(':');
  return { host, port: Number(port) };
});
// Without the failover detector, ioredis stays connected to a frozen primary.
const connection = { sentinels, name: 'data', failoverDetector: true, sentinelCommandTimeout: 1000, retryStrategy: () => 100 };

/** @param {import('bullmq').Job<{ id: string, failsOnce: boolean }>} job */
async function record({ data: { id, failsOnce } }) {
  if (failsOnce && !existsSync(`failed-${id}`)) {
    writeFileSync(`failed-${id}`, '');
    throw new Error('the first attempt fails');
  }
  appendFileSync('runs', `${id} ${Date.now()}\n`);
}

async function produce() {
  const queues = Object.fromEntries(['default', 'parked'].map(name => [
    name,
    new Queue(name, { connection: { ...connection, enableOfflineQueue: false } }).on('error', console.error),
  ]));
  for await (const line of createInterface({ input: process.stdin })) {
    const [verb, name, id, delay, failsOnce] = line.split(' ');
    try {
      if (verb === 'enqueue') {
        // The job ID makes it harmless that ioredis resends unanswered commands.
        const options = { jobId: `job-${id}`, delay: 1000 * Number(delay), attempts: 5, backoff: 1000 };
        await queues[name].add('record', { id, failsOnce: failsOnce === '1' }, options);
        console.log('ok');
      } else {
        const jobs = await queues[name].getJobs(['waiting', 'delayed', 'active', 'failed']);
        console.log(['ok', ...jobs.map(job => job.data.id)].join(' '));
      }
    } catch (error) {
      console.error(error);
      console.log('error');
    }
  }
}

if (process.argv[2] === 'work') {
  const options = { connection, concurrency: 2, lockDuration: 5000, stalledInterval: 2000, maxStalledCount: 10, runRetryDelay: 500 };
  new Worker('default', record, options).on('error', console.error);
} else {
  await produce();
}
