package object

import (
	"io"
	"os"

	"holdfast/internal/ident"
	"holdfast/internal/system/linkguard"
	"holdfast/seal"
)

// SpooledCopy is one segment in a spool. The reader that Claim has given it to calls either Fill or Abandon, once.
type SpooledCopy struct {
	Segment ident.CID

	spool   *Spool
	size    int64
	file    *os.File
	ready   chan struct{} // closed when section is set, or stays nil
	section *seal.Section

	// Under the spool's lock.
	claims  int
	used    uint64
	written bool
}

// create adds an empty copy, or returns nil. The lock is held.
func (s *Spool) create(w SpoolWant) *SpooledCopy {
	file, err := linkguard.CreateTemp(s.dir, "segment-")
	if err != nil {
		return nil
	}
	_ = linkguard.Remove(file.Name()) // where an open file keeps its name, drop removes it
	c := &SpooledCopy{Segment: w.Segment, spool: s, size: w.Size, file: file, ready: make(chan struct{})}
	s.copies[w.Segment] = c
	delete(s.rent, w.Segment)
	return c
}

// Fill writes the sealed section that the segment begins with, and has it opened from the file.
func (c *SpooledCopy) Fill(sealed []byte, open func(src io.ReaderAt, size int64) (*seal.Section, error)) error {
	_, err := c.file.Write(sealed)
	var section *seal.Section
	if err == nil {
		section, err = open(c.file, int64(len(sealed)))
	}
	if err != nil {
		c.Abandon()
		return err
	}
	section.SaveMemory()
	c.spool.mu.Lock()
	defer c.spool.mu.Unlock()
	c.section, c.written = section, true
	close(c.ready)
	return nil
}

// Abandon gives up a copy whose segment could not be fetched.
func (c *SpooledCopy) Abandon() {
	c.spool.mu.Lock()
	defer c.spool.mu.Unlock()
	c.spool.drop(c)
	close(c.ready)
}

// drop removes a copy. Reads from it that are under way fail. The lock is held.
func (s *Spool) drop(c *SpooledCopy) {
	if s.copies[c.Segment] != c {
		return
	}
	delete(s.copies, c.Segment)
	_ = c.file.Close()                  // its content is no longer needed
	_ = linkguard.Remove(c.file.Name()) // create has removed it, except on Windows
}

// dropAll empties the spool for good. The lock is held.
func (s *Spool) dropAll() {
	s.refuses = true
	for _, c := range s.copies {
		s.drop(c)
	}
}
