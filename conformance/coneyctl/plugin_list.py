"""rabbitmq-plugins keeps the list of enabled plugins, with and without a running node."""

import subprocess

from checks import check, expect

from conformance.broker import Broker
from conformance.waiting import LONG_PATIENCE


def plugins(node, *words):
    done = node.run("-q", *words, name="rabbitmq-plugins")
    expect((words, done.returncode, done.stderr), (words, 0, ""))
    return done.stdout


@check("the list of plugins follows enable, disable and set, also while the app is stopped")
def follows():
    with Broker() as node:
        shovel = ("list", "-e", r"rabbitmq_shovel\b")
        expect(plugins(node, *shovel).split()[:-1], ["[E*]", "rabbitmq_shovel"])
        plugins(node, "disable", "rabbitmq_shovel")
        expect(plugins(node, *shovel), "")
        plugins(node, "is_enabled", "rabbitmq_management")
        plugins(node, "set", "rabbitmq_shovel_management")
        expect(plugins(node, *shovel).split()[:-1], ["[e*]", "rabbitmq_shovel"])
        node.ctl("stop_app")
        expect(plugins(node, "list", "-E", "-m"), "rabbitmq_shovel_management\n")
        plugins(node, "disable", "rabbitmq_shovel")
        node.ctl("start_app")
        expect(plugins(node, "list", "-e", "-m"), "")
        plugins(node, "is_enabled", "rabbitmq_shovel")


@check("a plugin that only observes is enabled without a node, and the check and the log name it")
def observer():
    with Broker() as node:
        node.terminate()
        offline = ("--offline", "--config", node.config)
        warning = "Coney does not have the plugin rabbitmq_top"
        expect(warning in plugins(node, "enable", *offline, "rabbitmq_top"), True)
        expect(plugins(node, "list", *offline, "-E", "-m", "_top$"), "rabbitmq_top\n")
        checked = subprocess.run([*node.command(), "--check-config"], capture_output=True, text=True,
                                 timeout=LONG_PATIENCE, check=True)
        expect(warning in checked.stdout + checked.stderr, True)
        node.start()
        expect(warning in node.log.read_text(), True)


@check("a list that cannot be stored fails only a change that selects a behaviour")
def not_stored():
    with Broker() as node:
        file = node.config.with_name("enabled_plugins")
        file.write_text("{something: else}")
        for name, code in (("rabbitmq_shovel", 0), ("rabbitmq_event_exchange", 73)):
            done = node.run("enable", name, name="rabbitmq-plugins")
            expect((done.returncode, "cannot be stored" in done.stderr), (code, True))
        expect(file.read_text(), "{something: else}")
