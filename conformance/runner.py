"""Runs suites: installs the client, starts a broker, runs the checks, stops the broker."""

import concurrent.futures
import contextlib
import dataclasses
import hashlib
import os
import shutil
import signal
import subprocess
import sys
import threading
import time

from .broker import ROOT, SLOWDOWN, Broker, BrokerFailed
from .listeners import variable_of
from .locks import locked
from .outages import during_outages
from .tap import Check, Parser
from .unpacked import UnpackFailed

HERE = ROOT / "conformance"
CACHE = (ROOT / "build" / "conformance").resolve()  # npm refuses a prefix behind a symbolic link.
AT_ONCE = 3  # So many of a suite's `side_by_side` commands run at a time.


class InstallFailed(Exception):
    pass


def cache_of(suite):
    folder = CACHE / suite.name
    folder.mkdir(parents=True, exist_ok=True)
    return folder


def _filled(text, suite):
    return text.replace("{cache}", str(cache_of(suite))).replace("{here}", str(HERE / suite.name))


def _environment(suite, url=None, management=None):
    extra = {name: _filled(value, suite) for name, value in suite.environment}
    extra["CONFORMANCE_CACHE"] = str(cache_of(suite))
    extra["PYTHONDONTWRITEBYTECODE"] = "1"
    if url:
        extra["AMQP_URL"] = url
    if management:
        extra["MANAGEMENT_URL"] = management
    return {**os.environ, **extra}


def _command(words, suite):
    return [_filled(word, suite) for word in words]


def _fingerprint(suite):
    """Digest of what the install depends on; a folder in `pins` stands for the files in it."""
    digest = hashlib.sha256(repr((suite.install, suite.environment, sys.version_info[:2])).encode())
    for pin in suite.pins:
        path = HERE / suite.name / pin
        for file in sorted(path.rglob("*")) if path.is_dir() else [path]:
            if file.is_file():
                digest.update(file.read_bytes())
    return digest.hexdigest()


def install(suite):
    """Puts the client's library into the cache unless it is there. InstallFailed with the output."""
    if missing := suite.missing_packages():
        raise InstallFailed(f"These packages are missing: {' '.join(missing)}")
    for server in suite.servers:
        server.root()
    mark, due = cache_of(suite) / "installed", _fingerprint(suite)
    with locked(cache_of(suite)):
        if mark.exists() and mark.read_text() == due:
            return
        for words in suite.install:
            _install_step(suite, words)
        mark.write_text(due)


def _install_step(suite, words):
    for patience in (5, 20, None):    # seconds until it is tried again: a registry may be busy
        process = start(suite, words)
        try:
            output = process.communicate()[0]
        finally:
            kill_group(process)
        if process.returncode == 0:
            return
        if patience is None:
            raise InstallFailed(f"{' '.join(words)}:\n{output[-3000:]}")
        time.sleep(patience)


def start(suite, words, url=None, management=None, has_input=False):
    """In a process group of its own, for kill_group."""
    return subprocess.Popen(_command(words, suite), cwd=HERE / suite.name, text=True,
                            env=_environment(suite, url, management),
                            stdin=subprocess.PIPE if has_input else subprocess.DEVNULL,
                            stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                            start_new_session=True)


def _side_by_side(suite):
    """Yields the Checks of each program when it has ended."""
    processes = []
    with concurrent.futures.ThreadPoolExecutor(AT_ONCE) as pool:
        try:
            runs = [pool.submit(list, _program(suite, words, None, started=processes.append))
                    for words in suite.side_by_side]
            for done in concurrent.futures.as_completed(runs):
                yield from done.result()
        finally:  # also when the run is interrupted
            pool.shutdown(wait=False, cancel_futures=True)
            for process in processes:
                if process.poll() is None:
                    _interrupt_group(process)


def _program(suite, words, url, management=None, started=lambda _process: None):
    """Checks of one program, as they come."""
    process = start(suite, words, url, management)
    started(process)
    timer = threading.Timer(suite.patience * SLOWDOWN, _interrupt_group, (process,))
    parser = Parser()
    try:
        timer.start()
        for line in process.stdout:
            check = parser.feed(line.rstrip("\n"))
            if check:
                yield check
        code = process.wait()
    finally:  # also when the run is interrupted
        timer.cancel()
        _interrupt_group(process)
    end = parser.end(code)
    if end:
        yield end


def _interrupt_group(process):
    """Gives a program that still runs some seconds to remove its network namespaces, mounts and directories."""
    if process.poll() is None:
        process.send_signal(signal.SIGINT)
        with contextlib.suppress(subprocess.TimeoutExpired):
            process.wait(5)
    kill_group(process)


def kill_group(process):
    try:
        os.killpg(process.pid, 9)
    except ProcessLookupError:
        pass  # it ended and left nobody


def _aimed(suite, ports):
    """Returns the suite with the ports of its listeners in its environment, and with its checks isolated if it asks."""
    variables = tuple((variable_of(name), str(ports[name])) for name in suite.listeners if ports)
    wrapper = ("python3", str(HERE / "isolation.py")) if suite.is_isolated else ()
    wrapper += ("--usual-ports",) if suite.has_fixed_ports else ()
    return dataclasses.replace(suite, environment=suite.environment + variables,
                               check=tuple(wrapper + words for words in suite.check))


def _programs(suite, broker):
    suite = _aimed(suite, broker.ports)
    for words in suite.check:
        yield from _program(suite, words, f"amqp://guest:guest@localhost:{broker.port}/",
                            f"http://localhost:{broker.management_port}")


def _broker_for(suite, kind):
    broker = kind(settings=[_filled(line, suite) for line in suite.settings], listeners=suite.listeners)
    for node in getattr(broker, "nodes", [broker]) if suite.advanced_config else ():
        shutil.copyfile(_filled(suite.advanced_config, suite), node.directory / "advanced.config")
    return broker


def run(suite, uri=None, kind=Broker, kills=0, management=None, ports=None):
    """Yields the Checks of a suite, against the broker at `uri` or one of its own, which is of this kind.

    `kills`: so many nodes of it, which is a Cluster then, are killed meanwhile.
    `ports` are those of the listeners at `uri`.
    """
    try:
        install(suite)
    except (InstallFailed, UnpackFailed) as error:
        yield Check("the client installs", "failed", str(error))
        return
    if uri or suite.own_brokers:
        suite = _aimed(suite, ports)
        yield from _side_by_side(suite)
        for words in suite.check:
            yield from _program(suite, words, uri, management)
        return
    try:
        broker = _broker_for(suite, kind).start()
    except BrokerFailed as error:
        yield Check("the broker starts", "failed", str(error))
        return
    try:
        for _, check in during_outages(broker, kills, lambda: ((None, each) for each in _programs(suite, broker))):
            yield check
        complaints = broker.stop()
    finally:
        broker.kill()
    outcome = "failed" if complaints else "passed"
    yield Check("the broker stops at SIGTERM, its log without alarm", outcome, "\n".join(complaints))
