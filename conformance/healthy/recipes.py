"""The recipes of docs/delivery.md with Celery and Spring AMQP. Only the policy differs between them."""

import contextlib
import functools
import itertools
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance.broker import Broker
from conformance.checks import check, expect, run_all
from conformance.waiting import LONG_PATIENCE, until

CACHE = os.environ["CONFORMANCE_CACHE"]
SPRING = ("java", "-XX:TieredStopAtLevel=1", "-cp", f"{CACHE}/classes:{CACHE}/lib/*", "Accounts")
CELERY = (sys.executable, "-m", "celery", "-A", "accounts", "worker", "--concurrency=4", "--without-mingle")
FRAMEWORKS = {"Celery": ((sys.executable, "accounts.py"), CELERY), "Spring AMQP": (SPRING, SPRING)}


@contextlib.contextmanager
def worked(framework, policy, jobs, left=0):
    """Yields the broker, and the beginning and the end of each job in the order of their ends."""
    sender, worker = framework
    with Broker() as broker, tempfile.NamedTemporaryFile("a") as output:
        def done():
            lines = (line.split() for line in pathlib.Path(output.name).read_text().split("\n")[:-1])
            return {line[1]: (float(line[2]), float(line[3])) for line in lines if line[:1] == ["done"]}

        environment = os.environ | {"AMQP_URL": f"amqp://guest:guest@{broker.host}:{broker.port}", "C_FORCE_ROOT": "1"}
        subprocess.run([*sender, *jobs], env=environment, check=True)
        broker.ctl("set_operator_policy", "rule", "^accounts$", json.dumps(policy))
        with subprocess.Popen(worker, env=environment, stdout=output, stderr=subprocess.DEVNULL) as process:
            try:
                until("the jobs", lambda: len(done()) == len(jobs) - left, patience=LONG_PATIENCE)
                yield broker, done()
            finally:
                process.terminate()


def jobs_of(account, count):
    return [f"{account}:{number}:0" for number in range(count)]


def order_for_each_account(framework):
    with worked(framework, {"group-by": "header:account"}, jobs_of("a", 15) + jobs_of("b", 15)) as (_, done):
        for account in "ab":
            for earlier, later in itertools.pairwise(jobs_of(account, 15)):
                assert done[earlier][1] <= done[later][0], f"{later} has begun before the end of {earlier}"


def fair_turns(framework):
    policy = {"group-by": "header:account", "group-max-unacked": -1}
    with worked(framework, policy, jobs_of("large", 100) + jobs_of("small", 1)) as (_, done):
        assert list(done).index("small:0:0") < 50, done


def one_rate(framework):
    with worked(framework, {"delivery-rate": "10/s"}, jobs_of("a", 30)) as (_, done):
        assert done["a:29:0"][0] - done["a:0:0"][0] > 2, done


def delivery_times(framework):
    def counts(broker):
        queue = broker.get("/queues/%2F/accounts")
        return queue.get("messages_delayed"), queue["messages_unacknowledged"]

    began = time.time()
    with worked(framework, {"delivery-time-header": "eta"}, ["a:0:86400", "a:1:6", "a:2:0"], left=1) as (broker, done):
        expect(sorted(done), ["a:1:6", "a:2:0"])
        assert done["a:1:6"][0] >= began + 6
        until("the last job to wait in the broker", lambda: counts(broker) == (1, 0))


if __name__ == "__main__":
    for name, commands in FRAMEWORKS.items():
        for recipe in order_for_each_account, fair_turns, one_rate, delivery_times:
            check(f"{name}: {recipe.__name__.replace('_', ' ')}")(functools.partial(recipe, commands))
    sys.exit(run_all())
