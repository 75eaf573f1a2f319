"""cluster.py PORT KILL RESTORE: see cluster.sh."""

import logging
import subprocess
import sys
import time

from redis import VERSION
from redis.cluster import RedisCluster
from redis.exceptions import RedisError

port, kill, restore = sys.argv[1:]
keys = [f"python-{i}" for i in range(200)]
logging.disable()
# 4.3 fails to copy its own settings when the first node that it asks for the slots is dead, so it asks only the given one.
client = RedisCluster(host="127.0.0.1", port=int(port), decode_responses=True, dynamic_startup_nodes=VERSION >= (5,))
assert len(client.get_primaries()) == 2

for i, key in enumerate(keys):
    if i == 50:
        subprocess.run(["bash", "-c", kill], check=True)
    for attempt in range(100):
        try:
            client.set(key, i)
            break
        except RedisError:
            assert attempt < 99
            time.sleep(0.1)
subprocess.run(["bash", "-c", restore], check=True)

deadline = time.monotonic() + 30
while len(client.get_primaries()) < 2:
    assert time.monotonic() < deadline, "the client is not redirected"
    assert [client.get(key) for key in keys] == [str(i) for i in range(200)]
assert client.mget_nonatomic(keys) == [str(i) for i in range(200)]
assert sorted(client.keys(target_nodes=RedisCluster.PRIMARIES)) == sorted(keys)
assert sorted(client.scan_iter()) == sorted(keys)
assert client.dbsize(target_nodes=RedisCluster.PRIMARIES) == 200

# These have the client look up where their keys are.
client.xadd("log", {"a": "1"})
client.xgroup_create("log", "readers", 0)
assert len(client.xreadgroup("readers", "me", {"log": ">"})) == 1
client.zadd("{z}1", {"a": 1})
assert client.zunionstore("{z}2", ["{z}1"]) == 1
assert client.eval("return redis.call('get', KEYS[1])", 1, keys[7]) == "7"
client.flushdb()
assert client.dbsize(target_nodes=RedisCluster.PRIMARIES) == 0
