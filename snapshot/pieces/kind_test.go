package pieces

import (
	"bytes"
	"slices"
	"testing"

	"holdfast/chunker"
	"holdfast/snapshot/pieces/piecestest"
)

// tarOf returns the start of an archive whose first file has a name.
func tarOf(name string) string { return name + string(make([]byte, 257-len(name))) + "ustar\x0000" }

func heads() map[string]Kind {
	dump := Kind{isDump: true}
	return map[string]Kind{
		"SQLite format 3\x00\x10\x00\x01\x01": {page: 4096},
		"SQLite format 3\x00\x02\x00":         {page: 512},
		"SQLite format 3\x00\x00\x01":         {page: 65536},
		"SQLite format 3\x00\x00\x00":         {},
		"SQLite format 3\x00\x10\x01":         {},
		"SQLite format 3\x00\x10":             {},

		tarOf("backup_label"):     dump,
		tarOf("backup_label.old"): {},
		"backup_label\x00":        {},

		"--\n-- PostgreSQL database dump\n--\n":                                                                 dump,
		"--\r\n-- PostgreSQL database cluster dump\r\n--\r\n":                                                   dump,
		"/*M!999999\\- enable the sandbox mode */ \n-- MariaDB dump 10.19":                                      dump,
		"-- MariaDB dump 10.19  Distrib 10.6.12-MariaDB":                                                        dump,
		"-- MySQL dump 10.13  Distrib 8.0.36":                                                                   dump,
		"PRAGMA foreign_keys=OFF;\nBEGIN TRANSACTION;\n":                                                        dump,
		"/* WARNING: Script requires that SQLITE_DBCONFIG_DEFENSIVE be disabled */\nPRAGMA foreign_keys=OFF;\n": dump,

		"\n/*!40101 SET @OLD_CHARACTER_SET_CLIENT=@@CHARACTER_SET_CLIENT */;": dump,
		"/*\n Navicat\n*/\n\nSET NAMES utf8mb4;":                              dump,
		"/*Made by hand*/ DROP TABLE t;":                                      dump,
		"\ufeff-- phpMyAdmin SQL Dump\n":                                      dump,
		"\\restrict abc\n\nSET statement_timeout = 0;":                        dump,
		"BEGIN TRANSACTION;\nCREATE TABLE t(a);":                              dump,
		"INSERT INTO t VALUES(1);":                                            dump,
		"/* A library */\n#include <stdio.h>":                                 {},
		"/*! jQuery v3 */":                                                    {},
		"/* SET a */ int a; /* b */ SET ":                                     {},
		"---\nname: shop\n":                                                   {},
		"--- a/file\n":                                                        {},
		"-----BEGIN CERTIFICATE-----\n":                                       {},
		"SETTLED,AMOUNT\n":                                                    {},
		"A dump begins with\n-- PostgreSQL database dump\n":                   {},
		"PGDMP\x01\x0f\x00\x04\x08\x01\x00\x00\x2a":                           dump,
		"PGDMP\x01\x0f\x00\x04\x08\x01\x01\x00\x2a":                           {}, // gzip
		"PGDMP\x01\x0e\x00\x04\x08\x01\x00\x00\x00\x00\x00\x00\x2a":           dump,
		"PGDMP\x01\x0e\x00\x04\x08\x01\x01\x01\x00\x00\x00\x00\x2a":           {}, // the default level
		"PGDMP\x01\x0e\x00\x04\x08\x01\x00\x06\x00\x00\x00\x00\x2a":           {},
		"PGDMP\x01\x0e\x00\xff\x08\x01\x00":                                   {},
		"\x1f\x8b\x08\x00":                                                    {},
		"\xff\xd8\xff\xe0":                                                    {},
		"":                                                                    {},
	}
}

func TestDetect(t *testing.T) {
	for head, want := range heads() {
		if got := Detect([]byte(head)); got != want {
			t.Errorf("%q: %+v, want %+v", head, got, want)
		}
	}
}

// FuzzDetect wants any file that passes for a database to be cut into pieces that a reader recognizes, and that give it back.
func FuzzDetect(f *testing.F) {
	for head := range heads() {
		f.Add([]byte(head), uint16(len(head)), uint8(len(head)))
	}
	body := piecestest.Dump(chunker.MinSize, 1).Bytes()
	f.Fuzz(func(t *testing.T, head []byte, offset uint16, doublings uint8) {
		file := slices.Concat(head, body)
		kind := Detect(file)
		if kind != Detect(file[:HeadSize]) {
			t.Fatal("bytes behind the head have decided")
		}
		if !kind.IsDatabase() {
			return
		}
		all := slices.Collect(NewCutter(kind, [32]byte{1}).Cut(file, int64(offset), leastSize<<(doublings%5)))
		if slices.ContainsFunc(all, func(p []byte) bool { return len(p) == 0 || !IsSmall(int64(len(p))) }) || !bytes.Equal(bytes.Join(all, nil), file) {
			t.Fatalf("%+v is cut wrongly", kind)
		}
	})
}

func lengths(c Cutter, p []byte, offset int64, size int) (all []int) {
	for piece := range c.Cut(p, offset, size) {
		all = append(all, len(piece))
	}
	return all
}

func TestSQLiteIsCutAtItsPages(t *testing.T) {
	for _, c := range []struct {
		page, size int
		offset     int64
		want       []int
	}{
		{4096, 4096, 0, []int{4096, 4096, 4096, 4096, 3616}},
		{4096, 8192, 5<<30 + 100, []int{8092, 8192, 3716}},
		{512, 8192, 0, []int{8192, 8192, 3616}},
		{16384, 4096, 384, []int{16000, 4000}},
	} {
		if got := lengths(NewCutter(Kind{page: c.page}, [32]byte{}), make([]byte, 20_000), c.offset, c.size); !slices.Equal(got, c.want) {
			t.Errorf("%+v: %v", c, got)
		}
	}
}

func TestDumpIsCutByContentAndKey(t *testing.T) {
	dump, cutter := piecestest.Dump(1<<20, 1).Bytes(), NewCutter(Kind{isDump: true}, [32]byte{1})
	before := lengths(cutter, dump, 0, leastSize)
	if mean := len(dump) / len(before); mean < leastSize*9/10 || mean > leastSize*11/10 {
		t.Errorf("a piece has %d bytes on average", mean)
	}
	after, tail := lengths(cutter, slices.Insert(slices.Clone(dump), 5000, 'x'), 0, leastSize), len(before)-10
	if !slices.Equal(before[len(before)-tail:], after[len(after)-tail:]) {
		t.Error("an insertion has moved later cuts")
	}
	if slices.Equal(before, lengths(NewCutter(Kind{isDump: true}, [32]byte{2}), dump, 0, leastSize)) {
		t.Error("another key gives the same cuts")
	}
}
