"""Bad blocks of a shard file in an off-site copy, rebuilt from its parity file (section 13)."""

import struct
import zlib

HEAD = struct.Struct("<8sQI")  # magic, size of the shard file, width
BLOCK = 4096


def mend(read, parity):
    """Returns the file that read(offset, count) gives, with the blocks that can be rebuilt; empty without usable parity."""
    magic, size, width = HEAD.unpack_from(parity.ljust(HEAD.size))
    count = -(-size // BLOCK)
    start = HEAD.size + 4 * count
    if magic != b"hfprty1\0" or size > 1 << 31 or not 1 <= width <= count or len(parity) != start + min(size, width * BLOCK) + 4:
        return b""
    sums, stored = struct.unpack_from(f"<{count}I", parity, HEAD.size), parity[start:-4]
    columns = [int.from_bytes(stored[at:at + BLOCK], "little") for at in range(0, len(stored), BLOCK)]
    lengths = [min(BLOCK, size - at) for at in range(0, size, BLOCK)]
    blocks = [read(number * BLOCK, length) for number, length in enumerate(lengths)]
    bad = {number for number, block in enumerate(blocks) if zlib.crc32(block) != sums[number]}
    for number in set(range(count)) - bad:
        columns[number % width] ^= int.from_bytes(blocks[number], "little")
    for number in bad:
        blocks[number] = columns[number % width].to_bytes(BLOCK, "little")[:lengths[number]]
    return b"".join(blocks)
