"""The table of a vault's buckets, and a bucket as a tree of files. Quoted headings are those of ../buckets.md."""

import functools
import hashlib
import io
import struct

import cbor2

from basics import Failure, attempt, blake3_each, cid, decode, integer, unseal, verify, warn
from journal import Journal
from vault import DATA, TREE, directory, verified_chunks

CHUNK = struct.Struct("<32sIQI13x")  # ID, size, log, record; the section's directory repeats the rest
PLACE = struct.Struct(">QI")  # log and record, so that they sort
SETTINGS, PART, OBJECT = b"\1", b"\2", b"\3"  # kinds of rows
MAX_FOLDERS = 512


class Fields(io.BytesIO):
    """Reads the encodings of "Rows" and "The table"."""

    def more(self):
        return self.tell() < len(self.getbuffer())

    def take(self, count):
        if len(data := self.read(count)) != count:
            raise Failure("a row is cut short")
        return data

    def number(self):
        value = 0
        for shift in range(0, 70, 7):
            value |= ((byte := self.take(1)[0]) & 127) << shift
            if byte < 128:
                return value
        raise Failure("a number is invalid")

    def text(self):
        return self.take(self.number())

    def chunks(self):
        return self.take(CHUNK.size * self.number())

    def change(self):
        key = self.text()
        return (key, self.text(), self.chunks()) if self.take(1) == b"\1" else (key, None, None)


def find_commits(vault):
    """Returns the manifests that have an epoch, with facts of their commits added, the newest last ("One writer")."""
    empty_tree, = blake3_each([cbor2.dumps({"v": 1, "nodes": []})], vault.dedup_keys[TREE])
    commits, since = [], {}
    followed = {(s["lane"], s.get("parent")) for s in vault.commits.values() if "no entry" not in s["notes"]}
    for name, snapshot in sorted(vault.commits.items(), key=lambda item: item[1]["time"]):
        with attempt(f"bucket commit {name[:12]}"):
            lane, manifest = snapshot["lane"], decode(snapshot["manifest"])
            if snapshot["root"] != empty_tree:  # any key can sign, but only devices know this ID
                raise Failure("no device of the vault has made it")
            if integer(manifest["generation"]) != 1:
                _, order = verify(manifest["order"], b"takeover", vault.owner, vault.id)
                if (order["device"], order["generation"]) != (lane, manifest["generation"]):
                    raise Failure("the owner's order is for another")
            made = 1000 * snapshot["time"][0] + snapshot["time"][1] // 10**6
            since.setdefault(lane, made)
            if manifest.get("epoch") and not ("no entry" in snapshot["notes"] and (lane, snapshot.get("parent")) in followed):
                rank = manifest["generation"], -since[lane], integer(manifest["epoch"]), integer(manifest["end"]["log"]), made
                commits.append(manifest | {"lane": lane, "made": made, "rank": rank, "forgotten": "forgotten" in snapshot["notes"]})
    kept = {commit["lane"] for commit in commits if not commit["forgotten"]}
    return sorted((commit for commit in commits if commit["lane"] in kept or not kept), key=lambda commit: commit["rank"])


def file_name(part, mark, taken=False):
    """Returns the name of a part of a key ("Keys as file names")."""
    if not (taken or part in (b"", b".", b"..") or len(part) > 255 or b"\0" in part or b"/" in part or part.endswith((b"%file", b"%folder"))):
        return part
    text = part.replace(b"%", b"%25").replace(b"\0", b"%00").replace(b"/", b"%2F")
    if len(text + mark) > 255:
        text = text[:200].decode(errors="ignore").encode() + b"%~" + hashlib.sha256(part).hexdigest()[:32].encode()
    return text + mark


