// Package spool keeps the bytes of a transfer on disk while the gateway waits for its client. It encrypts them with
// a key that exists only in memory, and knows no protocol.
package spool

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"holdfast/internal/system/diskspace"
	"holdfast/internal/system/linkguard"
)

const (
	sealedBlock = 32 << 10
	blockSize   = sealedBlock - 16 // leaves room for the tag
	forTable    = 128 << 20        // of the disk
)

// Spool is a queue of bytes that takes at most 64 KiB of memory. It is for one goroutine, and must be closed.
type Spool struct {
	Dir string // for its file; empty is the system's temporary folder

	file   *os.File
	cipher cipher.AEAD // with a new key for each file
	blocks int64       // in the file
	tail   []byte      // follows them
	sealed []byte
}

// Sweep makes a folder for spools, and removes the files that a killed process has left there. Spools in use keep their bytes.
func Sweep(dir string) {
	_ = linkguard.MkdirAll(dir, 0o700)
	left, _ := os.ReadDir(dir)
	for _, file := range left {
		_ = linkguard.Remove(filepath.Join(dir, file.Name()))
	}
}

// HasRoom reports whether a transfer may spool in a folder. The rest of the disk is kept for the table, and anonymous
// clients leave some for those with a key.
func HasRoom(dir string, anonymous bool) bool {
	free := diskspace.Free(dir)
	return free >= 192<<20 || free >= forTable && !anonymous
}

// Room returns how many more bytes the spools of clients with a key may take in a folder.
func Room(dir string) int64 { return max(0, diskspace.Free(dir)-forTable) }

// Len returns how many bytes it holds.
func (s *Spool) Len() int64 { return s.blocks*blockSize + int64(len(s.tail)) }

// Write appends bytes. After an error it still holds all that it has counted.
func (s *Spool) Write(p []byte) (n int, err error) {
	for n < len(p) {
		if len(s.tail) == blockSize {
			if err := s.save(); err != nil {
				return n, fmt.Errorf("spool a transfer: %w", err)
			}
		}
		m := min(len(p)-n, blockSize-len(s.tail))
		s.tail, n = append(s.tail, p[n:n+m]...), n+m
	}
	return n, nil
}

// Hold keeps p for a later WriteTo(w). If the disk refuses that, it writes everything to w at once.
func (s *Spool) Hold(w io.Writer, p []byte) error {
	n, err := s.Write(p)
	if err != nil {
		if _, err = s.WriteTo(w); err == nil {
			_, err = w.Write(p[n:])
		}
	}
	return err
}

func nonce(block int64) []byte {
	return binary.BigEndian.AppendUint64(make([]byte, 4, 12), uint64(block))
}

// save moves the full tail to the file. An attempt that is repeated seals the same bytes, so a nonce has one plaintext.
func (s *Spool) save() (err error) {
	if s.file == nil {
		if s.file, err = linkguard.CreateTemp(s.Dir, "spool-"); err != nil {
			return err
		}
		_ = linkguard.Remove(s.file.Name()) // Windows refuses this until the file is closed
		var key [32]byte
		_, _ = rand.Read(key[:])          // it never fails
		block, _ := aes.NewCipher(key[:]) // only other sizes are refused
		s.cipher, _ = cipher.NewGCM(block)
	}
	if err := diskspace.Allow(filepath.Dir(s.file.Name()), sealedBlock); err != nil {
		return err
	}
	s.sealed = s.cipher.Seal(s.sealed[:0], nonce(s.blocks), s.tail, nil)
	if _, err := s.file.WriteAt(s.sealed, s.blocks*sealedBlock); err != nil {
		return err
	}
	s.blocks, s.tail = s.blocks+1, s.tail[:0]
	return nil
}

// WriteTo writes all bytes to w. It leaves the Spool empty, also after an error.
func (s *Spool) WriteTo(w io.Writer) (n int64, err error) {
	defer s.Close()
	for i := int64(0); err == nil && n < s.Len(); i++ {
		plain := s.tail
		if i < s.blocks {
			if _, err = s.file.ReadAt(s.sealed, i*sealedBlock); err == nil {
				plain, err = s.cipher.Open(s.sealed[:0], nonce(i), s.sealed, nil)
			}
			if err != nil {
				return n, fmt.Errorf("read a spooled transfer: %w", err)
			}
		}
		var m int
		m, err = w.Write(plain)
		n += int64(m)
	}
	return n, err
}

// Close drops the bytes and the file. The Spool may be used again.
func (s *Spool) Close() {
	if s.file != nil {
		_ = s.file.Close()
		_ = linkguard.Remove(s.file.Name())
	}
	*s = Spool{Dir: s.Dir}
}
