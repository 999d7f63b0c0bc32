"""The records in the logs of buckets (../spec/buckets.md, "The journal"), from shards and from the files of open logs."""

import collections
import contextlib
import functools
import os
import re
import struct

import nacl.exceptions
import nacl.signing

from basics import DAG_CBOR, Failure, attempt, blake3_each, unseal
from disks import RECORD_MAGIC, read_or_less, rebuild_row

HEADER = struct.Struct("<8sBB2xIQQI32s")  # magic, k, n, sealed, epoch, log, offset, prev
MAX_LOG, SUFFIX = 64 << 20, 72
FIRST_STATEMENT = 1 << 62  # files with such numbers are no logs
NAME = re.compile(r"(\d+)\.(\d+)\.(\d+)(?:\.[0-9a-f]{16})?(?:_(?:closed|covered)_\d+_(\d+)_\d+_([0-9a-f]{64})_\d+|_at_(\d{1,5})(?:_(\d+))?)?", re.ASCII)

LogFile = collections.namedtuple("LogFile", "lane epoch log row size path gap", defaults=[0])  # a marker has no path
Record = collections.namedtuple("Record", "sealed after")  # after is the position behind it


class Journal:
    """The logs before and after one commit. A position is a dict with log, offset and prev."""

    def __init__(self, vault, commit):
        self.vault, self.disks = vault, vault.disks
        self.lane, self.epoch, self.first_open = commit["lane"], commit["epoch"], commit["end"]["log"]
        self.closed = {}  # number: segment, for the logs before first_open
        self.later = collections.defaultdict(set)  # number: segments that may be that log
        self.files = []
        self.rows = functools.lru_cache(2)(self.read_rows)
        for lane, path in self.disks.logs[vault.id[4:].hex()]:
            match = NAME.fullmatch(os.path.basename(path))
            if match and int(match[2]) < FIRST_STATEMENT:
                with attempt(path):
                    epoch, log, row = map(int, match.groups()[:3])
                    gap, most = int(match[6] or 0), int(match[7] or MAX_LOG)
                    size = int(match[4]) if match[5] else min(max(0, os.lstat(path).st_size - gap), most, MAX_LOG)
                    self.files.append(LogFile(lane, epoch, log, row, size, None if match[5] else path, gap))
                    if match[5] and (lane, epoch) == (self.lane, self.epoch):
                        self.later[log].add(DAG_CBOR + bytes.fromhex(match[5]))
        for name in vault.loose_logs:
            with attempt(f"segment {name[4:].hex()}"):
                files, descriptor, start = self.disks.layout(name)
                _, _, _, _, epoch, log, _, _ = HEADER.unpack(read_or_less(files[0][1], start, HEADER.size))
                if epoch == self.epoch:
                    self.later[log].add(name)
                    self.files += [LogFile(self.lane, epoch, log, row, descriptor["size"] // descriptor["k"] - SUFFIX, None) for row, _ in files]

    def read_rows(self, log):
        """Returns what may be rows of a log: [(index, bytes)...]."""
        rows = []
        for name in sorted(self.later[log]) if log >= self.first_open else [self.closed[log]] if log in self.closed else []:
            with attempt(f"log {log} in segment {name[4:].hex()}"):
                files, descriptor, start = self.disks.layout(name)
                length = descriptor["size"] // descriptor["k"]
                try:
                    segment = self.disks.segment(name)
                    rows += [(i, segment[i * length:][:length]) for i in range(descriptor["k"])]
                except Failure:  # other disks may have their rows as files
                    rows += [(i, read_or_less(path, start, min(length, MAX_LOG))) for i, path in files]
        return rows + [(f.row, read_or_less(f.path, f.gap, f.size)) for f in self.files if f.path and f.log == log]

    def record(self, log, offset, prev=None):
        """Returns the record at an offset, or None. With prev, it must follow the header with that hash."""
        rows = self.rows(log)
        for _, row in rows:
            with contextlib.suppress(struct.error, nacl.exceptions.CryptoError, ValueError):
                magic, k, n, sealed, epoch, *at = HEADER.unpack_from(row, offset)
                if magic != RECORD_MAGIC or at != [log, offset, prev or at[2]] or not 0 < k <= n or log >= self.first_open and epoch != self.epoch:
                    continue
                start, length = offset + HEADER.size + 16 * n + 64, -(-sealed // k)
                header = bytes(row[offset:start])
                parts = [(i, bytes(other[start:start + length])) for i, other in rows if i < n]
                signed, whole, *digests = blake3_each([header[:-64], header] + [part for _, part in parts])
                if log >= self.first_open:
                    message = b"holdfast signature v1\0log-record\0" + self.vault.id + DAG_CBOR + signed
                    nacl.signing.VerifyKey(self.lane[2:]).verify(message, header[-64:])
                good = {i: part for (i, part), digest in zip(parts, digests) if digest[:16] == header[HEADER.size + 16 * i:][:16]}
                if len(good) >= k:
                    good = dict(sorted(good.items())[:k])
                    data = b"".join(good.get(i) or rebuild_row(i, good) for i in range(k))
                    return Record(data[:sealed], {"log": log, "offset": start + length, "prev": whole})
        return None

    def follow(self, at):
        """Yields the records from a position on, for as long as the chain goes."""
        while record := self.record(at["log"], at["offset"], at["prev"]) or at["offset"] and self.record(at["log"] + 1, 0, at["prev"]):
            yield record
            at = record.after

    def section(self, log, offset):
        if not (record := self.record(log, offset)):
            raise Failure("too few intact rows; add disks of other operators")
        return unseal(record.sealed, self.vault.identities)

    def may_go_on(self, at, seatings):
        """Says whether an acknowledged record may follow a position, and whether any row goes on behind it."""
        def enough(seating):
            held = collections.Counter(seat["operator"] for row, seat in enumerate(seating["seats"])
                                       if "node" in seat and (row in goes_on or seat["node"] not in present))
            return sum(sorted(held.values(), reverse=True)[max(seating["f"], 1):]) >= seating["k"]

        present = self.disks.log_holders(self.vault.id)
        goes_on = {f.row for f in self.files if (f.lane, f.epoch) == (self.lane, self.epoch) and f.size and (f.log, f.size) > (at["log"], at["offset"])}
        return any(map(enough, seatings)), bool(goes_on)


class ClosedLog(Journal):
    """One log that is a segment. It needs no commit."""

    def __init__(self, vault, number, segment):
        self.vault, self.disks, self.files = vault, vault.disks, []
        self.closed, self.first_open = {number: segment}, number + 1
        self.rows = functools.lru_cache(1)(self.read_rows)
