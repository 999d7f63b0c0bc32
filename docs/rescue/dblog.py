"""A database's log, cut at a second. Quoted headings are those of ../spec/databases.md."""

import calendar
import collections
import functools
import hashlib
import itertools
import os
import re
import time

from basics import Failure, decode, integer, warn
from buckets import Table, find_commits
from extract import flush
from rows import OBJECT, content_of, version_in
from states import spelled
from vault import DATA

KEY = re.compile(r"(\d{8}T\d{6})Z-(\d{1,4})-([0-9a-f]{8})-[0-9A-Z]{12}", re.ASCII)
FILE = re.compile(r"[0-9A-F]{24}|\w[\w.-]{0,199}\.\d{6,10}", re.ASCII)
MAX_RECORD, MAX_LEAD, TIMELY, HORIZON = (5 << 20) + 4, 5, 70, 3600

Arrival = collections.namedtuple("Arrival", "key first last host at content")  # last is first - 1 without marks


class Interval(Table):
    """What was put into a bucket from one commit to the next, in order. A few writes also stand in the interval before."""

    def __init__(self, vault, bucket, commit, later):
        self.vault, self.db, self.prefix, self.arrivals = vault, vault.db, b"b" + bucket + b"\0" + OBJECT, []
        self.db.execute("create table if not exists rows (key primary key, value, chunks) without rowid")
        self.db.execute("delete from rows")
        self.section = functools.lru_cache(2)(self.read_section)
        self.is_state = True
        self.end = self.load(commit, later, max(later[0]["made"], later[0]["time"]) if later else None)

    def replay(self, commit, until, alone):
        self.is_state = False
        return super().replay(commit, until, alone)

    def apply(self, key, value, chunks):
        if not key.startswith(b"b"):  # these rows say where the logs are
            super().apply(key, value, chunks)
        if self.is_state or value is None or not key.startswith(self.prefix):
            return
        version = version_in(key, value)
        match = KEY.fullmatch(version.key.decode(errors="replace"))
        if match and not version.marker and version.size <= MAX_RECORD:
            try:
                first = calendar.timegm(time.strptime(match[1], "%Y%m%dT%H%M%S"))
            except ValueError:
                return
            self.arrivals.append(Arrival(match[0], first, first + int(match[2]) - 1, match[3], self.time // 1000, content_of(chunks)))

    def body(self, arrival):
        found = {}
        for place, rows in itertools.groupby(arrival.content, lambda row: row[2]):
            found.update(self.chunks(place, DATA, {row[0] for row in rows}.__contains__))
        if any(chunk not in found for chunk, _, _ in arrival.content):
            raise Failure(f"the record {arrival.key} cannot be read; add disks of other operators")
        return b"".join(found[chunk] for chunk, _, _ in arrival.content)


def order(position):
    if not FILE.fullmatch(position["file"]) or not 0 <= integer(position["offset"]) < 1 << 40:
        raise Failure("a position is invalid")
    return len(position["file"]), position["file"], position["offset"]


def parse(body):
    """Returns a record's head, and (position, bytes) for its pieces ("Records")."""
    end = 4 + int.from_bytes(body[:4], "big")
    head, pieces = decode(body[4:end]), []
    for piece in head.get("pieces", []):
        pieces.append((piece["at"], body[end:end + integer(piece["length"])]))
        end += piece["length"]
    if end != len(body):
        raise Failure("a record's pieces do not fill it")
    return head, pieces


class Log:
    """The records of one database."""

    def __init__(self, vault, name, host, report):
        self.commits = find_commits(vault)[0]
        self.host = host and hashlib.sha256(host.encode()).hexdigest()[:8]
        bucket = b"holdfast-log-" + os.fsencode(name)

        @functools.lru_cache(2)
        def interval(i):
            found = Interval(vault, bucket, self.commits[i], self.commits[i + 1:])
            if found.end and found.may_lack_writes(found.end, self.commits[i:], self.commits):
                report("writes may be missing; add disks of other operators")
            return found
        self.interval = interval

    def marked(self, numbers, step=1):
        """Yields (interval's number, arrival) for the records whose marks count."""
        for i in numbers:
            for arrival in self.interval(i).arrivals[::step]:
                if arrival.first <= arrival.last <= arrival.at + MAX_LEAD and self.host in (None, arrival.host):
                    yield i, arrival

    def choose(self, second):
        """Returns an interval's number, a record in it, and the second that this gives ("Choosing a second")."""
        count, found = len(self.commits), []
        start = count - 1
        if second is not None:
            start = max([0] + [i for i, c in enumerate(self.commits) if max(c["made"], c["time"]) // 1000 < second - MAX_LEAD])
            for i, arrival in self.marked(range(start, count)):
                if arrival.first > second + HORIZON or found and arrival.at > second + TIMELY:
                    break
                if arrival.first <= second <= arrival.last:
                    found.append((i, arrival, second))
        if not found:
            for i, arrival in self.marked(range(min(start + 1, count - 1), -1, -1), -1):
                if found and arrival.at < found[0][1].at - TIMELY:
                    break
                if second is None or arrival.last < second and arrival.at <= second + TIMELY:
                    found.append((i, arrival, arrival.last))
        if not found:
            raise Failure("the log has no second up to that time; the command buckets lists the logs")
        if len({arrival.host for _, arrival, _ in found}) > 1:
            raise Failure("more than one machine has sent this log at that time; give --host")
        return found[0]

    def chain(self, number, arrival):
        """Yields a record and its predecessors, as parse returns them."""
        head, pieces = parse(self.interval(number).body(arrival))
        yield head, pieces
        for i in range(number, -1, -1):
            for earlier in reversed(self.interval(i).arrivals):
                if "prev" not in head:
                    return
                if earlier.key == head["prev"]["key"] and hashlib.sha256(body := self.interval(i).body(earlier)).digest() == head["prev"]["hash"]:
                    head, pieces = parse(body)
                    yield head, pieces


def cut(chain, mark, target):
    """Writes the files up to the first record's mark of some number. Returns that record's head."""
    last = None
    for head, pieces in chain:
        last = last or head
        first, end = order({"file": last["base"]["file"], "offset": 0}), order(last["marks"][mark])
        for at, data in pieces:
            if first <= order(at) < end:
                path = os.path.join(target, at["file"])
                with open(os.open(path, os.O_WRONLY | os.O_CREAT, 0o600), "wb") as file:
                    file.seek(at["offset"])
                    file.write(data[:end[2] - at["offset"]] if at["file"] == end[1] else data)
                    if "segment" in last["server"]:
                        file.truncate(min(integer(last["server"]["segment"]), 1 << 30))
        if order(head["start"]) <= first:
            return last
    raise Failure("the log is broken between its base and that second; the files in the target are of no use")


def extract_log(vault, arguments, report):
    log = Log(vault, arguments.database, arguments.host, report)
    wanted = None if arguments.at is None else arguments.at // 1000
    number, arrival, second = log.choose(wanted)
    head = cut(log.chain(number, arrival), second - arrival.first, arguments.target)
    for name in os.listdir(arguments.target) + [""]:
        flush(os.path.join(arguments.target, name))
    if wanted not in (None, second):
        report("that second has no mark, so an earlier one was taken")
    if arrival.at > second + TIMELY:
        warn(f"its record has arrived only at {spelled(arrival.at)}: after an outage, or from an intruder")
    return second, head
