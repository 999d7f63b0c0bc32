"""Writes a snapshot into an empty folder (section 5).

Everything but directories is first made in a staging folder, where files are filled segment by
segment. Only a complete file that is flushed gets its name. Names are created through descriptors of directories
that this run has made, so no symbolic link is ever followed.
"""

import contextlib
import hashlib
import os
import shutil
import stat
import tempfile

from basics import Failure, attempt
from vault import DATA

TYPES = {"file": stat.S_IFREG, "dir": stat.S_IFDIR, "symlink": stat.S_IFLNK, "fifo": stat.S_IFIFO,
         "socket": stat.S_IFSOCK, "char": stat.S_IFCHR, "block": stat.S_IFBLK}


def staged_name(path, node):
    """Returns a name that hard links share, unless the file changed between reading them."""
    content = [node.get(key) for key in ("type", "size", "content", "list", "extents", "target", "dev",
                                         "mode", "uid", "gid", "xattrs")]
    return hashlib.sha256(repr((node.get("link", path), content)).encode()).hexdigest()


def flush(path):
    fd = os.open(path, os.O_RDONLY)
    try:
        os.fsync(fd)
    finally:
        os.close(fd)


def make_folder(path):
    """Makes a folder and those above it, so that they survive a power cut."""
    if not os.path.isdir(path):
        make_folder(os.path.dirname(path))
        os.mkdir(path)
        flush(os.path.dirname(path))


def set_metadata(where, path, node, report):
    """Sets owner, attributes, mode and time of a directory's descriptor or a staged path."""
    link = {} if isinstance(where, int) else {"follow_symlinks": False}
    owner, mode, shown = (node.get("uid", 0), node.get("gid", 0)), node["mode"] & 0o7777, b"/" + b"/".join(path)
    if os.geteuid() == 0:
        with attempt(b"owner of " + shown, report):
            os.chown(where, *owner, **link)
    # Backwards, because an access list (system.*) can take away the right to set user.*.
    for attribute in reversed(node.get("xattrs", [])):
        with attempt(b"attribute " + attribute["name"] + b" of " + shown, report):
            os.setxattr(where, attribute["name"], attribute.get("value", b""), **link)
    with attempt(b"mode of " + shown, report):
        status = os.stat(where, **link)
        if node["type"] == "file" and (status.st_uid, status.st_gid) != owner:
            mode &= ~(stat.S_ISUID | stat.S_ISGID)
        if not stat.S_ISLNK(status.st_mode):
            os.chmod(where, mode)
    with attempt(b"time of " + shown, report):
        time = node["mtime"][0] * 10**9 + node["mtime"][1]
        os.utime(where, ns=(time, time), **link)


class Extraction:
    """One snapshot on its way into target. All that is not restored goes to report."""

    def __init__(self, vault, target, report):
        self.vault, self.db, self.target, self.report = vault, vault.db, target, report
        self.staging = tempfile.mkdtemp(prefix="incomplete-", dir=target)
        self.errors = {}  # staged name: why that file is incomplete
        self.count = 0
        self.db.executescript("""
            drop table if exists pieces;
            create table pieces (chunk, start, length, offset, file);
            create index by_chunk on pieces (chunk);
            create index by_file on pieces (file);""")

    def run(self, root, only):
        """Returns the number of names restored."""
        try:
            for path, node in self.vault.walk(root, only, lambda reported_later: None):
                if node["type"] != "dir":
                    self.stage(staged_name(path, node), node)
            self.fill()
            if self.db.execute("select 1 from pieces").fetchone() and self.vault.read_directories():
                self.fill()
            self.arrange(self.vault.walk(root, only, self.report))
        finally:
            shutil.rmtree(self.staging)
        flush(self.target)
        return self.count

    def noting_errors(self, name):
        return attempt("not restored", lambda text: self.errors.setdefault(name, text))

    def stage(self, name, node):
        staged = f"{self.staging}/{name}"
        if os.path.lexists(staged):
            return
        with self.noting_errors(name):
            if node["type"] == "symlink":
                os.symlink(node["target"], staged)
            elif node["type"] == "file":
                with open(staged, "xb") as file:
                    file.truncate(node.get("size", 0))
                self.db.executemany("insert into pieces values (?, ?, ?, ?, ?)",
                                    (piece + (name,) for piece in self.vault.pieces(node)))
            else:
                os.mknod(staged, TYPES[node["type"]] | 0o600, os.makedev(*divmod(node.get("dev", 0), 1 << 32)))

    def fill(self):
        """Reads each needed segment once. The pieces that remain in the table were not found."""
        def pieces(chunk):
            return self.db.execute("select start, length, offset, file from pieces where chunk = ?", [chunk])

        query = "select distinct segment from places where chunk in (select chunk from pieces) order by segment"
        for segment, in self.db.execute(query).fetchall():
            for chunk, plain in self.vault.chunks(segment, DATA, lambda chunk: pieces(chunk).fetchone()):
                for start, length, offset, name in pieces(chunk):
                    with self.noting_errors(name), open(f"{self.staging}/{name}", "r+b") as file:
                        file.seek(offset)
                        if file.write(plain[start:start + length]) != length:
                            raise Failure("a chunk is shorter than its row says")
                self.db.execute("delete from pieces where chunk = ?", [chunk])

    def arrange(self, nodes):
        """Makes the directories and moves the staged files into them."""
        def close_down_to(depth):
            while len(parents) > depth:
                fd, path, node = parents.pop()
                if node:
                    set_metadata(fd, path, node, self.report)
                    with attempt(b"/" + b"/".join(path), self.report):
                        os.fsync(fd)
                os.close(fd)

        parents = [(os.open(self.target, os.O_DIRECTORY), (), None)]
        for path, node in nodes:
            close_down_to(len(path))
            with attempt(b"/" + b"/".join(path), self.report):
                parent = parents[-1][0]
                if len(parents) < len(path):
                    raise Failure("not restored: its directory could not be made")
                if node["type"] == "dir":
                    os.mkdir(path[-1], 0o700, dir_fd=parent)
                    parents.append((os.open(path[-1], os.O_DIRECTORY | os.O_NOFOLLOW, dir_fd=parent), path, node))
                else:
                    self.move(parent, path, node)
                self.count += 1
        close_down_to(0)

    def move(self, parent, path, node):
        name = staged_name(path, node)
        staged = f"{self.staging}/{name}"
        if name in self.errors:
            raise Failure(self.errors[name])
        if missing := self.db.execute("select sum(length) from pieces where file = ?", [name]).fetchone()[0]:
            raise Failure(f"not restored: {missing} bytes are in no readable segment")
        if os.access(path[-1], os.F_OK, dir_fd=parent, follow_symlinks=False):
            raise Failure("not restored: the name is taken; does this file system ignore case?")
        if os.lstat(staged).st_nlink == 1:
            # It is opened first, because its mode may forbid that.
            with open(staged, "rb") if node["type"] == "file" else contextlib.nullcontext() as file:
                set_metadata(staged, path, node, self.report)
                if file:
                    os.fsync(file.fileno())
        if "link" in node:
            os.link(staged, path[-1], dst_dir_fd=parent, follow_symlinks=False)
        else:
            os.rename(staged, path[-1], dst_dir_fd=parent)
