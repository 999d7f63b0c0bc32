#!/usr/bin/python3 -B
"""List and extract holdfast snapshots and buckets from the disks of nodes, without holdfast.

  rescue.py --from disk1 --from disk2 --phrase-file kit.txt snapshots
  rescue.py --from disks --share anna.key --share ben.txt ls 84d70cfc /srv
  rescue.py --from disks --phrase-file kit.txt extract 84d70cfc restored
  rescue.py --from disks --phrase-file kit.txt extract-bucket photos restored --at 2026-12-10T18:00Z
"""

import argparse
import base64
import datetime
import os
import shutil
import sqlite3
import stat
import sys
import time

try:
    import keys
    from basics import Failure, age_identity, attempt, printable, run, warn
    from buckets import Table, find_commits
    from dblog import extract_log
    from disks import Disks
    from extract import TYPES, Extraction, make_folder
    from roots import list_roots
    from states import list_states
    from vault import Vault
except ModuleNotFoundError as error:
    print(f"rescue: Python lacks the module {error.name}; README.md lists the packages to install", file=sys.stderr)
    sys.exit(2)


def moment(text):
    """Returns the last millisecond of a second. Without a zone it is local time."""
    return 1000 * int(datetime.datetime.fromisoformat(text).timestamp()) + 999


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--from", dest="folders", metavar="DIR", action="append", required=True,
                        help="a node's folder or volume, or a folder with several; repeat for each")
    secret = parser.add_mutually_exclusive_group(required=True)
    secret.add_argument("--phrase-file", metavar="FILE", help="the kit or the 24 words; - for standard input")
    secret.add_argument("--share", metavar="FILE", action="append", help="a guardian's share or key file; repeat")
    parser.add_argument("--vault", metavar="ID", help="the vault, if the key opens several")
    commands = parser.add_subparsers(dest="command", required=True)
    commands.add_parser("snapshots", help="list the snapshots")
    listing = commands.add_parser("ls", help="list the files of a snapshot")
    extract = commands.add_parser("extract", help="write the files of a snapshot into an empty folder")
    for command in listing, extract:
        command.add_argument("snapshot", help="the start of an ID, or all")
        if command is extract:
            command.add_argument("target", help="a new or empty folder")
        command.add_argument("path", nargs="?", default="", help="only this file or folder")
    buckets = commands.add_parser("buckets", help="list the buckets")
    bucket = commands.add_parser("extract-bucket", help="write the objects of a bucket into an empty folder")
    bucket.add_argument("bucket", help="its name")
    bucket.add_argument("target", help="a new or empty folder")
    bucket.add_argument("--versions", choices=("none", "locked", "all"),
                        help="which other versions go into the folder %%versions (default: locked, and with --at none)")
    commands.add_parser("locked", help="list the locked versions, also those that their buckets no longer show").set_defaults(at=None)
    commands.add_parser("states", help="list the held states of the buckets, with their times for --at").set_defaults(at=None)
    roots = commands.add_parser("roots", help="list the pinned and published IPFS roots")
    log = commands.add_parser("extract-log", help="write a database's log up to a second into an empty folder, and name its base")
    log.add_argument("database", help="its name, such as postgresql")
    log.add_argument("target", help="a new or empty folder")
    log.add_argument("--host", help="the machine that has sent the log, if there are several")
    for command in buckets, bucket, roots, log:
        command.add_argument("--at", type=moment, metavar="TIME", help="as it was at this second, such as 2026-12-10T18:00:00Z")
    return parser.parse_args()


def stop(text):
    warn(text)
    sys.exit(2)


def check_tools():
    for program in "age", "b3sum":
        if not shutil.which(program):
            stop(f"{program} is not installed; README.md says where to get it")
    with attempt("age 1.3.0 or later is needed", stop):
        run(["age", "--encrypt", "--identity"], b"", [age_identity(bytes(32))])


def check_folders(folders, target):
    for folder in folders:
        if not os.path.isdir(folder):
            stop(f"{folder} is not a folder")
        if target and os.path.commonpath([folder, os.path.realpath(target)]) == folder:
            stop(f"{target} is inside {folder}, which must stay unchanged; choose another target")
    if target and os.path.lexists(target) and (not os.path.isdir(target) or os.listdir(target)):
        stop(f"{target} exists and is not an empty folder; choose another target")


def vault_text(vault_id):
    return "b" + base64.b32encode(vault_id).decode().lower().rstrip("=")


