package logstore

// This file holds how a log's file becomes its shard's file, so that the bytes are written once.
//
// A shard file is a header, the log, a suffix and an outboard. A log begins behind a gap for that header, and is hashed
// as it grows. A close puts the log's size into the file's name, writes both ends, and links the file to the shelf.
//
// The invariant: after a crash at any step the log has exactly its acknowledged bytes, and a linked file is never
// written again. Whatever does not fit this way is copied instead.

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"slices"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/store"
	"holdfast/store/logs"
)

const (
	hashedFrom = 512 << 10 // a smaller log is cheap to copy
	maxHashed  = 512       // logs at a time, each with at most 144 KiB of memory
)

// digest is the running hash of a log that this process is writing.
type digest struct {
	store.OutboardWriter
	file fs.FileInfo // after the last append
}

// describes reports whether no other program has changed the file since it was hashed.
func (d *digest) describes(file fs.FileInfo) bool {
	return os.SameFile(d.file, file) && d.file.Size() == file.Size() && d.file.ModTime().Equal(file.ModTime())
}

// hash returns the digest of a log after p was appended to f, or nil if the log has none. The entry and before are
// from before that append.
func (s *Store) hash(e *entry, f *os.File, before fs.FileInfo, p []byte) *digest {
	d := e.digest
	becomesLarge := e.size < hashedFrom && e.size+int64(len(p)) >= hashedFrom
	if becomesLarge && e.layout.Gap > 0 {
		d = s.startDigest(e, f.Name(), before)
	}
	if d == nil || !d.describes(before) {
		return nil
	}
	after, err := f.Stat()
	if err != nil {
		return nil
	}
	_, _ = d.Write(p)
	d.file = after
	return d
}

// startDigest opens the file again, since an append may have left its own descriptor in direct mode.
func (s *Store) startDigest(e *entry, path string, file fs.FileInfo) *digest {
	s.mu.Lock()
	hasRoom := s.hashed < maxHashed
	s.mu.Unlock()
	if !hasRoom {
		return nil
	}
	f, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer f.Close()
	d := &digest{file: file}
	if _, err := io.CopyN(d, io.NewSectionReader(f, e.layout.Gap, e.size), e.size); err != nil {
		return nil
	}
	return d
}

// InPlace offers a log's file for the shard that a closing describes, if that has the whole log. Each log gets one attempt.
func (s *Store) InPlace(vault ident.CID, n logs.Name, c logs.Closing) logs.Link {
	return func(header []byte, payload ident.CID, path string) (linked bool) {
		// After an error the shelf copies the log. That meets a fault of the disk again, and reports it.
		_ = s.change(vault, n, func(l *lane, e *entry) error {
			d := l.takeDigest(e)
			if d == nil || c.Size != e.size || int64(len(header)) != e.layout.Gap {
				return nil
			}
			if file, err := os.Stat(l.path(e.fileName())); err != nil || !d.describes(file) {
				return err
			}
			_, _ = d.Write(c.Suffix)
			outboard, hash := d.Outboard()
			if hash != payload.Hash() {
				return nil
			}
			for _, step := range l.linkSteps(e, header, slices.Concat(c.Suffix, outboard), path) {
				if err := step(); err != nil {
					return err
				}
			}
			linked = true
			return nil
		})
		return linked
	}
}

func (l *lane) takeDigest(e *entry) *digest {
	d, to := e.digest, *e
	to.digest = nil
	l.set(e, to)
	return d
}

// linkSteps returns the steps of a close in place, in their order.
//
// SPEC: The node renames the file to name its SIZE, and flushes the folder, before it writes anything behind the log.
func (l *lane) linkSteps(e *entry, header, tail []byte, path string) []func() error {
	return []func() error{
		func() error { return l.nameFinalSize(e) },
		func() error { return atomicfile.SyncDir(l.dir) },
		func() error { return l.writeEnds(e, header, tail) },
		func() error { return linkguard.Link(l.path(e.fileName()), path) },
	}
}

func (l *lane) nameFinalSize(e *entry) error {
	to := *e
	to.layout.Final = e.size
	if err := linkguard.Rename(l.path(e.fileName()), l.path(to.fileName())); err != nil {
		return err
	}
	l.set(e, to)
	return nil
}

func (l *lane) writeEnds(e *entry, header, tail []byte) error {
	f, err := linkguard.OpenFile(l.path(e.fileName()), os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	end := e.layout.Gap + e.size
	_, tailErr := f.WriteAt(tail, end)
	_, headerErr := f.WriteAt(header, 0)
	// A failed append may have left more bytes than the tail overwrites.
	return errors.Join(tailErr, headerErr, f.Truncate(end+int64(len(tail))), f.Sync(), f.Close())
}
