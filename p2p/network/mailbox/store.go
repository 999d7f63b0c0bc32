package mailbox

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/typed"
	"holdfast/internal/wire"
)

// Folder is where a node's folder has the letters.
const Folder = "mailbox"

const (
	fileVersion = 1
	fileLimit   = MaxLetter + 1<<10
)

// room is how many letters a store takes.
type room struct {
	all      int
	subnet   int
	reserved int // for each subnet, from the second half of all
}

// admits is the whole rule of sharing. It displaces no letter.
//
// SPEC: Once half of the mailbox is used, a subnet that has 16 letters gets no more.
func (r room) admits(all, ofSubnet int) bool {
	return all < r.all && ofSubnet < r.subnet && (all < r.all/2 || ofSubnet < r.reserved)
}

// Store is a node's mailbox, one file a letter. It is safe for concurrent use.
type Store struct {
	dir   string
	now   func() time.Time
	doubt func() error
	room  room

	mu      sync.Mutex
	entries []entry
}

type entry struct {
	id      ident.CID
	slot    ident.PublicKey
	expires int64
	subnet  string
}

type letterFile struct {
	V      int64        `cbor:"v"`
	Subnet string       `cbor:"subnet"`
	Letter ident.Signed `cbor:"letter"`
}

// Open reads the letters in dir, which need not exist, and removes damaged ones. With an error the
// store is usable, and lacks what could not be read. While doubt fails, the clock removes no letter.
func Open(dir string, now func() time.Time, doubt func() error) (*Store, error) {
	s := &Store{dir: dir, now: now, doubt: doubt, room: room{all: 4096, subnet: 256, reserved: 16}}
	files, failed := os.ReadDir(dir)
	if errors.Is(failed, fs.ErrNotExist) {
		return s, nil
	}
	for _, file := range files {
		path := filepath.Join(dir, file.Name())
		f, l, err := readLetter(path)
		switch {
		case err == nil && path == s.path(f.Letter.CID()):
			s.entries = append(s.entries, entry{f.Letter.CID(), l.Slot, l.Expires, f.Subnet})
		case err == nil || errors.Is(err, ErrLetter):
			failed = errors.Join(failed, linkguard.Remove(path))
		default:
			failed = errors.Join(failed, err)
		}
	}
	s.sweep()
	return s, failed
}

func (s *Store) path(id ident.CID) string { return filepath.Join(s.dir, id.Hex()) }

func readLetter(path string) (f letterFile, l Letter, err error) {
	p, err := typed.ReadFile(path, fileLimit)
	if err != nil {
		return f, l, err
	}
	if wire.DecodeVersion(p, fileVersion, &f) != nil {
		return f, l, ErrLetter
	}
	l, err = Verify(f.Letter)
	return f, l, err
}

// Put returns nil once the letter is on disk. A letter that is there already counts once.
func (s *Store) Put(signed ident.Signed, subnet string) error {
	l, err := Verify(signed)
	if err != nil {
		return err
	}
	if now := s.now(); l.Expires <= now.Unix() || l.Expires > now.Add(MaxLife).Unix() {
		return ErrLife
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sweep()
	id, inSlot, ofSubnet := signed.CID(), 0, 0
	for _, e := range s.entries {
		if e.id == id {
			if _, _, err := readLetter(s.path(id)); err != nil {
				return s.write(signed, e.subnet)
			}
			return nil
		}
		if e.slot == l.Slot {
			inSlot++
		}
		if e.subnet == subnet {
			ofSubnet++
		}
	}
	if inSlot >= PerSlot {
		return ErrSlotFull
	}
	if !s.room.admits(len(s.entries), ofSubnet) {
		return ErrFull
	}
	if err := s.write(signed, subnet); err != nil {
		return err
	}
	s.entries = append(s.entries, entry{id, l.Slot, l.Expires, subnet})
	return nil
}

func (s *Store) write(signed ident.Signed, subnet string) error {
	p, err := wire.Encode(letterFile{fileVersion, subnet, signed})
	if err == nil {
		err = linkguard.MkdirAll(s.dir, 0o700)
	}
	if err == nil {
		err = atomicfile.SyncDir(filepath.Dir(s.dir))
	}
	if err == nil {
		err = atomicfile.WriteFile(s.path(signed.CID()), p, 0o600)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", ErrStorage, err)
	}
	return nil
}

// Get returns the letters of a slot that have not expired, and can be read.
func (s *Store) Get(slot ident.PublicKey) (letters []ident.Signed) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.now().Unix()
	for _, e := range s.entries {
		if e.slot != slot || e.expires <= now || len(letters) == PerSlot {
			continue
		}
		if f, _, err := readLetter(s.path(e.id)); err == nil {
			letters = append(letters, f.Letter)
		}
	}
	return letters
}

// sweep removes the letters that have expired. One that cannot be removed still counts. The lock is held.
func (s *Store) sweep() {
	if s.doubt() != nil {
		return
	}
	now := s.now().Unix()
	s.entries = slices.DeleteFunc(s.entries, func(e entry) bool {
		if e.expires > now {
			return false
		}
		err := linkguard.Remove(s.path(e.id))
		return err == nil || errors.Is(err, fs.ErrNotExist)
	})
}
