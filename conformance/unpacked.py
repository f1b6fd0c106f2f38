"""Debian's servers, unpacked below build/ instead of installed.

Installing them would enable and start system services, and RabbitMQ's would take port 5672. Unpacking needs no root and
runs none of the packages' scripts.
"""

import dataclasses
import os
import pathlib
import re
import shutil
import subprocess
from collections.abc import Callable

from .broker import ROOT
from .locks import locked

_FOLDER = ROOT / "build" / "packages"
_KEYRING = "/usr/share/keyrings/debian-archive-keyring.gpg"
_NEEDS_KEYRING = (f"{_KEYRING}:debian-archive-keyring",)  # Ubuntu has this package, but does not install it.


class UnpackFailed(Exception):
    """The text has the command that failed and its output."""


def _run(*words: str | pathlib.Path, cwd: pathlib.Path) -> None:
    done = subprocess.run(words, cwd=cwd, check=False, capture_output=True, text=True)
    if done.returncode != 0:
        raise UnpackFailed(f"{' '.join(map(str, words))}:\n{done.stdout}{done.stderr}")


def _apt_get(*words: str, folder: pathlib.Path, options: tuple[str, ...] = ()) -> None:
    """Uses package lists of its own, because those of the system may be missing or out of date."""
    (folder / "lists" / "partial").mkdir(parents=True)
    apt = ("apt-get", "-qq", "-o", "Acquire::Retries=3", "-o", f"Dir::State::lists={folder / 'lists'}",
           "-o", f"Dir::Cache={folder}", "-o", "Debug::NoLocking=1", *options)
    _run(*apt, "update", cwd=folder)
    _run(*apt, *words, cwd=folder)


def _debian_12(kind: str, folder: pathlib.Path) -> tuple[str, ...]:
    """Returns the options with which apt sees only that release, whatever the system is. `kind` is deb or deb-src."""
    sources = folder / "sources.list"
    sources.write_text(f"{kind} [signed-by={_KEYRING}] http://deb.debian.org/debian bookworm main\n")
    (folder / "status").touch()
    return ("-o", f"Dir::Etc::sourcelist={sources}", "-o", "Dir::Etc::sourceparts=-",
            "-o", f"Dir::State::status={folder / 'status'}")


def _made_once(name: str, fill: Callable[[pathlib.Path], None]) -> pathlib.Path:
    """Unless the folder exists, `fill` gets a working folder, whose subfolder `root` then becomes the folder."""
    root, work = _FOLDER / name, _FOLDER / f"{name}.download"
    with locked(root):
        if not root.is_dir():
            shutil.rmtree(work, ignore_errors=True)
            (work / "root").mkdir(parents=True)
            fill(work)
            (work / "root").rename(root)
            shutil.rmtree(work)
    return root


@dataclasses.dataclass(frozen=True)
class Server:
    name: str
    packages: tuple[str, ...]
    relocate: Callable[[pathlib.Path], None] | None = None  # adapts the unpacked files to their place
    is_pinned: bool = False  # The packages are those of Debian 12, not those of the system's release.
    with_libraries: bool = False  # The dependencies that the system lacks are unpacked too; their names vary.

    @property
    def needs(self) -> tuple[str, ...]:
        return _NEEDS_KEYRING if self.is_pinned else ()

    def root(self) -> pathlib.Path:
        """The folder that stands for / in the packages' paths. The first call downloads, or raises UnpackFailed."""
        return _made_once(self.name, self._unpack)

    def _unpack(self, work: pathlib.Path) -> None:
        with_dependencies = ("install", "--download-only", "--reinstall", "--no-install-recommends")
        _apt_get(*(with_dependencies if self.with_libraries else ("download",)), *self.packages, folder=work,
                 options=_debian_12("deb", work) if self.is_pinned else ())
        for package in list(work.rglob("*.deb")):
            _run("dpkg-deb", "--extract", package, "root", cwd=work)
        if self.relocate:
            self.relocate(work / "root")

    def program(self, name: str) -> pathlib.Path:
        return self.root() / "usr" / "bin" / name


@dataclasses.dataclass(frozen=True)
class Sources:
    """The upstream files of a source package of Debian 12, which has their tests."""

    name: str
    needs = _NEEDS_KEYRING

    def root(self) -> pathlib.Path:
        """The top folder of the sources. The first call downloads, or raises UnpackFailed."""
        return _made_once(f"{self.name}-sources", self._unpack)

    def _unpack(self, work: pathlib.Path) -> None:
        _apt_get("source", "--tar-only", "--download-only", self.name, folder=work, options=_debian_12("deb-src", work))
        archive = next(path for path in work.glob("*.orig.tar.*") if path.suffix != ".asc")
        _run("tar", "--extract", "--no-same-owner", "--strip-components=1", "--file", archive, cwd=work / "root")


def _relocate_erlang(root: pathlib.Path) -> None:
    """Debian's `erl` scripts name /usr/lib/erlang even where they mean ERL_ROOTDIR."""
    for script in root.glob("usr/lib/erlang/**/bin/erl"):
        script.write_text(re.sub("ROOTDIR=.*", 'ROOTDIR="$ERL_ROOTDIR"', script.read_text()))


def _relocate_alertmanager(root: pathlib.Path) -> None:
    """Debian's build has no option for the place of its templates. It now seeks them below its working directory."""
    program = root / "usr/bin/prometheus-alertmanager"
    program.write_bytes(program.read_bytes().replace(b"/usr/share/prometheus/", b"usr/share/prometheus//"))


_ERLANG = ("base", "asn1", "crypto", "eldap", "ftp", "inets", "mnesia", "os-mon", "parsetools", "public-key",
           "runtime-tools", "snmp", "ssl", "syntax-tools", "tftp", "tools", "xmerl")
# The suites expect RabbitMQ 3.10, which has mirrored queues and the rabbitmqadmin that is written in Python.
RABBITMQ = Server("rabbitmq", ("rabbitmq-server", *(f"erlang-{part}" for part in _ERLANG)), _relocate_erlang,
                  is_pinned=True)
SLAPD = Server("slapd", ("slapd",), with_libraries=True)
PROMETHEUS = Server("prometheus", ("prometheus",), is_pinned=True)
ALERTMANAGER = Server("alertmanager", ("prometheus-alertmanager",), _relocate_alertmanager, is_pinned=True)
MOSQUITTO = Server("mosquitto", ("mosquitto",), with_libraries=True)
MOSQUITTO_SOURCES = Sources("mosquitto")
RUBY_STOMP_SOURCES = Sources("ruby-stomp")


def rabbitmq_server() -> pathlib.Path:
    """The server's own script. Debian's wrapper in /usr/sbin insists on the system's user and directories."""
    return next(RABBITMQ.root().glob("usr/lib/rabbitmq/lib/rabbitmq_server-*/sbin/rabbitmq-server"))


def erlang_environment() -> dict[str, str]:
    """The variables that make `erl` and `epmd` the unpacked ones.

    epmd listens on the loopback address only, and obeys -kill even before it has noticed that its node is gone.
    """
    erlang = RABBITMQ.root() / "usr" / "lib" / "erlang"
    return {"ERL_ROOTDIR": str(erlang), "ERL_EPMD_ADDRESS": "127.0.0.1", "ERL_EPMD_RELAXED_COMMAND_CHECK": "1",
            "PATH": f"{RABBITMQ.root() / 'usr' / 'bin'}{os.pathsep}{os.environ['PATH']}"}