def open_vault(arguments, disks):
    """Returns the one vault on the disks that the words or shares open."""
    words, shares, fitting, opened = None, {}, set(), []
    if arguments.phrase_file is not None:
        with attempt("--phrase-file", stop):
            words = keys.read_words(arguments.phrase_file)
    for number, path in enumerate(arguments.share or [], 1):
        # A share that is typed in place of a file name must not be repeated in a message.
        with attempt(path if os.path.exists(path) else f"--share number {number}"):
            shares[path] = keys.read_share(path)
    vaults = disks.charters()
    if not vaults:
        stop("found no charter; add the main volume of a member, which has the folder ledger")
    for (vault_id, _), charters in vaults.items():
        if arguments.vault in (None, vault_text(vault_id)):
            root = words or keys.root_from_shares(shares, charters, fitting)
            if root and keys.owns(root, charters[0]):
                opened.append((vault_id, root, charters))
    for path in sorted(shares.keys() - fitting):
        warn(f"{path}: belongs to no guardian in the charters found")
    if not opened:
        problem = "the words open no vault" if words else "too few shares fit a vault"
        stop(f"{problem}; the disks have " + ", ".join(vault_text(name) for name, _ in vaults))
    if len(opened) > 1:
        stop("choose a vault with --vault: " + ", ".join(vault_text(name) for name, _, _ in opened))
    warn(f"reading vault {vault_text(opened[0][0])}")
    return Vault(disks, *opened[0])


def date(pair):
    try:
        return time.strftime("%Y-%m-%d %H:%M:%SZ", time.gmtime(pair[0]))
    except (OverflowError, OSError):
        return f"@{pair[0]}"


def preferred(snapshots, snapshot):
    """Returns the ID of a snapshot that is not forgotten and of which this one was made, or None (section 5)."""
    carried = snapshot.get("carried", {})
    for name in carried.get("first"), carried.get("from"):
        if isinstance(name, str) and name in snapshots and "forgotten" not in snapshots[name]["notes"]:
            return name
    return None


def select(snapshots, wanted):
    if wanted == "all":
        for name, snapshot in snapshots.items():
            if "forgotten" in snapshot["notes"]:
                warn(f"snapshot {name[:12]} was forgotten; it is read only if you name it")
        return [name for name, snapshot in snapshots.items() if "forgotten" not in snapshot["notes"]]
    names = [name for name in snapshots if name.startswith(wanted)]
    if len(names) != 1:
        stop(f"{len(names)} snapshots have an ID that starts with {wanted}; the command snapshots lists them")
    return names


def list_files(vault, snapshot, only, report):
    for path, node in vault.walk(snapshot["root"], only, report):
        target = b" -> " + node["target"] if "target" in node else b""
        print(stat.filemode(TYPES.get(node["type"], 0) | node["mode"]), f"{node.get('size', 0):>13}",
              date(node["mtime"]), printable(b"/" + b"/".join(path) + target))


def read_snapshot(arguments, vault, name, report):
    snapshot = vault.snapshots[name]
    only = tuple(part for part in os.fsencode(arguments.path).split(b"/") if part)
    if only and not any(path == only for path, _ in vault.walk(snapshot["root"], only, report)):
        raise Failure(f"{arguments.path} was not found in it")
    if snapshot.get("partial"):
        warn(f"snapshot {name[:12]} is a checkpoint of an unfinished backup")
    if original := preferred(vault.snapshots, snapshot):
        warn(f"snapshot {name[:12]} may lack files of {original[:12]}, whose deletion has not passed; read that one instead")
    for path in snapshot.get("emptied", []):
        warn(f"snapshot {name[:12]} has no files in {printable(path)}, which was empty at the time; look in an earlier one")
    if unread := snapshot["stats"].get("unread"):
        warn(f"the backup of snapshot {name[:12]} could not read {unread} paths")
    if arguments.command == "ls":
        if arguments.snapshot == "all":
            print(f"snapshot {name[:12]}")
        list_files(vault, snapshot, only, report)
        return
    target = os.path.join(arguments.target, name[:12]) if arguments.snapshot == "all" else arguments.target
    make_folder(os.path.realpath(target))
    count = Extraction(vault, target, report).run(snapshot["root"], only)
    print(f"snapshot {name[:12]}: {count} files and folders written to {printable(target)}")


def list_bucket(table, name):
    objects = size = locked_versions = 0
    for version, state, locked, _ in table.versions(name):
        locked_versions += locked
        if state == "current":
            objects, size = objects + 1, size + version.size
    print(printable(name), f"{objects} objects", f"{size} bytes", *([f"{locked_versions} locked versions"] if locked_versions else []), sep="  ")


