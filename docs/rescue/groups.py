"""Verifies one group of 16 KiB by its outboard (section 7). b3sum cannot, so this is BLAKE3, slowly."""

import struct

GROUP = 16 << 10
IV = (0x6A09E667, 0xBB67AE85, 0x3C6EF372, 0xA54FF53A, 0x510E527F, 0x9B05688C, 0x1F83D9AB, 0x5BE0CD19)
MIXES = ((0, 4, 8, 12), (1, 5, 9, 13), (2, 6, 10, 14), (3, 7, 11, 15),
         (0, 5, 10, 15), (1, 6, 11, 12), (2, 7, 8, 13), (3, 4, 9, 14))
PERMUTATION = (2, 6, 3, 10, 7, 0, 4, 13, 1, 11, 12, 5, 9, 14, 15, 8)
KEY, START, END, PARENT, ROOT = struct.pack("<8I", *IV), 1, 2, 4, 8


def compress(value, block, counter, flags):
    v = [*struct.unpack("<8I", value), *IV[:4], counter, 0, len(block), flags]
    words = struct.unpack("<16I", block.ljust(64, b"\0"))
    for _ in range(7):
        for (a, b, c, d), x, y in zip(MIXES, words[::2], words[1::2]):
            for word, first, second in (x, 16, 12), (y, 8, 7):
                v[a] = v[a] + v[b] + word & 0xFFFFFFFF
                v[d] = (v[d] ^ v[a]) * 0x100000001 >> first & 0xFFFFFFFF  # rotates
                v[c] = v[c] + v[d] & 0xFFFFFFFF
                v[b] = (v[b] ^ v[c]) * 0x100000001 >> second & 0xFFFFFFFF
        words = [words[i] for i in PERMUTATION]
    return struct.pack("<8I", *(low ^ high for low, high in zip(v, v[8:])))


def left_size(size):
    return 1 << (size - 1).bit_length() - 1


def chaining_value(data, offset, root):
    if len(data) > 1024:
        left = left_size(len(data))
        node = chaining_value(data[:left], offset, 0) + chaining_value(data[left:], offset + left, 0)
        return compress(KEY, node, 0, PARENT | root)
    value = KEY
    for at in range(0, len(data), 64):
        value = compress(value, data[at:at + 64], offset >> 10, START * (at == 0) | (END | root) * (at + 64 >= len(data)))
    return value


def judge(group, offset, size, digest, read_node):
    """Returns 0 if the group at offset of a payload is intact, 1 if the outboard cannot tell, 2 if it is damaged."""
    start, number, root = 0, 0, ROOT
    while size > GROUP:
        node, left = read_node(number), left_size(size)
        if compress(KEY, node, 0, PARENT | root) != digest:
            return 1
        if offset < start + left:
            digest, size, number, root = node[:32], left, number + 1, 0
        else:
            digest, size, number, root, start = node[32:], size - left, number + left // GROUP, 0, start + left
    return 0 if chaining_value(group, offset, root) == digest else 2
