package archiver

import (
	"bytes"
	"strings"
)

// This file finds an SQL dump that has broken off. A pipe does not tell whether its writer has succeeded.
//
// SPEC: A stream that has the heading of an SQL dump and lacks its closing line is a torn database.

const (
	headingLines = 5  // the first heading stands among so many lines
	lineStart    = 64 // bytes of a line that are compared
)

// closingAfter returns how the last line of a dump begins; empty if the line is no heading of one.
func closingAfter(line string) string {
	switch line = strings.TrimSpace(line); {
	case line == "-- PostgreSQL database dump", line == "-- PostgreSQL database cluster dump":
		return line + " complete"
	case strings.HasPrefix(line, "-- MySQL dump "), strings.HasPrefix(line, "-- MariaDB dump "):
		return "-- Dump completed"
	case line == "BEGIN TRANSACTION;": // SQLite
		return "COMMIT;"
	}
	return ""
}

// DumpWatch is given all bytes of a stream. That may have several dumps in a row, and other text after each.
type DumpWatch struct {
	line    []byte // the start of the unfinished line
	skipped int    // lines before the first heading
	isDump  bool
	awaited string // the closing line of the dump that is open
}

// Write never fails.
func (w *DumpWatch) Write(p []byte) (int, error) {
	for part := range bytes.Lines(p) {
		if !w.isDump && bytes.IndexByte(part, 0) >= 0 { // an archive may begin with a dump
			w.skipped = headingLines
		}
		if w.skipped >= headingLines {
			break
		}
		w.line = append(w.line, part[:min(len(part), lineStart-len(w.line))]...)
		if part[len(part)-1] == '\n' {
			w.endLine()
		}
	}
	return len(p), nil
}

func (w *DumpWatch) endLine() {
	if !w.IsCut() {
		w.awaited = closingAfter(string(w.line))
	}
	w.isDump = w.isDump || w.awaited != ""
	if !w.isDump {
		w.skipped++
	}
	w.line = w.line[:0]
}

// IsCut reports whether the bytes so far end inside a dump.
func (w *DumpWatch) IsCut() bool {
	return w.awaited != "" && !bytes.HasPrefix(w.line, []byte(w.awaited))
}
