"""Debian's RabbitMQ on free ports with a directory of its own."""

import os
import pathlib
import subprocess
from collections.abc import Callable, Sequence

from conformance.broker import BrokerFailed, Server, free_port
from conformance.http_api import HttpApi
from conformance.listeners import plugins_of, settings_of
from conformance.replay import management
from conformance.unpacked import erlang_environment, rabbitmq_server


class PlainRabbitMQ(Server):
    """RabbitMQ as Debian packages it, without plugins. The benchmarks measure this one."""

    poll_interval = 0.05
    environment: dict[str, str]

    def __init__(self) -> None:
        super().__init__()
        folder = self.directory
        self.configure([f"listeners.tcp.default = {self.host}:{self.port}"], [])
        self.environment = {
            **os.environ, **erlang_environment(),
            "HOME": str(folder), "RABBITMQ_NODENAME": f"exchange{self.port}@localhost",
            "RABBITMQ_CONFIG_FILE": str(folder / "rabbitmq"), "RABBITMQ_CONF_ENV_FILE": str(folder / "none"),
            "RABBITMQ_MNESIA_BASE": str(folder / "mnesia"), "RABBITMQ_LOG_BASE": str(folder / "logs"),
            "RABBITMQ_ENABLED_PLUGINS_FILE": str(folder / "enabled_plugins"),
            "RABBITMQ_PID_FILE": str(folder / "pid"), "RABBITMQ_DIST_PORT": str(free_port()),
            "ERL_EPMD_PORT": str(free_port())}

    def configure(self, settings: Sequence[str], plugins: Sequence[str]) -> None:
        (self.directory / "rabbitmq.conf").write_text("".join(f"{line}\n" for line in settings))
        (self.directory / "enabled_plugins").write_text(f"[{','.join(plugins)}].\n")

    def command(self) -> list[str | pathlib.Path]:
        return [rabbitmq_server()]

    @property
    def pid(self) -> int:
        """The process id of the Erlang VM, which is a child of the script that was started."""
        return int((self.directory / "pid").read_text())

    def kill(self) -> None:
        super().kill()
        subprocess.run(["epmd", "-kill"], env=self.environment, check=False, capture_output=True)


class RabbitMQ(PlainRabbitMQ, HttpApi):
    """Started as a context."""

    start_patience, stop_patience = 90.0, 60.0

    def __init__(self, settings=(), plugins=(), listeners=()):
        super().__init__()
        self.management_port = free_port()
        self.ports = {name: free_port() for name in listeners}
        self.configure([f"listeners.tcp.default = {self.port}", f"management.tcp.port = {self.management_port}",
                        *settings_of(self.ports), *settings],
                       ["rabbitmq_management", "rabbitmq_consistent_hash_exchange", *plugins_of(listeners), *plugins])
        # no busy waiting
        self.environment["RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS"] = "+sbwt none +sbwtdcpu none +sbwtdio none"

    def __enter__(self):
        return self.start()

    def restart(self, patience=None):
        complaints = self.terminate()
        if self.alive():
            raise BrokerFailed("\n".join(complaints))
        return self.start(patience)

    def __exit__(self, *_):
        self.kill()

    def is_ready(self, logged: Callable[[], str]) -> bool:
        try:
            return management.request(self, {"path": "/api/overview"})[0]["status"] == 200 and super().is_ready(logged)
        except OSError:
            return False
