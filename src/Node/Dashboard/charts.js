'use strict';
// Drawings of the last hour: who was primary, and four figures. All have the same time axis.

const svg = (tag, attributes, ...children) => {
  const element = document.createElementNS('http://www.w3.org/2000/svg', tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  element.append(...children);
  return element;
};
const percent = (at, now, span) => Math.min(100, Math.max(0, 100 - (now - at) / span * 100));

// A young formation has no use for a whole hour.
const reach = (first, now, most) => Math.min(most, Math.max(300e3, now - new Date(first ?? now)));

// A row for each partition: a bar for each primary, and on it, in red, the times without one.
function timeline({ cluster, history, gaps }, now, span) {
  const missing = outages(history, gaps, now).filter(gap => now - gap.to < span);
  const shown = cluster.partitions.slice(0, mostListed);
  const rest = cluster.partitions.length - shown.length;
  return shown.map(partition => {
    const changes = history.filter(event => event.partition === partition.partition && ['failover', 'switchover', 'forced'].includes(event.kind));
    const began = history.find(event => event.kind === 'created')?.at ?? 0;
    const first = { to: changes[0] ? changes[0].from ?? changes[0].to : partition.primary, at: began };
    const terms = [first, ...changes].map((term, index, all) => ({ name: term.to, from: new Date(term.at).getTime(), to: all[index + 1] ? Date.parse(all[index + 1].at) : now.getTime() }))
      .reduce((joined, term) => joined.length && joined.at(-1).name === term.name ? [...joined.slice(0, -1), { ...joined.at(-1), to: term.to }] : [...joined, term], [])
      .filter(term => now - term.to < span && term.to > term.from);
    const names = cluster.nodes.map(node => node.node);
    const place = (from, to) => `left:${percent(from, now, span)}%;width:${percent(to, now, span) - percent(from, now, span)}%`;
    return h('div', { class: 'bar', 'aria-label': `Primaries of partition ${partition.partition}` },
      ...terms.map(term => h('span', { class: `term t${names.indexOf(term.name) % 4}`, style: place(term.from, term.to), title: `${term.name} was primary until ${moment(new Date(term.to), now)}` }, term.name)),
      ...missing.map(gap => h('i', { style: place(gap.from, gap.to), title: `${moment(new Date(gap.from), now)}, ${lasted(gap.to - gap.from)} without a primary. ${gap.why}` })));
  }).concat(rest ? [h('small', {}, `${count(rest)} more partitions are not shown.`)] : []);
}

function chart(title, unit, samples, value, now, least = 1) {
  const span = reach(samples[0]?.at, now, 3600e3), height = 60, width = 300;
  const points = samples.map(sample => ({ at: Date.parse(sample.at), value: value(sample) }));
  const known = points.filter(point => point.value !== null);
  const top = Math.max(least, ...known.map(point => point.value)) * 1.1;
  const spot = point => `${(percent(point.at, now, span) * width / 100).toFixed(1)},${(height - point.value / top * height).toFixed(1)}`;
  // A line ends where nothing was measured.
  const lines = points.reduce((runs, point) => (point.value === null ? runs.push([]) : runs.at(-1).push(point), runs), [[]]).filter(run => run.length);
  const latest = points.length ? points.at(-1).value : null;
  const shown = number => number === null ? '–' : number < 10 && !Number.isInteger(number) ? number.toFixed(1) : count(number);
  const highest = known.length ? `most: ${shown(Math.max(...known.map(point => point.value)))}${unit}` : 'nothing yet';
  return h('figure', {},
    h('figcaption', {}, title, h('strong', {}, latest === null ? '–' : `${shown(latest)}${unit}`)),
    svg('svg', { viewBox: `0 0 ${width} ${height}`, preserveAspectRatio: 'none', role: 'img', 'aria-label': `${title}, last hour, ${highest}` },
      ...lines.flatMap(run => [
        svg('polygon', { points: `${spot({ ...run[0], value: 0 })} ${run.map(spot).join(' ')} ${spot({ ...run.at(-1), value: 0 })}` }),
        svg('polyline', { points: run.map(spot).join(' ') }),
      ])),
    h('small', {}, h('span', {}, clock(new Date(now - span)).slice(0, 5)), h('span', {}, highest), h('span', {}, 'now')));
}

const charts = (samples, now) => [
  chart('Writes a second', '', samples, sample => sample.writes, now),
  chart('Time of a write', ' ms', samples, sample => sample.latencyMs, now),
  chart('Memory for data', ' %', samples, sample => sample.memory === null ? null : sample.memory * 100, now, 100 / 1.1),
  chart('Entries behind', '', samples, sample => sample.lag, now),
];
