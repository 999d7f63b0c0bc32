package pieces

import (
	"bytes"
	"encoding/binary"
	"regexp"

	"holdfast/chunker"
	"holdfast/internal/lazy"
)

// This file holds the rule of what counts as a database. A wrong guess costs or saves bytes, and nothing else.

const (
	// HeadSize is how much of a file's beginning decides.
	HeadSize = 4 << 10
	// LeastFile is the size of the smallest database that is cut into pieces. A smaller one is a single chunk.
	LeastFile = chunker.MinSize
)

// Kind is a kind of database. The zero value is that of any other file.
type Kind struct {
	isDump bool
	page   int // of SQLite, in bytes
}

// IsDatabase reports whether pieces are likely to pay.
func (k Kind) IsDatabase() bool { return k != Kind{} }

// Detect judges a file or a stream by its beginning.
//
// SPEC: A file or stream counts as a database if it begins like an SQLite file or like an uncompressed SQL dump
func Detect(head []byte) Kind {
	head = head[:min(len(head), HeadSize)]
	if page := sqlitePage(head); page > 0 {
		return Kind{page: page}
	}
	return Kind{isDump: isSQL(head) || isUncompressedArchive(head) || isBaseBackup(head)}
}

// isBaseBackup recognizes the tar stream of pg_basebackup. It is cut like a dump, since a file that grows shifts all later pages.
func isBaseBackup(head []byte) bool {
	const magicAt = 257
	return bytes.HasPrefix(head, []byte("backup_label\x00")) && len(head) > magicAt && bytes.HasPrefix(head[magicAt:], []byte("ustar"))
}

// sqlitePage returns the page size that a header states, or 0.
func sqlitePage(head []byte) int {
	const smallest, largest = 512, 64 << 10
	rest, found := bytes.CutPrefix(head, []byte("SQLite format 3\x00"))
	if !found || len(rest) < 2 {
		return 0
	}
	switch page := int(binary.BigEndian.Uint16(rest)); {
	case page == 1:
		return largest
	case page >= smallest && isPowerOfTwo(page):
		return page
	}
	return 0
}

func isPowerOfTwo(n int) bool { return n > 0 && n&(n-1) == 0 }

var (
	// beforeSQL matches what tells nothing: white space, lines of dashes, and the block comments that many languages have.
	beforeSQL = lazy.Regexp(`^\x{feff}?(?:\s|--+ *\r?\n|/\*(?:[^!M]|M[^!])(?s:.*?)\*/)*`)
	// startOfSQL matches a comment of SQL, one that MySQL or MariaDB executes, a command of psql, or a statement.
	startOfSQL = regexp.MustCompile(`^(?:-- |/\*M?!\d|\\(?:restrict|connect) |` +
		`(?:ALTER|BEGIN|CHANGE|COPY|CREATE|DELETE|DROP|INSERT|LOCK|PRAGMA|REPLACE|SELECT|SET|START|STOP|USE)[ ;])`)
)

// isSQL reports whether a text begins as a script of SQL does, whichever program has written it with which options.
func isSQL(head []byte) bool {
	return startOfSQL.Match(head[len(beforeSQL().Find(head)):])
}

// isUncompressedArchive recognizes the custom format of pg_dump without compression. In a compressed one, a changed row
// changes the rest of its table.
func isUncompressedArchive(head []byte) bool {
	const (
		minorAt, intSizeAt, compressionAt = 6, 8, 11
		firstWithAlgorithm                = 15 // earlier versions state a level: a sign and an integer
	)
	if !bytes.HasPrefix(head, []byte("PGDMP\x01")) || len(head) <= compressionAt {
		return false
	}
	end := compressionAt + 1
	if head[minorAt] < firstWithAlgorithm {
		end += int(head[intSizeAt])
	}
	return end <= len(head) && len(bytes.Trim(head[compressionAt:end], "\x00")) == 0
}