def list_locked(table):
    for name in table.names():
        for version, state, locked, _ in table.versions(name):
            if locked:
                print(printable(name), version.name.decode(), state, f"{version.size} bytes", printable(version.key), sep="  ")


def read_buckets(arguments, vault, report):
    if arguments.command == "states":
        list_states(find_commits(vault)[0])
        return
    if arguments.command == "extract-log":
        make_folder(os.path.realpath(arguments.target))
        second, head = extract_log(vault, arguments, report)
        server, base = printable(f"{head['server']['product']} {head['server']['major']}"), printable(head["base"]["snapshot"])
        print(f"the log of {server} up to {date([second])} is in {printable(arguments.target)}; its base is snapshot {base[:12]}")
        return
    table = Table(vault, arguments.at, report)
    warn(f"the last change that was read is of {date([table.time // 1000])}")
    if arguments.command == "roots":
        list_roots(table, report)
        return
    if arguments.command == "buckets":
        for name in table.names():
            list_bucket(table, name)
        return
    if arguments.command == "locked":
        list_locked(table)
        return
    if (name := os.fsencode(arguments.bucket)) not in table.names():
        stop(f"found no bucket {arguments.bucket}; the command buckets lists them, and --at finds one that was deleted")
    make_folder(os.path.realpath(arguments.target))
    table.which = arguments.versions or ("locked" if arguments.at is None else "none")
    count = Extraction(table, arguments.target, report).run(name, ())
    if table.which != "all":
        if older := sum(state != "current" and not (locked and table.which == "locked") for _, state, locked, _ in table.versions(name)):
            warn(f"left out: {older} older versions of bucket objects; --versions all takes them")
    print(f"bucket {printable(name)}: {count} files and folders written to {printable(arguments.target)}")


def read_snapshots(arguments, vault, report):
    # A gap can hide a snapshot, which matters only where all are asked for.
    for gap in vault.disks.gaps:
        (report if getattr(arguments, "snapshot", "all") == "all" else warn)(gap)
    if vault.commits:
        warn("left out: bucket objects, locked versions, IPFS roots; the vault has buckets, and the commands buckets, locked and roots list them")
    if not vault.snapshots and not (vault.commits and arguments.command == "snapshots"):
        report("found no snapshot")
    snapshots = dict(sorted(vault.snapshots.items(), key=lambda item: item[1]["time"]))
    snapshots = {name: snapshot for name, snapshot in snapshots.items() if "retag" not in snapshot}
    if arguments.command == "snapshots":
        for name, snapshot in snapshots.items():
            original = preferred(snapshots, snapshot)
            notes = snapshot["notes"] + ([f"prefer {original[:12]}"] if original else [])
            print(name[:12], date(snapshot["time"]), snapshot["host"],
                  *snapshot["paths"], *(f"({note})" for note in notes), sep="  ")
    else:
        names = select(snapshots, arguments.snapshot)
        if snapshots and not names:
            report("every snapshot was forgotten; name one to read it")
        vault.read_index_parts()
        for name in names:
            with attempt(f"snapshot {name[:12]}", report):
                read_snapshot(arguments, vault, name, report)


def main():
    def report(text):
        nonlocal problems
        problems += 1
        warn(text)

    arguments, problems = parse_arguments(), 0
    os.umask(0o077)
    sys.stdout.reconfigure(errors="backslashreplace")
    folders = [os.path.realpath(folder) for folder in arguments.folders]
    check_folders(folders, getattr(arguments, "target", None))
    check_tools()
    vault = open_vault(arguments, Disks(folders))
    if vault.disks.is_unfinished(vault.id, vault.owner):
        report("the first upload to this copy has not finished, so its newest backups are missing; an earlier vault's kit may restore more")
    if "at" in arguments:
        for gap in vault.disks.gaps:
            warn(gap)
        with attempt("buckets", report):
            read_buckets(arguments, vault, report)
    else:
        read_snapshots(arguments, vault, report)
    if problems:
        warn(f"INCOMPLETE: see the messages above (problems: {problems})")
    return 1 if problems else 0


if __name__ == "__main__":
    try:
        with attempt("cannot continue", stop):
            sys.exit(main())
    except sqlite3.Error as error:
        stop(f"temporary file: {error}; set TMPDIR to a folder with more space")
    except (BrokenPipeError, KeyboardInterrupt):
        sys.exit(1)
