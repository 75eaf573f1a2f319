"""celery_jobs.py work|produce"""

import base64
import json
import sys

import celery

import scenario

app = celery.Celery(broker=";".join(f"sentinel://{address}" for address in scenario.SENTINELS))
app.conf.update(
    broker_transport_options={
        "master_name": "data",
        "socket_timeout": 2,
        "sentinel_kwargs": {"socket_timeout": 1},
        "visibility_timeout": 10,
        "unacked_mutex_expire": 5,
    },
    task_acks_late=True,
    task_default_queue="default",
)
record = app.task(scenario.record, name="record", autoretry_for=(RuntimeError,), default_retry_delay=1)


def enqueue(queue: str, job: str, delay: int, fails_once: bool) -> None:
    record.apply_async((job, fails_once), queue=queue, countdown=delay or None)


def stored(queue: str) -> list[str]:
    """Celery has no API that lists a queue without consuming it, so this reads the transport's keys."""
    with app.connection_for_read() as connection:
        channel = connection.default_channel
        waiting, unacked = channel.client.pipeline().lrange(queue, 0, -1).hvals(channel.unacked_key).execute()
    messages = [json.loads(message) for message in waiting]
    messages += [message for message, _, key in map(json.loads, unacked) if key == queue]
    return [json.loads(base64.b64decode(message["body"]))[0][0] for message in messages]


if sys.argv[1] == "work":
    app.worker_main(["worker", "--concurrency=2"])
else:
    scenario.produce(enqueue, stored)
