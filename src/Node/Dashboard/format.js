'use strict';
// Formats times, numbers and lists.

const two = value => String(value).padStart(2, '0');
const clock = at => `${two(at.getHours())}:${two(at.getMinutes())}:${two(at.getSeconds())}`;
const day = at => `${at.getFullYear()}-${two(at.getMonth() + 1)}-${two(at.getDate())}`;
const listed = names => names.length < 2 ? names.join('') : `${names.slice(0, -1).join(', ')} and ${names[names.length - 1]}`;
// A node name such as app1 stays in lower case.
const capitalized = text => text.replace(/^[a-z](?=[a-z']*(?:[ ,:]|$))/, letter => letter.toUpperCase());
const sentence = text => capitalized(text).replace(/[^.?]$/, '$&.');
const count = value => value === null || value === undefined ? '–' : String(Math.round(value)).replace(/\B(?=(\d{3})+$)/g, ',');
const counted = (value, one, many = `${one}s`) => `${count(value)} ${value === 1 ? one : many}`;

function duration(ms) {
  if (ms < 1000) return `${Math.round(ms)} ms`;
  if (ms < 60e3) return `${Math.round(ms / 1e3)} s`;
  if (ms < 3600e3) return `${Math.round(ms / 60e3)} min`;
  return ms < 172800e3 ? `${Math.round(ms / 3600e3)} h` : `${Math.round(ms / 86400e3)} days`;
}

// Omits today's date.
const moment = (at, now) => day(at) === day(now) ? clock(at) : `${day(at)} ${clock(at)}`;
const since = (at, now) => at ? `since ${moment(at, now)} (${duration(Math.max(0, now - at))})` : 'since this node started';

// Reduces Akka.NET addresses to host and port.
const plain = text => text.replace(/akka[.\w]*:\/\/(?:[^@\s]+@)?/g, '');
