"""The snapshots, chunks and trees of one vault (sections 4 to 6)."""

import collections
import contextlib
import hashlib
import sqlite3
import struct

import zstandard

from basics import (BATCH, DAG_CBOR, Failure, age_identity, attempt, blake3, blake3_each, cid, decode, integer,
                    is_by_members, load, printable, unseal, verify, warn)
from keys import derive

DATA, TREE = 0, 1  # kinds of chunks
MAX_CHUNK, MAX_SEALED = 4 << 20, 16 << 20
UNNAMED_IDENTITIES = 8  # tried above the highest that a charter on the disks names
MAX_IDENTITY = 2048  # each of 1,024 charters may add 2


def split(segment):
    """Returns the sealed section, index part and snapshot; a data segment has only the first."""
    if segment[-32:-24] != b"hfmeta1\0":
        return segment, None, None
    a, b, c = struct.unpack("<QQQ", segment[-24:])
    return segment[:a], segment[a:a + b], segment[a + b:a + b + c]


def directory(section):
    """Returns the rows (chunk ID, offset, stored length, length, kind, coding) of a section."""
    magic, version, count, offset = struct.unpack("<8sIIQ8x", section[-32:])
    if (magic, version, offset + 48 * count) != (b"hfsect1\0", 1, len(section) - 32):
        raise Failure("the section's footer is unknown to this reader")
    return struct.iter_unpack("<32sIIIBB2x", section[offset:-32])


def expand(stored, length, coding):
    if coding == 0:
        return stored
    if coding != 1 or length > MAX_CHUNK or zstandard.frame_content_size(stored) != length:
        raise Failure("a chunk has an invalid coding or length")
    return zstandard.ZstdDecompressor().decompress(stored)


def verified_chunks(what, open_section, kind, key, wanted):
    """Yields (ID, plaintext) of a section's chunks with wanted(ID), if the two match."""
    def verified(batch):
        digests = blake3_each([plain for _, plain in batch], key)
        return [pair for pair, digest in zip(batch, digests) if pair[0] == digest]

    batch, size = [], 0
    with attempt(what):
        section = open_section()
        for chunk, offset, stored, length, row_kind, coding in directory(section):
            if row_kind == kind and wanted(chunk):
                batch.append((chunk, expand(section[offset:offset + stored], length, coding)))
                size += len(batch[-1][1])
            if len(batch) == BATCH or size > 2 * MAX_CHUNK:
                yield from verified(batch)
                batch, size = [], 0
    yield from verified(batch)


