"""Measures what a login backend costs: a storm of reconnects, and the rate of a publisher. `./dev bench logins`."""

import argparse
import asyncio
import json
import pathlib
import statistics
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

import pika
from pika.adapters.asyncio_connection import AsyncioConnection

from conformance.logins import stage
from conformance.logins.servers import Key, WebServer
from conformance.modules import SHARED

CLIENTS, ANSWER_SECONDS = 1000, 0.05
NARROW_SCOPES = "rabbitmq.configure:*/* rabbitmq.write:*/*/*.* rabbitmq.read:*/*/*"
LOADS = {"direct exchange": ("--exchange", "direct"), "topic exchange, one key": ("--exchange", "topic", "--varied"),
         "topic exchange, new keys": ("--exchange", "topic")}


async def reconnect(port: int) -> None:
    """All clients connect at once, each as another user."""
    def connect(user: str) -> asyncio.Future[object]:
        opened = asyncio.get_running_loop().create_future()
        login = pika.ConnectionParameters("127.0.0.1", port, credentials=pika.PlainCredentials(user, "p"),
                                          socket_timeout=60, stack_timeout=60)
        AsyncioConnection(login, opened.set_result, lambda _, error: opened.set_exception(error))
        return opened

    await asyncio.gather(*(connect(f"user{n}") for n in range(CLIENTS)))


def slow_answer(_request: object) -> str:
    time.sleep(ANSWER_SECONDS)
    return "allow"


def rate_of(bench: pathlib.Path, node: stage.LoginBroker, load: tuple[str, ...], user: str, password: str) -> float:
    uri = f"amqp://{user}:{password}@127.0.0.1:{node.port}/"
    output = subprocess.check_output([bench, "--uri", uri, "--json", "-", "throughput", "--time", "2", *load])
    return float(json.loads(output)["delivered_per_second"])


def report(title: str, rates: dict[str, list[float]]) -> None:
    print(title)
    for name, each in rates.items():
        share = statistics.median(each) / statistics.median(rates["internal"])
        print(f"  {name:28} {statistics.median(each):10,.0f} messages a second ({share:.1%}), "
              f"from {min(each):,.0f} to {max(each):,.0f}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("bench", type=pathlib.Path, help="the program coney-bench")
    parser.add_argument("--rounds", type=int, default=5)
    arguments = parser.parse_args()
    key = Key("speed")
    with SHARED, WebServer(slow_answer) as server, stage.node(
            "auth_backends.1 = internal", "auth_backends.2 = oauth2", "auth_backends.3 = http",
            *server.backend_settings(), "auth_oauth2.resource_server_id = rabbitmq",
            f"auth_oauth2.signing_keys.speed = {key.file()}") as node:
        logins = {"internal": ("guest", "guest"), "http": ("ann", "p"), "oauth2": ("a", key.token(lasts=3600)),
                  "oauth2, keys with a pattern": ("a", key.token(NARROW_SCOPES, lasts=3600))}
        for title, load in LOADS.items():
            rates: dict[str, list[float]] = {name: [] for name in logins}
            for _ in range(arguments.rounds):
                for name, login in logins.items():
                    rates[name].append(rate_of(arguments.bench, node, load, *login))
            report(title, rates)
        began = time.monotonic()
        asyncio.run(reconnect(node.port))
        print(f"{CLIENTS} clients are in after {time.monotonic() - began:.1f} s, with answers of {ANSWER_SECONDS} s")


if __name__ == "__main__":
    main()
