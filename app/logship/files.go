package logship

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"holdfast/internal/system/linkguard"
	"holdfast/snapshot/dblog"
)

// errChanged says that the files no longer hold the log that was marked.
var errChanged = errors.New("the log's files have changed")

const (
	probeSize = 4 << 10
	// binlogFlagsEnd follows the byte of a binary log that changes when the file is closed.
	binlogFlagsEnd = 22
	// pageAddressAt is where a page of PostgreSQL's log has its own LSN.
	pageAddressAt = 8
)

// logFiles is the folder in which a server writes its log.
type logFiles struct {
	folder string
	server dblog.Server
}

// use opens a file for a function. PostgreSQL renames and overwrites old files, so what was read counts only if the
// name is still that file's afterwards.
func (l logFiles) use(name string, read func(file *os.File, size int64) error) error {
	path := filepath.Join(l.folder, name)
	file, err := linkguard.Open(path)
	if err != nil {
		return l.unlessGone(err)
	}
	defer file.Close()
	opened, err := file.Stat()
	if err != nil {
		return err
	}
	err = read(file, opened.Size())
	if errors.Is(err, io.EOF) {
		return fmt.Errorf("%w: %s is too short", errChanged, path)
	}
	if err != nil {
		return err
	}
	named, err := os.Stat(path)
	if err != nil {
		return l.unlessGone(err)
	}
	if !os.SameFile(opened, named) {
		return fmt.Errorf("%w: %s was replaced", errChanged, path)
	}
	return nil
}

// unlessGone makes errChanged of a missing file. A missing folder may come back, as a container's does.
func (l logFiles) unlessGone(err error) error {
	if _, noFolder := os.Stat(l.folder); noFolder == nil && errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w: %w", errChanged, err)
	}
	return err
}

func (l logFiles) bytesAt(at dblog.Position, length int64) ([]byte, error) {
	data := make([]byte, length)
	err := l.use(at.File, func(file *os.File, _ int64) error {
		_, err := file.ReadAt(data, at.Offset)
		return err
	})
	return data, err
}

// read fills a record with the bytes from its start towards a position, as far as a record may go. The record's data
// is kept in buffer, which has dblog.MaxData bytes.
func (l logFiles) read(r *dblog.Record, to dblog.Position, buffer []byte) error {
	used := int64(0)
	for at := r.Start; at.Compare(to) < 0 && used < dblog.MaxData && len(r.Pieces) < dblog.MaxPieces; {
		var length int64
		err := l.use(at.File, func(file *os.File, end int64) error {
			switch {
			case at.File == to.File:
				end = to.Offset
			case l.server.Product == dblog.PostgreSQL:
				end = l.server.SegmentSize
			case end < at.Offset:
				return io.EOF
			}
			length = min(end-at.Offset, dblog.MaxData-used)
			_, err := file.ReadAt(buffer[used:used+length], at.Offset)
			return err
		})
		if err != nil {
			return err
		}
		if length == 0 { // the end of a binary log
			at = l.server.NextFile(at)
			continue
		}
		r.Pieces = append(r.Pieces, dblog.Piece{At: at, Length: length})
		used += length
		at = l.server.Advance(at, length)
	}
	r.Data = buffer[:used]
	return nil
}

// probe has the hash of the last bytes before a position, which tells that the log up to there is still the same.
type probe struct {
	At     dblog.Position
	Length int64
	Hash   []byte
}

// lastByte returns the position of the byte before another position.
func (l logFiles) lastByte(p dblog.Position) dblog.Position {
	if l.server.Product == dblog.PostgreSQL {
		timeline, lsn := l.server.LSN(p)
		return l.server.AtLSN(timeline, lsn-1)
	}
	return dblog.Position{File: p.File, Offset: p.Offset - 1}
}

// probeBefore passes over zeros, with which PostgreSQL fills a file at a switch.
func (l logFiles) probeBefore(p dblog.Position) (probe, error) {
	last := l.lastByte(p)
	start := int64(0)
	if l.server.Product != dblog.PostgreSQL {
		start = min(binlogFlagsEnd, p.Offset)
	}
	var found probe
	err := l.use(last.File, func(file *os.File, _ int64) error {
		block, zeros := make([]byte, probeSize), make([]byte, probeSize)
		for end := last.Offset + 1; ; end -= probeSize {
			from := max(start, end-probeSize)
			data := block[:end-from]
			if _, err := file.ReadAt(data, from); err != nil {
				return err
			}
			if from == start || !bytes.Equal(data, zeros) {
				hash := sha256.Sum256(data)
				found = probe{dblog.Position{File: last.File, Offset: from}, end - from, hash[:]}
				return nil
			}
		}
	})
	return found, err
}

func (l logFiles) verify(p probe) error {
	data, err := l.bytesAt(p.At, min(p.Length, probeSize))
	if err != nil {
		return err
	}
	if hash := sha256.Sum256(data); !bytes.Equal(hash[:], p.Hash) {
		return fmt.Errorf("%w: the bytes at %s are others", errChanged, p.At)
	}
	return nil
}

// checkPage refuses a folder that PostgreSQL has left. Its files have the names that the server will use next, and their
// full size, but old content.
func (l logFiles) checkPage(p dblog.Position, pageSize int64) error {
	page := l.lastByte(p)
	page.Offset -= page.Offset % pageSize
	if p.Offset == 0 { // the file may end with zeros
		page.Offset = 0
	}
	header, err := l.bytesAt(page, pageAddressAt+8)
	if err != nil {
		return err
	}
	if _, lsn := l.server.LSN(page); binary.NativeEndian.Uint64(header[pageAddressAt:]) != lsn {
		return fmt.Errorf("%s is not the file that the server writes", filepath.Join(l.folder, page.File))
	}
	return nil
}

// checkClosed returns errChanged unless the binary logs from one position's file up to another's end with an event that
// closes them. After a crash, the tables may have transactions that the log lacks.
func (l logFiles) checkClosed(from, to dblog.Position) error {
	for at := from; at.Compare(dblog.Position{File: to.File}) < 0; at = l.server.NextFile(at) {
		var end []byte
		err := l.use(at.File, func(file *os.File, size int64) error {
			end = make([]byte, min(size, probeSize))
			_, err := file.ReadAt(end, size-int64(len(end)))
			return err
		})
		if err != nil {
			return err
		}
		if !isClosed(end, l.server.NextFile(at).File) {
			return fmt.Errorf("%w: the server has crashed while it wrote %s", errChanged, at.File)
		}
	}
	return nil
}

// isClosed reports whether a binary log's last bytes are the event of a shutdown, or the one that names the next file.
func isClosed(end []byte, next string) bool {
	const (
		headerSize, typeAt, lengthAt = 19, 4, 9
		stopEvent, rotateEvent       = 3, 4
		offsetSize, checksumSize     = 8, 4
	)
	endsWith := func(kind byte, bodySize int) bool {
		return slices.ContainsFunc([]int{0, checksumSize}, func(checksum int) bool {
			length := headerSize + bodySize + checksum
			if length > len(end) {
				return false
			}
			event := end[len(end)-length:]
			return event[typeAt] == kind && int(binary.LittleEndian.Uint32(event[lengthAt:])) == length
		})
	}
	return endsWith(stopEvent, 0) || endsWith(rotateEvent, offsetSize+len(next))
}