class Table:
    """The table at a time in milliseconds, or the newest one. It offers an Extraction what a Vault does."""

    def __init__(self, vault, until, report):
        self.vault, self.db, self.pieces = vault, vault.db, vault.pieces
        self.db.execute("create table rows (key primary key, value, chunks) without rowid")
        commits = find_commits(vault)
        if not commits:
            raise Failure("found no commit of any bucket")
        earlier = [c for c in commits if until is None or max(c["made"], c.get("time", 0)) <= until]
        if not earlier:
            raise Failure("the first commit on these disks is later than that time")
        base, later = earlier[-1], [c for c in commits if c["rank"] > earlier[-1]["rank"]]
        self.journal, self.time = Journal(vault, base), base.get("time", 0)
        self.section = functools.lru_cache(1)(lambda place: self.journal.section(*PLACE.unpack(place)))
        self.journal.closed.update((log["number"], cid(log["segment"])) for log in base.get("logs", []))
        for log in (log for commit in later for log in commit.get("logs", [])):
            self.journal.later[log["number"]].add(cid(log["segment"]))
        self.read_runs(base)
        end = self.replay(base, until)
        for key, value, _ in self.scan(b"\0l"):
            self.journal.closed.setdefault(int.from_bytes(key[2:], "big"), value[6:])
        self.journal.rows.cache_clear()
        if end and self.may_lack_writes(end, [base] + later, commits):
            report("the last writes may be missing; add disks of other operators")

    def apply(self, key, value, chunks):
        if value is None:
            self.db.execute("delete from rows where key = ?", [key])
        else:
            self.db.execute("insert or replace into rows values (?, ?, ?)", [key, value, chunks])

    def read_runs(self, commit):
        for run in commit.get("runs", []):
            for chunk, _, *place in CHUNK.iter_unpack(Fields(run["chunks"]).chunks()):
                if not (found := dict(self.chunks(PLACE.pack(*place), DATA, chunk.__eq__))):
                    raise Failure("the list of the objects cannot be read; add disks of other operators, or give an earlier time")
                changes = Fields(found[chunk])
                while changes.more():
                    self.apply(*changes.change())

    def replay(self, commit, until):
        """Applies the records that follow the runs. Returns where they end, or None at a transaction after until."""
        at, reached = commit["end"], commit["replay"]["prev"] == commit["end"]["prev"]
        for record in self.journal.follow(commit["end"] if reached else commit["replay"]):
            section = unseal(record.sealed, self.vault.identities)
            ids = [row[0] for row in directory(section) if row[4] == TREE]
            parts = list(verified_chunks("a record", lambda: section, TREE, self.vault.dedup_keys[TREE], lambda _: True)) if ids else []
            if [chunk for chunk, _ in parts] != ids:
                raise Failure(f"a record in log {record.after['log']} is damaged")
            changes = Fields(b"".join(plain for _, plain in parts))
            while changes.more():
                _, time = struct.unpack("<QQ", changes.take(16))
                if reached and until is not None and time > until:
                    return None
                self.time = max(self.time, time)
                for _ in range(changes.number()):
                    self.apply(*changes.change())
            at, reached = record.after if reached else at, reached or record.after["prev"] == commit["end"]["prev"]
        if not reached:
            raise Failure("the logs of the commit cannot be read to its end; add disks of other operators, or give an earlier time")
        return at

    def may_lack_writes(self, end, following, commits):
        """Judges where the chain ends (format.md, section 11). Following is the commit that was read and the later ones."""
        journal = self.journal
        if successor := next((c for c in following if (c["lane"], c["epoch"]) != (journal.lane, journal.epoch)), None):
            return successor["end"]["prev"] != end["prev"]
        last, epochs = following[-1], {c["lane"]: c["epoch"] for c in commits}
        if last["end"]["prev"] != end["prev"] and end["log"] < last["end"]["log"]:
            return True
        if any(f.log >= end["log"] and f.epoch > epochs.get(f.lane, 0) for f in journal.files):
            return True
        acknowledged, rest = journal.may_go_on(end, last.get("seatings", []))
        if rest and not acknowledged:
            warn("a last write is on too few disks and is left out; it was never acknowledged, unless a disk is an older copy")
        return acknowledged

    def scan(self, prefix):
        """Yields the rows whose keys have a prefix, in order."""
        for row in self.db.execute("select * from rows where key >= ? order by key", [prefix]):
            if not row[0].startswith(prefix):
                return
            yield row

    def names(self):
        return [key[1:-2] for key, _, _ in self.scan(b"b") if key.partition(b"\0")[2] == SETTINGS]

    def objects(self, bucket):
        """Yields (key, milliseconds, size, encoded chunks) of a bucket's current objects ("Rows")."""
        prefix = b"b" + bucket + b"\0"
        for key, value, chunks in self.scan(prefix + OBJECT):
            fields = Fields(value)
            if fields.take(1) != b"\1" or fields.number() > 3:
                raise Failure("a row's version is unknown to this reader")
            _, modified, _, size = (fields.number() for _ in range(4))
            for skip in fields.text, fields.number, fields.number, fields.text, fields.number:  # the rest of the digest
                skip()
            upload, extents = fields.text(), Fields(fields.text())
            while upload and extents.more():
                number, _ = extents.number(), extents.number()
                chunks += b"".join(row[2] for row in self.scan(prefix + PART + upload + number.to_bytes(2, "big")))
            yield key[len(prefix) + 1:], modified, size, chunks

    def walk(self, bucket, _only, _report):
        """Yields (path, node) as for a snapshot. A folder's time is right once its content was yielded."""
        folders = []  # (name, node), down to the last key
        for key, modified, size, chunks in self.objects(bucket):
            *parts, last = key.split(b"/", MAX_FOLDERS)
            path, mtime = tuple(file_name(part, b"%folder") for part in parts), (modified // 1000, modified % 1000 * 10**6)
            for depth, name in enumerate(path):
                if depth >= len(folders) or folders[depth][0] != name:
                    folders[depth:] = [(name, {"type": "dir", "mode": 0o700, "mtime": mtime})]
                    yield path[:depth + 1], folders[depth][1]
                folders[depth][1]["mtime"] = max(folders[depth][1]["mtime"], mtime)
            del folders[len(path):]
            if last or size:
                rows = list(CHUNK.iter_unpack(chunks))
                self.vault.add_places((chunk, PLACE.pack(*place)) for chunk, _, *place in rows)
                taken = len(parts) < MAX_FOLDERS and any(self.scan(b"b" + bucket + b"\0" + OBJECT + key + b"/"))
                content = {"content": b"".join(struct.pack("<32sI", *row[:2]) for row in rows)} if size else {}
                yield path + (file_name(last, b"%file", taken),), {"type": "file", "mode": 0o600, "mtime": mtime, "size": size} | content

    def chunks(self, place, kind, wanted):
        return verified_chunks(f"log {PLACE.unpack(place)[0]}", lambda: self.section(place), kind, self.vault.dedup_keys[kind], wanted)

    def read_directories(self):
        return False  # rows name every place