class Vault:
    """A vault on some disks. Its tables are in a temporary file without a name, to bound memory."""

    def __init__(self, disks, vault_id, root, charters):
        self.held = set()  # the names of the entries that have got a hold
        self.disks, self.id, self.owner = disks, vault_id, charters[0]["owner"]
        salt, named = charters[0]["salt"], {charter["identity"] for charter in charters}
        numbers = sorted(named, reverse=True) + [max(named) + 1 + i for i in range(UNNAMED_IDENTITIES)]
        numbers += [i for i in range(1, min(max(named), MAX_IDENTITY)) if i not in named]  # of damaged charters
        self.identities = [age_identity(derive(root, salt, f"identity {i}")) for i in numbers]
        self.dedup_keys = {DATA: derive(root, salt, "dedup data"), TREE: derive(root, salt, "dedup tree")}
        self.db = sqlite3.connect("")
        self.db.executescript("""
            create table places (chunk, segment, primary key (chunk, segment)) without rowid;
            create table trees (chunk primary key, content);""")
        self.snapshots = {}  # ID: snapshot, with "notes" added
        self.commits = {}  # the same for bucket commits
        self.loose_logs = set()  # segments that are closed logs, and that no entry names
        self.metadata, self.data = set(), set()  # segments, as entries describe them
        self.sealed = set()  # digests of the sealed snapshots in entries
        self.lanes = collections.defaultdict(dict)  # device: {height: entry}
        self.introducer = {}  # segment: the metadata segment of its entry
        self.indexed = set()  # segments whose chunks are in places, or that cannot be read
        self.trees_read = set()  # segments whose tree objects are in trees
        disks.survey(vault_id)
        disks.list_packs(vault_id)
        forgotten = self.forgotten()
        bodiless = self.read_entries(forgotten)
        self.read_segments_without_entry()
        self.account_for(bodiless)
        self.find_absent_entries(forgotten)

    def add_snapshot(self, name, sealed, notes):
        signed = load(unseal(sealed, self.identities))
        _, snapshot = verify(signed, b"snapshot", "lane", self.id)
        notes += ["checkpoint"] if snapshot.get("partial") else []
        notes += ["objects from put"] if "object" in snapshot else []
        notes += ["emptied"] if snapshot.get("emptied") else []
        # Any key can sign a snapshot. A malformed one must fail here, not where all are listed.
        if "carried" in snapshot:
            notes += [printable(f"{snapshot['carried']['why']} of {snapshot['carried']['from'][:12]}")]
        seconds, nanoseconds = map(integer, snapshot["time"])
        listed = {"time": (seconds, nanoseconds), "host": printable(snapshot["host"]), "paths": [*map(printable, snapshot["paths"])]}
        (self.commits if "manifest" in snapshot else self.snapshots)[name[4:].hex()] = snapshot | listed | {"notes": notes}

    def parse_entry(self, file, data):
        link = decode(data)
        name = DAG_CBOR + blake3(link["entry"]["o"])
        if name[4:].hex() != file:  # or one disk could hide the entry that the others have
            raise Failure("it holds another entry")
        if is_by_members(link["entry"]):
            return name, None
        _, entry = verify(link["entry"], b"entry", "lane", self.id)
        if blake3_each([link["body"]]) != [cid(entry["body"])[4:]]:
            raise Failure("the entry's body is damaged")
        self.add_height(entry)
        return name, decode(link["body"]) if entry["kind"] == "snapshot" else None

    def add_height(self, entry):
        if entry["kind"] == "hold":
            self.held.update(cid(target)[4:].hex() for target in entry["hold"]["targets"])
        if entry["kind"] in ("snapshot", "hold"):  # a hold takes a height, but has nothing to extract
            prev = cid(entry["prev"]) if "prev" in entry else None
            self.lanes[entry["lane"]][integer(entry["height"])] = {"prev": prev, "clock": integer(entry["clock"])}

    def forgotten(self):
        """Returns the entries that a release names and no undo brings back."""
        def targets(data):
            return [cid(target) for target in decode(decode(data)["request"]["o"]).get("targets", [])]

        entries, names = set(), set(self.disks.ledger_names(self.id, "release"))
        for name in names:
            if "." not in name and name + ".undo" not in names:
                request = self.disks.ledger_file(self.id, "release", name,
                                                 lambda data: cid(decode(data)["release"]["request"])[4:].hex())
                entries.update(self.disks.ledger_file(self.id, "request", request, targets) or [])
        return entries

    def add_entry(self, name, body, forgotten):
        self.add_snapshot(name, body["sealed"], ["forgotten"] if name in forgotten else [])
        self.sealed.add(hashlib.sha256(body["sealed"]).digest())
        encoded = [segment["d"] for segment in body["segments"]]
        *data, metadata = names = [DAG_CBOR + digest for digest in blake3_each(encoded)]
        self.disks.descriptors.update(zip(names, encoded))
        self.introducer.update(dict.fromkeys(names, metadata))
        self.data.update(data)
        self.metadata.add(metadata)

    def recent_entries(self, known):
        """Returns {CID: entry} of the snapshots that databases and certificate files have, besides those known."""
        links = set(self.disks.in_databases("cert"))
        links.update(self.disks.ledger_file(self.id, "entry", file, bytes) for file in self.disks.ledger_names(self.id, "entry")
                     if file.endswith(".cert") and file[:-5] not in known)
        signed, entries = set(), {}
        for link in links:
            with contextlib.suppress(Exception):  # not a link, or damaged
                entry = decode(link)["entry"]
                signed.add((entry["o"] + b"", entry["s"] + b""))
        for (data, signature), digest in zip(signed, blake3_each([data for data, _ in signed])):
            with contextlib.suppress(Exception):  # of another vault, or damaged
                if digest.hex() not in known:
                    name, entry = verify({"o": data, "s": signature}, b"entry", "lane", self.id)
                    self.add_height(entry)
                    if entry["kind"] == "snapshot":
                        entries[name] = {"lane": entry["lane"], "body": cid(entry["body"])[4:]}
        return entries

    def read_entries(self, forgotten):
        """Returns {CID: entry} of the snapshots whose bodies are nowhere."""
        known = set()
        files = {file for file in self.disks.ledger_names(self.id, "entry") if "." not in file}
        for file in sorted(files):
            with attempt(f"entry {file}", self.disks.gaps.append):
                if entry := self.disks.ledger_file(self.id, "entry", file, lambda data: self.parse_entry(file, data)):
                    known.add(file)
                    if entry[1]:
                        self.add_entry(*entry, forgotten)
        recent = self.recent_entries(known)
        for body in self.disks.in_databases("refs") if recent else []:
            digest = blake3(body)
            for name in [name for name, entry in recent.items() if entry["body"] == digest]:
                del recent[name]
                known.add(name[4:].hex())
                with attempt(f"entry {name[4:].hex()}", self.disks.gaps.append):
                    self.add_entry(name, decode(body), forgotten)
        self.disks.gaps += [f"entry {file}: no copy is intact" for file in sorted(files - known)]
        return {name: entry for name, entry in recent.items() if name not in forgotten}

    def without_entry(self):
        return [s for s in (self.snapshots | self.commits).values() if "no entry" in s["notes"]]

    def account_for(self, bodiless):
        """Reports entries without a body: as gaps if their devices have too few snapshots that could be theirs."""
        lanes = [entry["lane"] for entry in bodiless.values()]
        found = [snapshot["lane"] for snapshot in self.without_entry()]
        for name, entry in bodiless.items():
            if lanes.count(entry["lane"]) > found.count(entry["lane"]):
                self.disks.gaps.append(f"snapshot {name[4:10].hex()} was made, but may be missing here; add disks of other operators")
            else:
                warn(f"the entry of snapshot {name[4:10].hex()} is incomplete; it may be one of those marked: no entry")

    def find_absent_entries(self, forgotten):
        """Reports gaps in a device's heights, unless it has enough snapshots without an entry from before."""
        for lane, entries in self.lanes.items():
            heights, absent = sorted(entries), 0
            times = [s["time"][0] for s in self.without_entry() if s["lane"] == lane and "carried" not in s]
            for below, height in zip([0] + heights, heights):
                if height - below > 1 + (entries[height]["prev"] in forgotten):
                    absent += height - below - 1
                    if absent > sum(1000 * time <= entries[height]["clock"] for time in times):
                        self.disks.gaps.append(f"a device's snapshot number {height - 1} or an earlier one is missing; add disks of other operators")

    def is_hidden(self, name):
        """Says whether a segment ends in a snapshot that no entry has: anyone can sign an entry that names it."""
        trailer = self.disks.tail(name, 32)
        if len(trailer) < 32 or trailer[:8] != b"hfmeta1\0":
            return False
        length = min(int.from_bytes(trailer[-8:], "little"), MAX_SEALED)
        return hashlib.sha256(self.disks.tail(name, length + 32)[:-32]).digest() not in self.sealed

    def read_segments_without_entry(self):
        """Finds the snapshots whose entries are lost."""
        named = self.data | self.metadata
        for name in sorted(self.disks.shards):
            with attempt(f"segment {name[4:].hex()}, which may hold a snapshot", self.disks.gaps.append):
                if name in named and not self.is_hidden(name):
                    continue
                if self.disks.is_log(name):
                    self.loose_logs.add(name)
                    continue
                _, _, sealed = split(self.disks.segment(name))
                if sealed:
                    self.metadata.add(name)
                    if hashlib.sha256(sealed).digest() not in self.sealed:
                        self.add_snapshot(name, sealed, ["no entry"])

    def read_index_parts(self):
        for name in sorted(self.metadata & self.disks.shards.keys()):
            with attempt(f"index part in segment {name[4:].hex()}"):
                part = unseal(split(self.disks.segment(name))[1], self.identities)
                magic, version, segment_count, chunk_count = struct.unpack_from("<8sIII", part)
                if (magic, version) != (b"hfindx1\0", 1):
                    raise Failure("its header is unknown to this reader")
                start = 32 + 48 * segment_count
                segments = [s if any(s) else name for s, in struct.iter_unpack("36s12x", part[32:start])]
                rows = struct.iter_unpack("<32sI16x", part[start:start + 52 * chunk_count])
                self.add_places((chunk, segments[number]) for chunk, number in rows)
                # Of another entry's segment, the part lists only the chunks that it has borrowed.
                self.indexed.update(s for s in segments + [name] if self.introducer.get(s) == self.introducer.get(name))

    def read_directories(self):
        """Indexes the segments that no index part lists. Returns whether there were any."""
        names = sorted(self.disks.shards.keys() - self.indexed)
        self.indexed.update(names)
        for name in names:
            with attempt(f"segment {name[4:].hex()}"):
                if not self.disks.is_log(name):
                    self.add_places((row[0], name) for row in directory(self.section(name)))
        return bool(names)

    def add_places(self, rows):
        self.db.executemany("insert or ignore into places values (?, ?)", rows)

    def section(self, name):
        return unseal(split(self.disks.segment(name))[0], self.identities)

    def chunks(self, segment, kind, wanted):
        return verified_chunks(f"segment {segment[4:].hex()}", lambda: self.section(segment), kind, self.dedup_keys[kind], wanted)

    def tree(self, chunk):
        """Returns a tree object. All those of a segment are kept, so that it is read only once."""
        if not isinstance(chunk, bytes):  # an error of SQLite ends the run
            raise Failure("the ID of its tree is invalid")
        while not (row := self.db.execute("select content from trees where chunk = ?", [chunk]).fetchone()):
            places = self.db.execute("select segment from places where chunk = ?", [chunk])
            if unread := {segment for segment, in places} - self.trees_read:
                segment = min(unread)
                self.trees_read.add(segment)
                self.db.executemany("insert or ignore into trees values (?, ?)",
                                    self.chunks(segment, TREE, lambda _: True))
            elif not self.read_directories():
                raise Failure("its list of contents is in no readable segment")
        return decode(row[0])

    def walk(self, tree, only, report, path=()):
        """Yields (path, node), each directory before its content, on the way to and below only."""
        with attempt(b"/" + b"/".join(path), report):
            listing = self.tree(tree)
            for part in listing.get("parts", []):
                yield from self.walk(part, only, report, path)
            for node in listing.get("nodes", []):
                name = node["name"]
                if name in (b"", b".", b"..") or b"/" in name or b"\0" in name:
                    report(f"{b'/'.join(path)!r} has the invalid name {name!r}")
                elif len(path) >= len(only) or name == only[len(path)]:
                    yield path + (name,), node
                    if node["type"] == "dir":
                        yield from self.walk(node["tree"], only, report, path + (name,))

    def pieces(self, node):
        """Yields (chunk ID, start in the chunk, length, offset in the file) for a file's data."""
        lists = (self.tree(chunk)["chunks"] for chunk, in struct.iter_unpack("32s8x", node.get("list", b"")))
        rows = lists if "list" in node else [node.get("content", b"")]
        whole = [0, node.get("size", 0)] if "list" in node or "content" in node else []
        numbers = iter(node.get("extents", whole))
        extents, room = zip(numbers, numbers), 0
        for chunk, length in (row for part in rows for row in struct.iter_unpack("<32sI", part)):
            start = 0
            while start < length:
                if room == 0:
                    offset, room = next(extents, (0, 0))
                if room <= 0 or offset + room > node["size"]:
                    raise Failure("its chunks do not fit its size")
                count = min(room, length - start)
                yield chunk, start, count, offset
                start, offset, room = start + count, offset + count, room - count
        if room or next(extents, None):
            raise Failure("its chunks do not fill its size")
