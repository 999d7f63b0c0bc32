"""Verifies one group of 16 KiB by its outboard (section 7), and finds one flipped bit in it.

b3sum can do neither, so this is BLAKE3, slowly. To try all 512 bits of a block at once, a word
is widened to a long integer with one field of 64 bits for each trial.
"""

import functools
import struct

GROUP = 16 << 10
IV = (0x6A09E667, 0xBB67AE85, 0x3C6EF372, 0xA54FF53A, 0x510E527F, 0x9B05688C, 0x1F83D9AB, 0x5BE0CD19)
MIXES = ((0, 4, 8, 12), (1, 5, 9, 13), (2, 6, 10, 14), (3, 7, 11, 15),
         (0, 5, 10, 15), (1, 6, 11, 12), (2, 7, 8, 13), (3, 4, 9, 14))
PERMUTATION = (2, 6, 3, 10, 7, 0, 4, 13, 1, 11, 12, 5, 9, 14, 15, 8)
START, END, PARENT, ROOT = 1, 2, 4, 8
WIDE = sum(1 << 64 * trial for trial in range(512))  # multiplying by it copies a word to all trials
FLIPS = [sum(1 << 64 * (32 * word + bit) + bit for bit in range(32)) for word in range(16)]


def to_words(data, count):
    return struct.unpack(f"<{count}I", data.ljust(4 * count, b"\0"))


def widen(words, width):
    return tuple(word * width for word in words)


def compress(value, words, counter_length_flags, width):
    v, mask = [*value, *widen(IV[:4] + counter_length_flags, width)], 0xFFFFFFFF * width
    for _ in range(7):
        for (a, b, c, d), x, y in zip(MIXES, words[::2], words[1::2]):
            for word, first, second in (x, 16, 12), (y, 8, 7):
                v[a] = v[a] + v[b] + word & mask
                v[d] = (v[d] ^ v[a]) * 0x100000001 >> first & mask  # rotates
                v[c] = v[c] + v[d] & mask
                v[b] = (v[b] ^ v[c]) * 0x100000001 >> second & mask
        words = [words[i] for i in PERMUTATION]
    return tuple(low ^ high for low, high in zip(v, v[8:]))


def left_size(size):
    return 1 << (size - 1).bit_length() - 1


@functools.lru_cache(maxsize=64)
def chaining_value(data, offset, root, tried=None):
    """Returns the 8 words of a subtree; with the offset of a block in it as tried, those of all trials."""
    width = 1 if tried is None else WIDE
    if tried is not None and not 0 <= tried < len(data):
        return widen(chaining_value(data, offset, root, None), WIDE)
    value = widen(IV, width)
    if len(data) > 1024:
        left = left_size(len(data))
        node = chaining_value(data[:left], offset, 0, tried)
        node += chaining_value(data[left:], offset + left, 0, None if tried is None else tried - left)
        return compress(value, node, (0, 0, 64, PARENT | root), width)
    for at in range(0, len(data), 64):
        block, flags = data[at:at + 64], START * (at == 0) | (END | root) * (at + 64 >= len(data))
        words = [word * width ^ flips * (at == tried) for word, flips in zip(to_words(block, 16), FLIPS)]
        value = compress(value, words, (offset >> 10, 0, len(block), flags), width)
    return value


def expected_value(offset, size, digest, read_node):
    """Returns the chaining value of the group at offset of a payload, or None if the outboard is damaged."""
    start, number, root, value = 0, 0, ROOT, to_words(digest, 8)
    while size > GROUP:
        node, left = to_words(read_node(number), 16), left_size(size)
        if compress(IV, node, (0, 0, 64, PARENT | root), 1) != value:
            return None
        if offset < start + left:
            value, size, number, root = node[:8], left, number + 1, 0
        else:
            value, size, number, root, start = node[8:], size - left, number + left // GROUP, 0, start + left
    return value


@functools.lru_cache(maxsize=1024)  # a segment is read several times
def flip_bit(group, offset, root, expected, suspects=frozenset()):
    """Returns the group with the one bit flipped that gives it the expected value, or None. Suspect blocks go first."""
    for at in sorted(range(0, len(group), 64), key=lambda at: at not in suspects):
        fields = (struct.unpack("<512Q", word.to_bytes(4096, "little")) for word in chaining_value(group, offset, root, at))
        if expected in (trials := list(zip(*fields))):
            return (int.from_bytes(group, "little") ^ 1 << 8 * at + trials.index(expected)).to_bytes(len(group), "little")
    return None
