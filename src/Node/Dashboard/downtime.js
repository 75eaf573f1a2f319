'use strict';
// Works out how long partitions had no primary, and says so only if it is known. Uses neither the DOM nor a clock.

const totalMs = event => event.phasesMs ? Object.values(event.phasesMs).reduce((sum, ms) => sum + ms, 0) : null;

// The previous primary did not hand over.
const isInterruption = event => event.phasesMs?.drained === undefined
  && (['failover', 'forced'].includes(event.kind) || (event.kind === 'switchover' && event.reason.includes(' was stopped')));

// The phases begin at the previous primary's last heartbeat. That is when it stopped serving only if the heartbeats ended with it:
// a restarted or hung primary sends them during the outage. Without any heartbeat, `detected` is 0.
const measuredMs = event => event.phasesMs?.detected > 0 && / (is gone|is silent|was stopped)($| \()/.test(event.reason) ? totalMs(event) : null;

// A node knows of gaps only while it has samples: for the last hour, and not from before it started.
const observedSince = (samples, now) => samples.length ? Date.parse(samples[0].at) : now.getTime();

// The downtime that an interruption ended; null if it is unknown. A sampled gap does not name its partitions.
function downtimeMs(event, { cluster, samples, gaps }, now) {
  const at = Date.parse(event.at);
  const gap = gaps.map(({ from, to }) => ({ from: Date.parse(from), to: Date.parse(to) }))
    .find(({ from, to }) => observedSince(samples, now) <= from && from <= at && at <= to);
  return measuredMs(event) ?? (gap && cluster.partitions.length === 1 ? gap.to - gap.from : null);
}

// Periods without a primary, as { from, to, length, partition, event }: the gaps that the node sampled, and the interruptions that it missed.
function downtimes({ history, samples, gaps }, now) {
  const sampled = gaps.map(gap => {
    const from = Date.parse(gap.from), to = gap.to === null ? now.getTime() : Date.parse(gap.to);
    return { from, to, length: `${from < observedSince(samples, now) ? 'at least ' : ''}${duration(to - from)}` };
  });
  const decided = history.filter(isInterruption).map(event => {
    const ms = measuredMs(event), to = Date.parse(event.at) + (event.phasesMs?.promoted ?? 0);
    return { from: to - (ms ?? 0), to, length: ms === null ? 'an unknown time' : duration(ms), partition: event.partition, event };
  });
  // Sampling notices a gap up to 2 s late.
  const isSampled = ({ from }) => sampled.some(gap => gap.from - 2000 <= from && from <= gap.to);
  return [...decided.filter(one => !isSampled(one)), ...sampled].sort((a, b) => a.from - b.from);
}
