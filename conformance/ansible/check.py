"""Ansible's collection community.rabbitmq sets up a node, and a second run changes nothing. Prints TAP."""

import json
import os
import pathlib
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance.broker import Broker
from conformance.checks import check, expect, run_all
from conformance.waiting import LONG_PATIENCE

MODULES = "ansible_collections.community.rabbitmq.plugins.modules.rabbitmq_"


def changes(node, module, **arguments):
    """Runs a module as Ansible does on the managed machine, and says whether it has changed something."""
    environment = os.environ | {"PATH": f"{node.program.parent}:{os.environ['PATH']}",
                                "CONEY_DATA_DIR": str(node.directory / "data")}
    done = subprocess.run([sys.executable, "-m", MODULES + module], env=environment, capture_output=True, text=True,
                          input=json.dumps({"ANSIBLE_MODULE_ARGS": arguments}), timeout=LONG_PATIENCE, check=False)
    assert done.returncode == 0, (module, done.stdout, done.stderr)
    return json.loads(done.stdout)["changed"]


def settles(node, module, **arguments):
    runs = [changes(node, module, **arguments) for _ in range(2)]
    expect((module, arguments, runs), (module, arguments, [True, False]))


def comes_and_goes(node, module, **arguments):
    for state in ("present", "absent"):
        settles(node, module, state=state, **arguments)


@check("plugins settle, whether the node has a list or not")
def plugins():
    with Broker() as node:
        for _ in ("without a list", "with a list"):
            settles(node, "plugin", names="rabbitmq_shovel_management,rabbitmq_top")
            settles(node, "plugin", names="rabbitmq_event_exchange", new_only=True, broker_state="offline")
            settles(node, "plugin", names="rabbitmq_top", state="disabled")
            node.config.with_name("enabled_plugins").write_text("[rabbitmq_management,rabbitmq_sharding].")


@check("vhosts, users and their limits settle")
def access():
    with Broker() as node:
        settles(node, "vhost", name="shop", tracing=True)
        rights = {"vhost": "shop", "read_priv": r"^a\.", "write_priv": ".*"}
        for password in ("first", "second"):
            settles(node, "user", user="ann", password=password, update_password="always", tags="monitoring,own",
                    permissions=[rights | {"configure_priv": "^$"}],
                    topic_permissions=[rights | {"exchange": "amq.topic"}])
        comes_and_goes(node, "user_limits", user="ann", max_connections=5, max_channels=9)
        comes_and_goes(node, "vhost_limits", vhost="shop", max_queues=5)
        settles(node, "user", user="ann", state="absent")
        settles(node, "vhost", name="shop", state="absent")


@check("policies and parameters settle")
def parameters():
    with Broker() as node:
        comes_and_goes(node, "policy", name="short", pattern=r"^(?!amq\.)", tags={"max-length": 5}, priority="2")
        comes_and_goes(node, "global_parameter", name="site", value='"north"')
        comes_and_goes(node, "parameter", component="federation-upstream", name="up",
                       value=json.dumps({"uri": node.uri, "expires": 1000}))


@check("queues, exchanges and bindings settle")
def topology():
    with Broker() as node:
        api = {"login_host": node.host, "login_port": str(node.management_port)}
        settles(node, "queue", name="orders", message_ttl=1000, **api)
        settles(node, "exchange", name="shop", exchange_type="topic", **api)
        for key, arguments in (("#", {}), ("a/b c+d~e", {}), ("", {}), ("*.paid", {"x": 1})):
            comes_and_goes(node, "binding", name="shop", destination="orders", destination_type="queue",
                           routing_key=key, arguments=arguments, **api)
        settles(node, "queue", name="orders", state="absent", **api)
        settles(node, "exchange", name="shop", state="absent", **api)


@check("the steps of an upgrade find their feature flags, and settle")
def upgrade():
    with Broker() as node:
        expect(changes(node, "feature_flag", name="khepri_db"), False)
        for action in ("drain", "revive"):
            settles(node, "upgrade", action=action)


sys.exit(run_all())
