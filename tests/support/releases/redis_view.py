#!/usr/bin/env python3
"""redis_view.py dump PORT FILE | check PORT FILE | touch PORT

Reads all keys of databases 0 to 15 at 127.0.0.1:PORT through the Redis protocol.
  dump   saves them in FILE
  check  exits with 1 if a key is missing from FILE, new or different
  touch  creates and deletes enough keys to write to every partition

FILE is gzipped JSON: a list of [database, key, type, value, has a TTL]. Keys and values are in base64.
"""
import base64
import gzip
import json
import socket
import sys

READ = {
    'string': ('GET',),
    'hash': ('HGETALL',),
    'list': ('LRANGE', 0, -1),
    'set': ('SMEMBERS',),
    'zset': ('ZRANGE', 0, -1, 'WITHSCORES'),
    'stream': ('XRANGE', '-', '+'),
}


class Redis:
    def __init__(self, port):
        self.stream = socket.create_connection(('127.0.0.1', port), timeout=60).makefile('rwb')

    def __call__(self, *command):
        words = [word if isinstance(word, bytes) else str(word).encode() for word in command]
        self.stream.write(b'*%d\r\n' % len(words) + b''.join(b'$%d\r\n%s\r\n' % (len(w), w) for w in words))
        self.stream.flush()
        return self.read(command)

    def read(self, command):
        line = self.stream.readline()
        kind, rest = line[:1], line[1:-2]
        if kind == b'+':
            return rest.decode()
        if kind == b':':
            return int(rest)
        if kind in (b'$', b'*') and rest == b'-1':
            return None
        if kind == b'$':
            return self.stream.read(int(rest) + 2)[:-2]
        if kind == b'*':
            return [self.read(command) for _ in range(int(rest))]
        sys.exit(f'{command[:2]}: {rest.decode(errors="replace") or "connection closed"}')


def encode(reply):
    if isinstance(reply, list):
        return [encode(part) for part in reply]
    return base64.b64encode(reply).decode() if isinstance(reply, bytes) else reply


def value_of(redis, key, kind):
    value = redis(READ[kind][0], key, *READ[kind][1:])
    if kind == 'hash':
        return {field.decode(): encode(v) for field, v in sorted(zip(value[::2], value[1::2]))}
    if kind == 'stream':
        groups = [group[1] for group in redis('XINFO', 'GROUPS', key)]
        return encode([value, [[group, redis('XPENDING', key, group)] for group in groups]])
    return encode(sorted(value) if kind == 'set' else value)


def rows_of(redis):
    for database in range(16):
        redis('SELECT', database)
        keys, cursor = set(), None
        while cursor != b'0':
            cursor, page = redis('SCAN', cursor or 0, 'COUNT', 1000)
            keys.update(page)
        for key in sorted(keys):
            kind = redis('TYPE', key)
            yield [database, encode(key), kind, value_of(redis, key, kind), redis('TTL', key) >= 0]


def dump(redis, path):
    with gzip.open(path, 'wt') as file:
        json.dump(list(rows_of(redis)), file)


def check(redis, path):
    with gzip.open(path, 'rt') as file:
        expected, found = (
            {(row[0], base64.b64decode(row[1])): row[2:] for row in rows} for rows in (json.load(file), rows_of(redis))
        )
    wrong = {'missing': sorted(expected.keys() - found), 'new': sorted(found.keys() - expected)}
    for i, what in enumerate(('with another type', 'with another value', 'with another TTL')):
        wrong[what] = [key for key in expected if key in found and expected[key][i] != found[key][i]]
    print(f'{len(expected)} keys expected, {len(found)} found')
    problems = [f'{len(keys)} {what}, such as {keys[:3]}' for what, keys in wrong.items() if keys]
    if problems:
        sys.exit('\n'.join(problems))


def touch(redis):
    for i in range(100):
        if redis('SET', f'touch:{i}', i, 'NX') != 'OK' or redis('DEL', f'touch:{i}') != 1:
            sys.exit(f'touch:{i} was not written')


if __name__ == '__main__':
    verb, *arguments = sys.argv[1:] or ['']
    action = {('dump', 2): dump, ('check', 2): check, ('touch', 1): touch}.get((verb, len(arguments)))
    if action is None:
        sys.exit(__doc__)
    action(Redis(int(arguments[0])), *arguments[1:])
