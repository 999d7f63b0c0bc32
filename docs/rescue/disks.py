"""Ledger files and shards on the disks, and segments rebuilt from shards (sections 6 and 7).

Files are only ever opened for reading.
"""

import base64
import collections
import contextlib
import hashlib
import itertools
import os
import re
import stat
import struct

import cbor2

from basics import DAG_CBOR, Failure, attempt, blake3, blake3_each, cid, decode, integer, item, is_by_members, load, verify, warn
from groups import GROUP, ROOT, chaining_value, expected_value, flip_bit, to_words
from packs import Pack
from parity import mend

HEADER = struct.Struct("<8sII36sI")  # magic, version, length of the descriptor, vault, index
SHARD_PATH = re.compile(r"(.*)/shards/../([0-9a-f]{64}/../[0-9a-f]{64})\.([0-9]+)$")  # volume, vault to segment, index
RECORD_MAGIC = b"hfrec1\0\0"  # a log of the buckets begins with it


def read(path, offset=0, length=65 << 20):
    """Reads part of a regular file. The default length covers the largest ledger file."""
    status = os.lstat(path)
    if not stat.S_ISREG(status.st_mode):
        return b""
    with open(path, "rb") as file:
        file.seek(offset)
        return file.read(min(length, status.st_size))


def read_or_less(path, offset, length):
    with contextlib.suppress(OSError):
        return read(path, offset, length)
    return b""


def open_pack(path):
    return Pack(lambda offset, length: read_or_less(path, offset, length), os.lstat(path).st_size)


