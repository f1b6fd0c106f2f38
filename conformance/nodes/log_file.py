"""What a node has written in a file of its log, as persistence/FORMAT.md describes it."""

import re
import struct

_HEADER = struct.Struct("<8sIIQ")            # "coneylog", version, salt, number
_MARK = re.compile(rb"\xc1blk")
_BLOCK = struct.Struct("<4s8xIIIQQQ")        # mark, bytes, records, salt, number, synced: file and offset


def synced_blocks(path):
    """(offset, bytes) of those with records. Their loss cannot be taken for the end of the log.

    None in a file that was made ready and not begun: what it has is of an earlier one.
    """
    content, number = path.read_bytes(), int(path.stem, 16)
    if len(content) < _HEADER.size:  # The node was killed while it created the file.
        return []
    magic, _, salt, written_number = _HEADER.unpack_from(content)
    if (magic, written_number) != (b"coneylog", number):
        return []
    blocks, synced = [], 0
    for mark in _MARK.finditer(content, 0, len(content) - _BLOCK.size):
        _, size, records, *owner, synced_file, offset = _BLOCK.unpack_from(content, mark.start())
        if owner != [salt, number]:
            continue
        if synced_file == number:
            synced = max(synced, offset)
        if records:
            blocks.append((mark.start(), _BLOCK.size + size))
    return [(at, size) for at, size in blocks if at + size <= synced]
