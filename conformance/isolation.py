"""Runs other people's tests in a network namespace that has only loopback, because some default to a public broker.

    python3 isolation.py [--usual-ports] COMMAND...

The command finds the broker on 127.0.0.1, at the ports that AMQP_URL, MANAGEMENT_URL and the listeners' variables name.
With --usual-ports it finds the broker at 5672, 15672 and each listener's usual port instead, whatever these say.
A socket belongs to the namespace in which it was made. So this program opens the listening sockets inside, and
passes their connections on from outside. It needs no root where users may create namespaces.
"""

import contextlib
import os
import pathlib
import socket
import subprocess
import sys
import urllib.parse

if __name__ == "__main__":
    sys.path[0] = str(pathlib.Path(__file__).resolve().parent.parent)

from conformance.cluster import Balancer
from conformance.listeners import LISTENERS, variable_of

Place = tuple[str, int]
_URLS = {"AMQP_URL": 5672, "MANAGEMENT_URL": 80}  # with the default port of each


def _places() -> list[Place]:
    urls = {name: urllib.parse.urlsplit(os.environ[name]) for name in _URLS if name in os.environ}
    host = urls["AMQP_URL"].hostname or "localhost"
    return [*((url.hostname or host, url.port or _URLS[name]) for name, url in urls.items()),
            *((host, int(os.environ[name])) for name in map(variable_of, LISTENERS) if name in os.environ)]


def _usual_ports() -> list[int]:
    """In the order of _places()."""
    return [*(port for name, port in {"AMQP_URL": 5672, "MANAGEMENT_URL": 15672}.items() if name in os.environ),
            *(listener.usual_port for name, listener in LISTENERS.items() if variable_of(name) in os.environ)]


def _on_loopback(url: str) -> str:
    parts = urllib.parse.urlsplit(url)
    login, at, _ = parts.netloc.rpartition("@")
    return parts._replace(netloc=f"{login}{at}127.0.0.1" + (f":{parts.port}" if parts.port else "")).geturl()


def _inside(channel: socket.socket, command: list[str]) -> None:
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    ports = [port for _, port in _places()]
    if command[0] == "--usual-ports":
        ports, command = _usual_ports(), command[1:]
    listening = [socket.create_server(("127.0.0.1", port)) for port in ports]
    socket.send_fds(channel, [b"."], [each.fileno() for each in listening])
    channel.close()
    os.environ.update({name: _on_loopback(os.environ[name]) for name in _URLS if name in os.environ})
    os.execvp(command[0], command)


def _outside(command: list[str]) -> int:
    places = _places()
    channel, far_end = socket.socketpair()
    with far_end:
        process = subprocess.Popen(["unshare", "--map-root-user", "--net", sys.executable, __file__, "--inside",
                                    str(far_end.fileno()), *command], pass_fds=[far_end.fileno()])
    descriptors = socket.recv_fds(channel, 1, len(places))[1]  # There are none if `unshare` has failed.
    with contextlib.ExitStack() as stack:
        for descriptor, place in zip(descriptors, places, strict=False):
            stack.enter_context(Balancer(socket.socket(fileno=descriptor), [place].copy))
        return process.wait()


if __name__ == "__main__":
    if sys.argv[1] == "--inside":
        _inside(socket.socket(fileno=int(sys.argv[2])), sys.argv[3:])
    sys.exit(_outside(sys.argv[1:]))
