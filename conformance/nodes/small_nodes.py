"""What the checks of nodes with a low memory limit share."""

import pathlib

import pika

from conformance.waiting import until

SMALL = "vm_memory_high_watermark.absolute = 128MiB"
QUORUM = {"x-queue-type": "quorum"}


def channel_of(node, vhost="/"):
    parameters = pika.URLParameters(node.uri)
    parameters.virtual_host = vhost
    return pika.BlockingConnection(parameters).channel()


def await_room(*nodes):
    for node in nodes:
        pages = pathlib.Path(f"/proc/{node.pid}/statm")
        until("free memory", lambda pages=pages: int(pages.read_text().split()[1]) * 4096 < 110 << 20)
