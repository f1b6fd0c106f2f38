"""Checks that use one vhost through every node."""

import contextlib

from conformance.checks import check
from conformance.nodes.scene import EVERY_NODE, await_view, cluster


def across_nodes(kind, about):
    """Registers a check that gets a new vhost, as a place of that kind at each node."""
    def register(function):
        @check(about)
        def in_new_vhost():
            await_view(EVERY_NODE)
            with contextlib.ExitStack() as stack:
                owner = stack.enter_context(kind(cluster.nodes[0]))
                vhost = owner.add_vhost().vhost
                stack.callback(owner.http, "DELETE", "vhosts", vhost)  # Its clean-ups would reach a later breakpoint.
                stack.callback(await_view, EVERY_NODE)  # A node that was just paused has no majority yet.
                function(*(stack.enter_context(kind(node, vhost)) for node in cluster.nodes))
    return register
