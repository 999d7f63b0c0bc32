package archiver

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/binary"
	"os"
	"slices"
	"sync"

	"holdfast/internal/system/diskspace"
	"holdfast/internal/system/linkguard"
)

// spoolMemory is how much a spool holds before it needs a file.
const spoolMemory = 4 << 20

// spool keeps bytes until a backup ends: the newest in memory, and the others in a scratch file without a name.
// That file is encrypted, since the source may be on an encrypted disk while the cache is not. It is safe for concurrent use.
type spool struct {
	dir string // for the file; empty is the system's folder for temporary files

	mu      sync.Mutex
	file    *os.File
	cipher  cipher.Block // with a key for this file alone
	written int64        // to the file
	newest  []byte
	err     error // once it is set, nothing more is kept
}

// spooled is the place of some bytes in a spool.
type spooled struct {
	_        struct{} `cbor:",toarray"`
	At, Size int64
}

func (s *spool) add(p []byte) spooled {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.err == nil && len(s.newest)+len(p) > spoolMemory {
		s.err = s.flush()
	}
	if s.err != nil {
		return spooled{}
	}
	at := s.written + int64(len(s.newest))
	if needed := len(s.newest) + len(p); needed > cap(s.newest) && needed > spoolMemory/16 { // append would copy it a dozen times more
		s.newest = slices.Grow(s.newest, max(spoolMemory, needed)-len(s.newest))
	}
	s.newest = append(s.newest, p...)
	return spooled{At: at, Size: int64(len(p))}
}

func (s *spool) flush() (err error) {
	if s.file == nil {
		if s.file, err = linkguard.CreateTemp(s.dir, "folders-"); err != nil {
			return err
		}
		_ = linkguard.Remove(s.file.Name()) // where an open file keeps its name, close removes it
		var key [32]byte
		_, _ = rand.Read(key[:])            // it never fails
		s.cipher, _ = aes.NewCipher(key[:]) // only other sizes are refused
	}
	s.streamAt(s.written).XORKeyStream(s.newest, s.newest)
	if _, err := diskspace.Sparing(s.file).Write(s.newest); err != nil {
		return err
	}
	s.written, s.newest = s.written+int64(len(s.newest)), s.newest[:0]
	return nil
}

// streamAt returns the file's key stream from an offset on.
func (s *spool) streamAt(offset int64) cipher.Stream {
	var counter, skipped [aes.BlockSize]byte
	binary.BigEndian.PutUint64(counter[8:], uint64(offset/aes.BlockSize))
	stream := cipher.NewCTR(s.cipher, counter[:])
	stream.XORKeyStream(skipped[:], skipped[:offset%aes.BlockSize])
	return stream
}

// failure returns why the spool lacks something that it was given; nil if it has all.
func (s *spool) failure() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.err
}

// get returns what add was given.
func (s *spool) get(at spooled) ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.err != nil {
		return nil, s.err
	}
	if from := at.At - s.written; from >= 0 {
		return slices.Clone(s.newest[from : from+at.Size]), nil
	}
	p := make([]byte, at.Size)
	_, err := s.file.ReadAt(p, at.At)
	s.streamAt(at.At).XORKeyStream(p, p)
	return p, err
}

func (s *spool) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.file != nil {
		s.file.Close()
		_ = linkguard.Remove(s.file.Name()) // flush has removed it, except on Windows
	}
	s.file, s.newest = nil, nil
}
