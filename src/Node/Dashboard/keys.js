'use strict';
// The key browser: lists keys by prefix, and shows one value. Read-only.

const keysPath = '/kv-store/v1/kv';
const keysPerPage = 20;
// The node scans in hash order, so a rare prefix yields empty responses. One click makes at most this many requests.
const maxRequests = 10;
const previewLength = 10000;
const maxValueBytes = 4 << 20;
// The API names a non-UTF-8 key by this marker and its bytes in base64, and accepts such a name for any key.
const base64Marker = '\x1fbase64 ';

// `next` is the cursor of the scan, and undefined after its end.
let listing = null;
let selectedKey = null;

// Replaces control and invisible characters, so that different keys look different.
const keyLabel = key => key
  .replace(/[\0-\x1f]|^ | $/g, character => String.fromCharCode(0x2400 + character.charCodeAt(0)))
  .replace(/[\p{Cc}\p{Cf}]/gu, character => `\\u{${character.codePointAt(0).toString(16)}}`);

// Browsers resolve `.` and `..` in a path even when escaped, and the server rejects %00.
function pathOfKey(key) {
  const name = /^\.\.?$|\0/.test(key) ? base64Marker + btoa(unescape(encodeURIComponent(key))) : key;
  return `${keysPath}/${encodeURIComponent(name)}`;
}

function listKeys() {
  listing = { prefix: $('prefix').value, keys: new Set(), next: '0', page: 0 };
  selectedKey = null;
  $('entry').hidden = true;
  $('key-list').replaceChildren();
  return showPage(0);
}

async function showPage(page) {
  const list = listing;
  if (list.isLoading) return;
  list.isLoading = true;
  update($('key-status'), 'Loading…');
  let failure = null;
  try {
    for (let left = maxRequests; left > 0 && list === listing && list.next && list.keys.size <= (page + 1) * keysPerPage; left--) {
      const { keys, next } = await read(`${keysPath}?${new URLSearchParams({ prefix: list.prefix, after: list.next })}`);
      for (const key of keys.sort()) list.keys.add(key);
      list.next = next;
    }
  } catch (error) {
    failure = `Cannot list keys. ${explain(error)}`;
  }
  list.isLoading = false;
  list.page = Math.max(0, Math.min(page, Math.ceil(list.keys.size / keysPerPage) - 1));
  if (list === listing) drawKeys(failure);
}

function drawKeys(failure) {
  const { prefix, keys, next, page } = listing;
  const first = page * keysPerPage;
  const shown = [...keys].slice(first, first + keysPerPage);
  const summary = shown.length ? `Keys ${count(first + 1)}–${count(first + shown.length)} of ${count(keys.size)}${next ? ' found so far' : ''}`
    : next ? 'No matches yet. Select Next to continue the scan.'
    : prefix ? `No keys start with "${keyLabel(prefix)}".` : 'The store is empty.';
  update($('key-status'), h('span', { class: failure ? 'error' : null }, failure ?? summary));
  $('key-list').replaceChildren(...shown.map(key =>
    h('li', {}, h('button', { 'aria-current': key === selectedKey, onclick: event => selectKey(key, event.currentTarget) }, keyLabel(key)))));
  $('previous').disabled = page === 0;
  $('next').disabled = !next && first + shown.length === keys.size;
  $('pager').hidden = page === 0 && ($('next').disabled || Boolean(failure));
}

async function selectKey(key, button) {
  selectedKey = key;
  for (const other of $('key-list').querySelectorAll('button')) other.setAttribute('aria-current', other === button);
  const draw = (...content) => {
    if (key !== selectedKey) return;
    $('entry').hidden = false;
    $('entry').replaceChildren(h('h2', {}, keyLabel(key)), ...present(content));
    $('entry').scrollIntoView({ block: 'nearest' });
  };
  draw(h('p', {}, 'Loading…'));
  try {
    const json = await textUpTo(await call(pathOfKey(key)), maxValueBytes);
    draw(json === null ? h('p', {}, `The value is larger than ${maxValueBytes >> 20} MiB. Use the HTTP API or a Redis client.`) : drawEntry(parseExactly(json)));
  } catch (error) {
    draw(h('p', { class: 'error' }, error.status === 404 ? 'This key has been deleted or has expired.' : `Cannot read the key. ${explain(error)}`));
  }
}

// Null if the body exceeds the limit. A Redis collection can be far larger than a browser can show.
async function textUpTo(response, limit) {
  const reader = response.body.getReader(), chunks = [];
  for (let size = 0; size <= limit;) {
    const { done, value } = await reader.read();
    if (done) return new Blob(chunks).text();
    chunks.push(value);
    size += value.length;
  }
  await reader.cancel();
  return null;
}

// Keeps the digits of 64-bit counters and versions, which a double would round. Older browsers lack JSON.rawJSON.
const parseExactly = json => JSON.parse(json, (_, value, context) =>
  typeof value === 'number' && context && String(value) !== context.source ? JSON.rawJSON(context.source) : value);

// The API renders Redis types as JSON and does not name them, so this is the JSON type.
function formatOf(value) {
  if (typeof value === 'string') return value === '' ? 'Empty string' : 'String';
  if (Array.isArray(value)) return `JSON array, ${counted(value.length, 'item')}`;
  if (value === null || typeof value !== 'object' || JSON.isRawJSON?.(value)) return `JSON ${value === null ? 'null' : typeof value === 'boolean' ? 'boolean' : 'number'}`;
  const fields = Object.keys(value);
  return fields.join() === 'encoding,value' && value.encoding === 'base64' ? 'Binary, in base64' : `JSON object, ${counted(fields.length, 'field')}`;
}

const ttlOf = seconds => !seconds ? 'None' : seconds < 60 ? duration(seconds * 1000) : `${count(seconds)} s (${duration(seconds * 1000)})`;

function drawEntry({ value, version, ttl }) {
  const text = typeof value === 'string' ? value : JSON.stringify(value, null, 2);
  const facts = { Format: formatOf(value), Version: JSON.stringify(version), TTL: ttlOf(Number(JSON.stringify(ttl))) };
  const shown = h('pre', { id: 'value', tabindex: 0 }, text.slice(0, previewLength));
  const more = h('div', { class: 'buttons' },
    h('button', { onclick: () => { shown.textContent = text; more.remove(); } }, `Show all ${count(text.length)} characters`));
  return [h('dl', {}, Object.entries(facts).map(([name, fact]) => h('div', {}, h('dt', {}, name), h('dd', {}, fact)))), shown, text.length > previewLength ? more : null];
}

$('search').addEventListener('submit', event => { event.preventDefault(); listKeys(); });
$('previous').addEventListener('click', () => showPage(listing.page - 1));
// An incomplete page fills up before the next one starts.
$('next').addEventListener('click', () => showPage(listing.page + ($('key-list').children.length === keysPerPage ? 1 : 0)));
