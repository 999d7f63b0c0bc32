package dblog

import (
	"cmp"
	"errors"
	"fmt"
	"math/bits"
	"strconv"
	"strings"

	"holdfast/internal/lazy"
)

// Product is a kind of database server.
type Product string

// The products.
const (
	PostgreSQL Product = "postgresql"
	MySQL      Product = "mysql"
	MariaDB    Product = "mariadb"
)

// Title returns the name that the product's makers use. It is empty for an unknown product.
func (p Product) Title() string {
	switch p {
	case PostgreSQL:
		return "PostgreSQL"
	case MySQL:
		return "MySQL"
	case MariaDB:
		return "MariaDB"
	}
	return ""
}

// Server is the writer of one unbroken log.
type Server struct {
	Product Product `cbor:"product"`
	Major   string  `cbor:"major"` // such as 15, 9.6 or 10.11
	// ID is PostgreSQL's system identifier and timeline, MySQL's server_uuid, or MariaDB's server_id.
	ID          string `cbor:"id"`
	SegmentSize int64  `cbor:"segment,omitempty"` // of PostgreSQL's files, in bytes
}

// Position is a place between two bytes of a log. The end of a PostgreSQL file is written as the start of the next.
type Position struct {
	File   string `cbor:"file"`
	Offset int64  `cbor:"offset"`
}

func (p Position) String() string { return fmt.Sprintf("%s:%d", p.File, p.Offset) }

// Compare orders the positions of one log. A binary log's number may grow by a digit.
func (p Position) Compare(q Position) int {
	return cmp.Or(cmp.Compare(len(p.File), len(q.File)), cmp.Compare(p.File, q.File), cmp.Compare(p.Offset, q.Offset))
}

const (
	minSegment = 1 << 20
	maxSegment = 1 << 30
	maxOffset  = 1 << 40 // in a binary log, which one transaction can stretch
)

var (
	validMajor  = lazy.Regexp(`^[0-9]{1,3}(\.[0-9]{1,3})?$`)
	validID     = lazy.Regexp(`^[0-9A-Za-z/-]{1,64}$`)
	walName     = lazy.Regexp(`^[0-9A-F]{24}$`)
	binlogName  = lazy.Regexp(`^[0-9A-Za-z_][0-9A-Za-z_.-]{0,199}\.[0-9]{6,10}$`)
	errNoServer = errors.New("the server's product, version or ID is not valid")
)

// Check refuses a server that a record cannot name.
func (s Server) Check() error {
	if s.Product.Title() == "" || !validMajor().MatchString(s.Major) || !validID().MatchString(s.ID) {
		return errNoServer
	}
	isValid := s.SegmentSize == 0
	if s.Product == PostgreSQL {
		isPower := bits.OnesCount64(uint64(s.SegmentSize)) == 1
		isValid = isPower && s.SegmentSize >= minSegment && s.SegmentSize <= maxSegment
	}
	if !isValid {
		return fmt.Errorf("the log's files cannot have %d bytes", s.SegmentSize)
	}
	return nil
}

// CheckPosition refuses what is no position in this server's log. A valid one has a file name that is safe in a path
// and in a shell.
func (s Server) CheckPosition(p Position) error {
	name, limit := binlogName(), int64(maxOffset)
	if s.Product == PostgreSQL {
		name, limit = walName(), s.SegmentSize
	}
	if !name.MatchString(p.File) {
		return fmt.Errorf("%.64q is no name of a log file of %s", p.File, s.Product.Title())
	}
	if p.Offset < 0 || p.Offset >= limit {
		return fmt.Errorf("%s is outside its file", p)
	}
	return nil
}

// AtLSN returns the position of a PostgreSQL log sequence number.
func (s Server) AtLSN(timeline uint32, lsn uint64) Position {
	size := uint64(s.SegmentSize)
	file := fmt.Sprintf("%08X%08X%08X", timeline, lsn>>32, uint64(uint32(lsn))/size)
	return Position{file, int64(lsn % size)}
}

// LSN is the inverse of AtLSN, for a valid position.
func (s Server) LSN(p Position) (timeline uint32, lsn uint64) {
	part := func(from int) uint64 {
		n, _ := strconv.ParseUint(p.File[from:from+8], 16, 32)
		return n
	}
	return uint32(part(0)), part(8)<<32 + part(16)*uint64(s.SegmentSize) + uint64(p.Offset)
}

// NextFile returns the start of the file that follows a valid position's.
func (s Server) NextFile(p Position) Position {
	if s.Product == PostgreSQL {
		timeline, lsn := s.LSN(Position{File: p.File})
		return s.AtLSN(timeline, lsn+uint64(s.SegmentSize))
	}
	dot := strings.LastIndexByte(p.File, '.')
	number, _ := strconv.ParseUint(p.File[dot+1:], 10, 64)
	return Position{File: fmt.Sprintf("%s.%06d", p.File[:dot], number+1)}
}

// Advance returns the position behind some bytes of one file.
func (s Server) Advance(p Position, length int64) Position {
	p.Offset += length
	if s.Product == PostgreSQL && p.Offset == s.SegmentSize {
		return s.NextFile(p)
	}
	return p
}

// continues reports whether a piece at one position leaves no hole after another. A binary log's files end anywhere.
func (s Server) continues(end, piece Position) bool {
	if piece == end {
		return true
	}
	return s.Product != PostgreSQL && piece == s.NextFile(end)
}
