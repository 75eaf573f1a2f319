"""clients.py FAILOVER DIRECTORY: each client works on while the primary of the formation in DIRECTORY is killed."""

import json
import re
import subprocess
import sys
import time
import traceback

import celery
import django.conf
import flask
import flask_caching
import flask_limiter
import hiredis
import redis
from redis.sentinel import Sentinel

STEPS = 60
KILLED_AT = 20
failover, directory = sys.argv[1:]
with open(f"{directory}/formation.json", encoding="utf-8") as file:
    addresses = [node["redis"].split(":") for node in json.load(file)["nodes"]]
# It holds no data and is not killed.
monitor = {"host": addresses[0][0], "port": int(addresses[0][1])}
url = f"redis://{':'.join(addresses[0])}"


def run(*command):
    return subprocess.run([failover, *command, "--dir", directory], check=True, capture_output=True, text=True).stdout


def across_a_kill(step):
    """Takes every step until it succeeds. Afterwards the node that was killed is back."""
    for i in range(STEPS):
        if i == KILLED_AT:
            killed = re.search(r"killed (\S+)", run("kill-primary")).group(1)
        for attempt in range(100):
            try:
                step(i)
                break
            except redis.RedisError:
                if attempt == 99:
                    raise
                time.sleep(0.1)
    run("start", killed)
    deadline = time.monotonic() + 30
    while not re.search(rf"{killed} .*standby", run("status")):
        assert time.monotonic() < deadline, f"{killed} does not come back"
        time.sleep(0.1)


def told_one_node():
    client = redis.Redis(**monitor, db=5, decode_responses=True)
    across_a_kill(lambda i: client.hset("python", mapping={f"field-{i}": i}))
    assert client.hlen("python") == STEPS
    assert client.hgetall("python")["field-7"] == "7"
    with client.pipeline() as pipe:
        for i in range(1500):
            pipe.set(f"many-{i}", i)
        assert all(pipe.execute())
    assert len(set(client.scan_iter("many-*", count=100))) == 1500
    assert client.delete(*(f"many-{i}" for i in range(1500))) == 1500
    client.flushdb()
    assert client.dbsize() == 0


def by_sentinel():
    sentinel = Sentinel([(host, int(port)) for host, port in addresses], socket_timeout=1)
    client = sentinel.master_for("data", socket_timeout=5, decode_responses=True)
    across_a_kill(lambda i: client.set(f"python-{i}", i))
    assert client.mget(f"python-{i}" for i in range(STEPS)) == [str(i) for i in range(STEPS)]


def lock():
    client = redis.Redis(**monitor)

    def step(_):
        held = client.lock("python-lock", timeout=5)
        if not held.acquire(blocking=False):
            raise redis.RedisError("the lock is still held by an attempt without an answer")
        assert not client.lock("python-lock", timeout=5).acquire(blocking=False)
        held.release()

    across_a_kill(step)


def without_hiredis():
    pool = redis.ConnectionPool(**monitor, parser_class=redis.connection.PythonParser)
    client = redis.Redis(connection_pool=pool)
    across_a_kill(lambda i: client.hset("plain", i, i))
    assert client.hlen("plain") == STEPS


def keeps_and_clears(cache):
    """For the caches of Django and Flask, with more keys than one page of SCAN has."""
    across_a_kill(lambda i: cache.set(f"key-{i}", {"i": i}))
    assert [cache.get(f"key-{i}") for i in range(STEPS)] == [{"i": i} for i in range(STEPS)]
    cache.set_many({f"many-{i}": i for i in range(1500)})
    assert cache.get("many-1499") == 1499
    cache.clear()
    assert all(cache.get(f"many-{i}") is None for i in range(1500))


def django_cache_and_session():
    caches = {name: {"BACKEND": "django_redis.cache.RedisCache", "LOCATION": f"{url}/{db}"} for name, db in [("default", 6), ("sessions", 7)]}
    django.conf.settings.configure(SECRET_KEY="x", CACHES=caches, SESSION_CACHE_ALIAS="sessions")
    # These read the settings.
    from django.contrib.sessions.backends.cache import SessionStore
    from django.core.cache import cache

    session = SessionStore()
    session["user"] = "Núñez"
    session.save()
    keeps_and_clears(cache)
    assert SessionStore(session.session_key)["user"] == "Núñez"


def flask_cache():
    config = {"CACHE_TYPE": "RedisCache", "CACHE_REDIS_URL": f"{url}/8"}
    keeps_and_clears(flask_caching.Cache(flask.Flask("shop"), config=config))


def flask_limit(strategy):
    app = flask.Flask("shop")
    app.testing = True
    app.route("/")(lambda: "hello")
    flask_limiter.Limiter(lambda: strategy, app=app, default_limits=["30/hour"], storage_uri=url, strategy=strategy)
    browser, answers = app.test_client(), []
    across_a_kill(lambda _: answers.append(browser.get("/").status_code))
    assert answers == [200] * 30 + [429] * (STEPS - 30)


def celery_results():
    app = celery.Celery(broker=url, backend=url)
    across_a_kill(lambda i: app.backend.mark_as_done(f"task-{i}", i))
    assert [app.AsyncResult(f"task-{i}").get(timeout=5) for i in range(STEPS)] == list(range(STEPS))


failed = 0
for name, test in {
    f"redis-py {redis.__version__} with hiredis {hiredis.__version__}, told one node": told_one_node,
    "redis-py, by Sentinel": by_sentinel,
    "redis-py's lock": lock,
    "redis-py without hiredis": without_hiredis,
    "Django's cache and sessions": django_cache_and_session,
    "Flask-Caching": flask_cache,
    "Flask-Limiter's fixed window": lambda: flask_limit("fixed-window"),
    "Flask-Limiter's moving window": lambda: flask_limit("moving-window"),
    "Celery's results": celery_results,
}.items():
    try:
        test()
        print(f"passed  {name}")
    except Exception:  # pylint: disable=broad-except
        failed += 1
        print(f"FAILED  {name}: {traceback.format_exc()}")
sys.exit(failed > 0)
