"""What the Celery and RQ programs share: see Framework.cs for the protocol."""

import os
import sys
import time
import traceback
from collections.abc import Callable, Iterable
from pathlib import Path

SENTINELS = os.environ["SENTINELS"].split(",")


def record(job: str, fails_once: bool) -> None:
    marker = Path(f"failed-{job}")
    if fails_once and not marker.exists():
        marker.touch()
        raise RuntimeError("the first attempt fails")
    with open("runs", "a", encoding="ascii") as runs:
        runs.write(f"{job} {time.time_ns() // 1_000_000}\n")


def produce(enqueue: Callable[[str, str, int, bool], None], stored: Callable[[str], Iterable[str]]) -> None:
    for line in sys.stdin:
        verb, queue, *job = line.split()
        try:
            if verb == "enqueue":
                enqueue(queue, job[0], int(job[1]), job[2] == "1")
                print("ok", flush=True)
            else:
                print("ok", *stored(queue), flush=True)
        except Exception:  # pylint: disable=broad-except
            traceback.print_exc()
            print("error", flush=True)
