"""rq_jobs.py work|schedule|produce"""

import sys
import time
from datetime import timedelta

import rq
from redis.sentinel import Sentinel
from rq.scheduler import RQScheduler

import scenario

sentinels = [(host, int(port)) for host, port in (address.split(":") for address in scenario.SENTINELS)]
redis = Sentinel(sentinels, socket_timeout=1).master_for("data", socket_timeout=2)
queues = {name: rq.Queue(name, connection=redis, default_timeout=10) for name in ("default", "parked")}


def enqueue(queue: str, job: str, delay: int, fails_once: bool) -> None:
    options = {"args": (job, fails_once), "job_id": f"{queue}-{job}", "retry": rq.Retry(max=5, interval=1)}
    if delay:
        queues[queue].enqueue_in(timedelta(seconds=delay), scenario.record, **options)
    else:
        queues[queue].enqueue(scenario.record, **options)


def stored(name: str) -> list[str]:
    queue = queues[name]
    places = (queue, queue.scheduled_job_registry, queue.started_job_registry, queue.failed_job_registry)
    jobs = rq.job.Job.fetch_many([job for place in places for job in place.get_job_ids()], redis)
    return [job.args[0] for job in jobs if job]


def schedule() -> None:
    """The scheduler of `rq worker --with-scheduler` exits on a connection error, and is restarted only every 10 minutes."""
    scheduler = RQScheduler(["default"], connection=redis)
    scheduler.prepare_registries(["default"])
    while True:
        scheduler.enqueue_scheduled_jobs()
        time.sleep(scheduler.interval)


if sys.argv[1] == "work":
    # BLPOP waits 15 s less than the worker's TTL, and must return within the socket timeout.
    rq.Worker([queues["default"]], connection=redis, default_worker_ttl=16).work(logging_level="WARNING")
elif sys.argv[1] == "schedule":
    schedule()
else:
    scenario.produce(enqueue, stored)