def multiplication_tables():
    """Returns tables for bytes.translate: tables[a][b] is a·b in GF(2^8) with the polynomial 0x11d."""
    double = bytes(b << 1 ^ (0x11D if b & 0x80 else 0) for b in range(256))
    tables = [bytes(256)]
    for a in range(1, 256):
        even = tables[a // 2].translate(double)
        tables.append(bytes(product ^ b for b, product in enumerate(even)) if a & 1 else even)
    return tables


TIMES = multiplication_tables()


def rebuild_row(wanted, rows):
    """Returns a row from k others {index: payload}, by Lagrange interpolation."""
    total = 0
    for index, payload in rows.items():
        factor = 1
        for other in rows.keys() - {index}:
            factor = TIMES[factor][TIMES[index ^ other].index(wanted ^ other)]  # index divides
        total ^= int.from_bytes(payload.translate(TIMES[factor]), "little")
    return total.to_bytes(len(payload), "little")


def mend_group(files, descriptor, start, offset, always_verify=False):
    """Returns the group at offset of each data row, from the best k of the files [(index, path)...], or None."""
    def first_k(candidates):
        rows = {}
        for index, group in candidates:
            if group:
                rows.setdefault(index, group)
            if len(rows) == k:
                return rows
        return None

    def best_first(suspects):
        unproven, damaged, root = [], [], ROOT * (size <= GROUP)
        for index, path, group in groups:
            value = expected_value(offset, size, cid(descriptor["shards"][index])[4:],
                                   lambda number: read_or_less(path, start + size + 8 + 64 * number, 64))
            if value is None:
                unproven.append((index, group))
            elif value == chaining_value(group, offset, root):
                yield index, group
            elif bytes(512) not in group:  # sealed data has no such run: a sector is lost, and no search can help
                damaged.append((index, group, value))
        yield from [] if always_verify else unproven
        yield from ((index, flip_bit(group, offset, root, value, suspects)) for index, group, value in damaged)
        yield from unproven

    k, size = descriptor["k"], -(-descriptor["size"] // descriptor["k"])
    length = min(GROUP, size - offset)
    groups = [(i, path, group) for i, path in files if len(group := read_or_less(path, start + offset, length)) == length]
    if rows := first_k((i, group) for i, _, group in groups):
        pairs = [(group, other) for i, _, group in groups if group != (other := rows.get(i) or rebuild_row(i, rows))]
        suspects = frozenset(at for a, b in pairs for at in range(0, length, 64) if a[at:at + 64] != b[at:at + 64])
        if suspects or always_verify:  # it is slow
            rows = first_k(best_first(suspects))
    return rows and [rows.get(i) or rebuild_row(i, rows) for i in range(k)]


def mend_descriptor(name, files):
    """Returns a segment's descriptor from a header that is damaged elsewhere, or in one bit."""
    for _, path in files:
        header = read_or_less(path, 0, HEADER.size + GROUP)
        with contextlib.suppress(Exception):  # damaged
            if blake3(data := item(header, HEADER.size)) == name[4:]:
                return data
        if data := flip_bit(header[HEADER.size:][:int.from_bytes(header[12:16], "little")], 0, ROOT, to_words(name[4:], 8)):
            return data
    raise Failure("no shard has an intact header; add disks of other operators")


class Disks:
    """Everything below some folders. What cannot be surveyed is listed in gaps."""

    def __init__(self, folders):
        self.folders = folders
        self.gaps = []
        self.ledger = collections.defaultdict(dict)  # (vault's digest, kind): {name: [path...]}
        self.packs = collections.defaultdict(list)  # vault's digest: [path...]
        self.packed = collections.defaultdict(dict)  # (vault's digest, kind): {name: [path of a pack...]}
        self.shards = collections.defaultdict(list)  # segment CID: [(index, path)...]
        self.descriptors = {}  # segment CID: encoded descriptor
        self.databases = []
        self.probes = collections.defaultdict(list)  # name: [path...]
        self.is_copy = True  # an off-site copy has a ledger, and none of the files that only a node has
        self.logs = collections.defaultdict(list)  # vault's digest: [(lane, path)...]
        for folder, below, names in self.walk(lambda error: None):
            for name in sorted({*below, "volume"}):  # a node's link to its volume may lead nowhere on this machine
                self.name_link(f"{folder}/{name}")
            if re.search(r"/(shards|trash)/(..)/\2[0-9a-f]{62}$", folder):
                below.clear()  # left to the survey
            if {"holdfast-volume", "book.db", "member.db"} & {*names}:
                self.is_copy = False
            if folder.endswith("/probe"):
                for name in names:
                    self.probes[name].append(f"{folder}/{name}")
            if "member.db" in names:
                self.databases.append(f"{folder}/member.db")
            if match := re.search(r"/([0-9a-f]{64})/(charter|entry|request|release)$", folder):
                for name in names:
                    self.ledger[match[1], match[2]].setdefault(name, []).append(f"{folder}/{name}")
            if match := re.search(r"/([0-9a-f]{64})/pack$", folder):
                self.packs[match[1]] += [f"{folder}/{name}" for name in names if name.isdigit()]
            if match := re.search(r"/logs/([0-9a-f]{64})/([0-9a-f]{64})$", folder):
                self.logs[match[1]] += [(b"\xed\x01" + bytes.fromhex(match[2]), f"{folder}/{name}") for name in names]

    def log_holders(self, vault):
        """Returns the keys of the nodes whose volumes have logs of a vault."""
        nodes = set()
        for volume in {path.rsplit("/", 4)[0] for _, path in self.logs[vault[4:].hex()]}:
            with attempt(f"{volume}/holdfast-volume"):
                nodes.add(decode(read(f"{volume}/holdfast-volume"))["node"])
        return nodes

    def is_unfinished(self, vault, owner):
        """Section 13: returns whether the note of a first upload names an entry that no folder has."""
        digest, named = vault[4:].hex(), []
        letters = base64.b32encode(hashlib.sha256(f"holdfast first upload {digest}".encode()).digest()).decode()
        for path in sorted(self.probes[f"holdfast-{letters[:26]}"], key=os.path.getmtime):
            with attempt(path):
                signed = load(read(path))
                _, grant = verify(decode(signed["o"])["grant"], b"grant", owner, vault)
                _, note = verify(signed, b"first-upload", grant["device"], vault)
                named = [cid(link)[4:].hex() for link in note.get("entries", [])]
        return any(name not in self.ledger[digest, "entry"] and name not in self.packed[digest, "entry"] for name in named)

    def name_link(self, path):
        if os.path.islink(path) and not any((os.path.realpath(path) + "/").startswith(top + "/") for top in self.folders):
            warn(f"{path} is a link and is not followed; give it with --from")

    def walk(self, on_error):
        for top in self.folders:
            for folder, below, names in os.walk(top, onerror=on_error):
                below.sort()
                yield folder, below, sorted(names)

    def charters(self):
        """Returns {(vault ID, owner): [charter...]} of all charters that their owner has signed.

        Any key can sign a charter that names a vault. The first charter, whose CID is the ID, decides
        the owner, and the salt against a thief of the words.
        """
        found, seen, named = collections.defaultdict(list), set(), {}
        for path in (path for (_, kind), files in self.ledger.items() if kind == "charter"
                     for name, paths in files.items() if name.isdigit() for path in paths):
            with attempt(path):
                data = read(path)
                if data not in seen and not is_by_members(load(data)):
                    seen.add(data)
                    name, charter = verify(load(data), b"charter", "owner")
                    for key in "number", "identity":  # a malformed one must fail here
                        integer(charter[key])
                    named[name] = charter["owner"], charter["salt"]
                    vault = cid(charter["vault"]) if "vault" in charter else name
                    found[vault, charter["owner"]].append(charter)
        for (vault, owner), charters in found.items():
            for charter in [c for c in charters if vault in named and named[vault] != (owner, c["salt"])]:
                warn("ignoring a charter that its vault's owner has not signed" if named[vault][0] != owner
                     else "ignoring a charter with another salt than its vault's")
                charters[:] = [c for c in charters if c is not charter]
        return {key: charters for key, charters in found.items() if charters}

    def ledger_file(self, vault, kind, name, parse):
        """Returns parse(content) of the first copy of a ledger file that parses, or None."""
        for path in self.ledger[vault[4:].hex(), kind].get(name, []):
            with attempt(path):
                return parse(read(path))
        for path in self.packed[vault[4:].hex(), kind].get(name, []):
            with attempt(f"{kind}/{name} in {path}"):
                return parse(open_pack(path).file(kind, name))
        return None

    def ledger_names(self, vault, kind):
        return sorted({*self.ledger[vault[4:].hex(), kind], *self.packed[vault[4:].hex(), kind]})

    def list_packs(self, vault):
        """Notes which files the vault's packs have. An entry that is in none shows as a gap in its lane."""
        for path in self.packs[vault[4:].hex()]:
            with attempt(path):
                for kind, name in open_pack(path).streams:
                    self.packed[vault[4:].hex(), kind].setdefault(name, []).append(path)

    def in_databases(self, key):
        """Yields the encoded maps in the bytes of members' databases that begin with "v": 1 and a key."""
        pattern, step = re.compile(rb"[\xa2-\xb7]\x61v\x01" + cbor2.dumps(key)), 32 << 20
        for path in self.databases:
            for offset in range(0, 2 << 30, step):
                data = b""
                with attempt(f"{path}, which may hold the newest snapshots", self.gaps.append):
                    data = read(path, offset)
                for match in pattern.finditer(data, 0, step + 16):
                    with contextlib.suppress(Exception):  # a free page holds pieces
                        yield item(data, match.start())
                if len(data) <= step:
                    break

    def survey(self, vault):
        """Finds the vault's shards by their headers, and by their names where those are damaged."""
        def has_keys(folder):  # a node's keys are not opened, but a disk may lie below a folder of that name
            return folder.endswith("/keys") and folder not in self.folders

        def unlisted(error):
            (warn if has_keys(error.filename) else self.gaps.append)(f"{error.filename}: {error.strerror}")

        for folder, _, names in self.walk(unlisted):
            if has_keys(folder):
                continue
            headers, intact = {}, set()
            for path in (f"{folder}/{name}" for name in names):
                with attempt(path, self.gaps.append):
                    start = read(path, 0, HEADER.size)
                    if len(start) == HEADER.size and start[:8] == b"hfshrd1\0" and start[16:52] == vault:
                        headers[path] = read(path, 0, HEADER.size + min(HEADER.unpack(start)[2], 16384) + 32)
            checksums = blake3_each([header[:-32] for header in headers.values()])
            digests = blake3_each([header[HEADER.size:-32] for header in headers.values()])
            for (path, header), checksum, digest in zip(headers.items(), checksums, digests):
                _, version, _, _, index = HEADER.unpack_from(header)
                self.descriptors[DAG_CBOR + digest] = header[HEADER.size:-32]
                if checksum != header[-32:]:
                    warn(f"{path}: the header is damaged")
                    continue
                intact.add(path)
                if version != 1:
                    self.gaps.append(f"{path}: version {version} is unknown to this reader")
                else:
                    self.shards[DAG_CBOR + digest].append((index, path))
            for path in sorted({f"{folder}/{name}" for name in names} - intact):
                if match := re.search(vault[4:].hex() + r"/../([0-9a-f]{64})\.([0-9]+)(\.[^/]*)?$", path):
                    self.shards[DAG_CBOR + bytes.fromhex(match[1])].append((int(match[2]), path))

    def layout(self, name):
        """Returns a segment's files [(index, path)...], its descriptor, and the offset of the payload in each file."""
        if name not in self.descriptors:
            self.descriptors[name] = mend_descriptor(name, self.shards.get(name, []))
        descriptor, start = decode(self.descriptors[name]), HEADER.size + len(self.descriptors[name]) + 32
        if not (1 <= descriptor["k"] <= 127 and 1 <= descriptor["size"] <= 1 << 30):
            raise Failure("the descriptor is invalid")
        return sorted(f for f in self.shards.get(name, []) if f[0] < len(descriptor["shards"])), descriptor, start

    def is_log(self, name):
        """Says whether a segment is a closed log. All files must agree, or one disk could hide a snapshot."""
        files, _, start = self.layout(name)
        return bool(files) and all(read_or_less(path, start, 8) == RECORD_MAGIC for _, path in files)

    def tail(self, name, count):
        """Returns the last bytes of a segment, unverified, without reading the rest; fewer if shards are lacking."""
        files, descriptor, start = self.layout(name)
        size, length, data = descriptor["size"], -(-descriptor["size"] // descriptor["k"]), b""
        while (at := max(0, size - count) + len(data)) < size:
            row, offset = divmod(at, length)
            if not (groups := mend_group(files, descriptor, start, offset - offset % GROUP)):
                break
            data += groups[row][offset % GROUP:][:size - at]
        return data

    def segment(self, name):
        """Returns a sealed segment from k shards that match their CIDs, data rows first, or else from good groups."""
        files, descriptor, start = self.layout(name)
        k, size, digests = descriptor["k"], descriptor["size"], [cid(link)[4:] for link in descriptor["shards"]]
        rows, length = {}, -(-size // k)
        for index, path in files:
            if index not in rows and len(rows) < k:
                with attempt(path):
                    payload = read(path, start, length)
                    if blake3(payload) != digests[index]:
                        raise Failure("the shard is damaged")
                    rows[index] = payload
        for index, path in files:
            if index not in rows and len(rows) < k and (match := SHARD_PATH.match(path)):
                parity = read_or_less("{}/spare/parity/{}-{}".format(*match.groups()), 0, 256 << 20)
                payload = mend(lambda offset, count: read_or_less(path, offset, count), parity)[start:start + length]
                if payload and blake3(payload) == digests[index]:
                    warn(f"{path} was repaired from its parity")
                    rows[index] = payload
        if len(rows) == k:
            return memoryview(b"".join(rows.get(i) or rebuild_row(i, rows) for i in range(k)))[:size]
        for always_verify in False, True:  # k shards always agree, and so do more with the same bit flipped
            groups = (mend_group(files, descriptor, start, at, always_verify) for at in range(0, length, GROUP))
            mended = [b"".join(row) for row in zip(*itertools.takewhile(bool, groups))]
            if not mended or len(mended[0]) < length:
                break
            if blake3_each(mended) == digests[:k]:
                return memoryview(b"".join(mended))[:size]
        raise Failure(f"too few intact shards ({len(rows)}) and groups; add disks of other operators")
