"""Gives the rescue reader trees that holdfast never writes, or only for files of gigabytes."""

import os
import sqlite3
import struct
import tempfile
import unittest
import unittest.mock

from basics import Failure
from extract import Extraction
from vault import Vault

A, B, LOST = b"a" * 32, b"b" * 32, b"?" * 32
CHUNKS = {A: b"01234", B: b"56789"}


class MemoryVault(Vault):
    def __init__(self, trees):
        self.trees, self.db = trees, sqlite3.connect(":memory:")
        self.db.execute("create table places (chunk, segment)")
        self.add_places((chunk, b"segment") for chunk in CHUNKS)

    def tree(self, chunk):
        if chunk not in self.trees:
            raise Failure("lost")
        return self.trees[chunk]

    def chunks(self, segment, kind, wanted):
        return [pair for pair in CHUNKS.items() if wanted(pair[0])]

    def read_directories(self):
        return False


def rows(*chunks, length=5):
    return b"".join(struct.pack("<32sI", chunk, length) for chunk in chunks)


def node(name, kind="file", **fields):
    return {"name": name, "type": kind, "mode": 0o700, "mtime": [1, 2]} | fields


class Trees(unittest.TestCase):
    def extract(self, nodes, trees=None):
        """Returns the files written, and the number of problems reported."""
        top = self.enterContext(tempfile.TemporaryDirectory())
        target, problems, files = top + "/target", [], {}
        os.mkdir(target)
        vault = MemoryVault({b"root": {"nodes": nodes}} | (trees or {}))
        Extraction(vault, target, problems.append).run(b"root", ())
        self.assertEqual(os.listdir(top), ["target"])
        for folder, _, names in os.walk(target):
            for path in (f"{folder}/{name}" for name in names):
                if not os.path.islink(path):
                    with open(path, "rb") as file:
                        files[os.path.relpath(path, target)] = file.read()
        return files, len(problems)

    def test_chunk_lists_across_extents(self):
        lists = struct.pack("<32sQ32sQ", A, 10, B, 5)
        sparse = node(b"f", size=20, list=lists, extents=[1, 3, 6, 12])
        self.assertEqual(self.extract([sparse], {A: {"chunks": rows(A, B)}, B: {"chunks": rows(A)}}),
                         ({"f": b"\x00012\0\x00345678901234\0\0"}, 0))

    def test_names_stay_in_the_target(self):
        nodes = [node(name) for name in (b"", b".", b"..", b"../out", b"a\0b", b"good")]
        self.assertEqual(self.extract(nodes), ({"good": b""}, 5))

    def test_links_are_not_followed(self):
        nodes = [node(b"d", "symlink", target=b".."), node(b"d", "dir", tree=A),
                 node(b"f", "symlink", target=b"../out"), node(b"f", size=5, content=rows(A))]
        self.assertEqual(self.extract(nodes, {A: {"nodes": [node(b"out")]}}), ({}, 3))

    def test_incomplete_files_get_no_name(self):
        nodes = [node(b"long", size=4, content=rows(A)), node(b"short", size=6, content=rows(A)),
                 node(b"row", size=6, content=rows(A, length=6)), node(b"lost", size=10, content=rows(A, LOST)),
                 node(b"list", size=5, list=struct.pack("<32sQ", LOST, 5)), node(b"type", "door")]
        self.assertEqual(self.extract(nodes), ({}, len(nodes)))

    def test_parts_after_a_lost_one(self):
        trees = {A: {"parts": [LOST, B]}, B: {"nodes": [node(b"f")]}}
        self.assertEqual(self.extract([node(b"d", "dir", tree=A)], trees), ({"d/f": b""}, 1))

    def test_hard_link_that_changed_during_the_backup(self):
        nodes = [node(b"a", size=5, content=rows(A), link=[1, 1]), node(b"b", size=5, content=rows(B), link=[1, 1])]
        self.assertEqual(self.extract(nodes), ({"a": CHUNKS[A], "b": CHUNKS[B]}, 0))

    def test_files_and_folders_are_flushed(self):
        flushed = []
        with unittest.mock.patch("os.fsync", lambda fd: flushed.append(os.readlink(f"/proc/self/fd/{fd}"))):
            self.extract([node(b"d", "dir", tree=A)], {A: {"nodes": [node(b"f", size=5, content=rows(A))]}})
        self.assertRegex(" ".join(flushed), r"^\S+/incomplete-\S+ \S+/target/d \S+/target$")

    def test_file_that_cannot_be_flushed_gets_no_name(self):
        with unittest.mock.patch("os.fsync", side_effect=[OSError(5, "lost"), None]):
            self.assertEqual(self.extract([node(b"f", size=5, content=rows(A))]), ({}, 1))


unittest.main()
