"""Starts RabbitMQ 4, which Debian 12 lacks, from the root directory of another system."""

import argparse
import contextlib
import pathlib
import secrets
import socket
import sys
from collections.abc import Callable, Iterator, Sequence

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))

from conformance.broker import Server, accepts, free_port, start_together
from conformance.http_api import HttpApi

# These mounts exist only for the program that is started, and end with it.
_ENTER_ROOT = """root=$1 own=$2 && shift 2 && mount --rbind /proc "$root/proc" && mount --rbind /dev "$root/dev" &&
mount --bind "$own" "$root/mnt" && exec chroot "$root" "$@"
"""


def add_root_option(add: Callable[..., argparse.Action]) -> None:
    add("--rabbitmq-root", type=_root, metavar="DIR",
        help="start RabbitMQ 4 from the system with this root directory; needs root's rights")


def _root(text: str) -> pathlib.Path:
    root = pathlib.Path(text).resolve()
    if not (root / "usr/lib/rabbitmq/bin").is_dir():
        raise argparse.ArgumentTypeError(f"the system in {text} has no rabbitmq-server")
    return root


def stream_listener(host: str, port: int) -> list[str]:
    return [f"stream.listeners.tcp.default = {host}:{port}", f"stream.advertised_host = {host}",
            f"stream.advertised_port = {port}"]


class _InRoot(Server):
    """A program of the system below `root`, which sees its directory as /mnt. Starting it needs root's rights."""

    poll_interval = 0.1
    words: Sequence[str]

    def __init__(self, root: pathlib.Path) -> None:
        super().__init__()
        self.root = root
        self.variables = {"PATH": "/usr/lib/rabbitmq/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/mnt",
                          "LANG": "C.UTF-8", "ERL_EPMD_ADDRESS": self.host}
        self.environment = self.variables

    def command(self) -> list[str | pathlib.Path]:
        return ["unshare", "--mount", "sh", "-c", _ENTER_ROOT, "sh", self.root, self.directory, *self.words]


class _PortMapper(_InRoot):
    """Erlang's epmd. A node would otherwise start one as a daemon, which would outlive the benchmark."""

    def __init__(self, root: pathlib.Path) -> None:
        super().__init__(root)
        self.words = ["epmd", "-port", str(self.port)]

    def is_ready(self, logged: Callable[[], str]) -> bool:
        return accepts(self.port)


class RabbitNode(_InRoot, HttpApi):
    """RabbitMQ with its defaults, which give it one scheduler for each core."""

    start_patience = 150.0
    words = ("rabbitmq-server",)

    def __init__(self, mapper: _PortMapper, name: str, members: Sequence[str], cookie: str, is_managed: bool) -> None:
        super().__init__(mapper.root)
        self.ports = {"stream": free_port(), "stomp": free_port()}
        settings = [f"listeners.tcp.default = {self.host}:{self.port}", "log.console = true", "log.file = false",
                    f"stomp.listeners.tcp.default = {self.host}:{self.ports['stomp']}",
                    *stream_listener(self.host, self.ports["stream"]),
                    "deprecated_features.permit.transient_nonexcl_queues = true",
                    f"distribution.listener.interface = {self.host}"]
        self.management_port = free_port()
        settings += [f"management.tcp.port = {self.management_port}"] * is_managed
        plugins = "rabbitmq_stream,rabbitmq_stomp" + ",rabbitmq_management" * is_managed
        if len(members) > 1:
            settings += ["cluster_formation.peer_discovery_backend = classic_config",
                         *(f"cluster_formation.classic_config.nodes.{n} = {each}" for n, each in enumerate(members, 1))]
        # Replicas connect to each other by the machine's name.
        hosts = f'{{host, {{127,0,0,1}}, ["localhost", "{socket.gethostname()}"]}}.\n{{lookup, [file]}}.'
        for file, text in {"rabbitmq.conf": "\n".join(settings), "inetrc": hosts, ".erlang.cookie": cookie,
                           "enabled_plugins": f"[{plugins}]."}.items():
            (self.directory / file).touch(0o600)
            (self.directory / file).write_text(text + "\n")
        self.variables |= {
            "RABBITMQ_NODENAME": name, "RABBITMQ_DIST_PORT": str(free_port()), "ERL_EPMD_PORT": str(mapper.port),
            "RABBITMQ_CONFIG_FILE": "/mnt/rabbitmq.conf", "RABBITMQ_CONF_ENV_FILE": "/mnt/none",
            "RABBITMQ_ENABLED_PLUGINS_FILE": "/mnt/enabled_plugins", "RABBITMQ_MNESIA_BASE": "/mnt/data",
            "RABBITMQ_LOG_BASE": "/mnt/logs", "RABBITMQ_PID_FILE": "/mnt/pid", "ERL_INETRC": "/mnt/inetrc",
            "ERL_CRASH_DUMP_SECONDS": "0"}

    @property
    def pid(self) -> int:
        """The process id of the Erlang VM, which is a child of the script that was started."""
        return int((self.directory / "pid").read_text())

    def is_ready(self, logged: Callable[[], str]) -> bool:
        return "Server startup complete" in logged()


@contextlib.contextmanager
def running(root: pathlib.Path, size: int, is_managed: bool = False) -> Iterator[list[RabbitNode]]:
    """`root` is the root directory of a system that has Debian's package of RabbitMQ 4."""
    with contextlib.ExitStack() as stack:
        mapper = _PortMapper(root).start()
        stack.callback(mapper.kill)
        names, cookie = [f"bench{n}@localhost" for n in range(1, size + 1)], secrets.token_hex(16)
        servers = [RabbitNode(mapper, name, names, cookie, is_managed) for name in names]
        for server in servers:
            stack.callback(server.kill)
        start_together(servers)
        yield servers
