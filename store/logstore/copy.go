package logstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/zeebo/blake3"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/store"
	"holdfast/store/logs"
)

// Handover is a whole log that another node gives to this one, or a statement.
type Handover struct {
	Name     logs.Name // with its Copy
	Size     int64
	Giver    ident.PublicKey // the node's operator; of a statement, its signer's
	Enrolled bool            // the lane is known to be that of a device
}

// Has reports whether a log, or its stub, is here.
func (s *Store) Has(vault ident.CID, n logs.Name) (has bool) {
	_ = s.change(vault, n, func(_ *lane, e *entry) error {
		has = e.size > 0
		return nil
	})
	return has
}

// Take stores a copy, whatever is fenced, and returns nil only when it survives a crash. Bytes that are not those
// of the name's hash are store.ErrMismatch. A copy that is here is compared and stays.
func (s *Store) Take(ctx context.Context, vault ident.CID, h Handover, r io.Reader) error {
	l, err := s.ensureLane(laneID{vault, h.Name.Lane}, h.Enrolled)
	if err != nil {
		return err
	}
	if h.Giver, err = s.payer(ctx, l, h); err != nil {
		return err
	}
	l.mu.Lock()
	err = unwritable(l.root())
	if err == nil && l.find(h.Name).size == 0 {
		err = l.room(h.Giver, Load{1, h.Size})
	}
	l.mu.Unlock()
	if err != nil {
		return err
	}
	temp, err := linkguard.CreateTemp(l.dir, tempPrefix)
	if err != nil {
		return unwritable(err)
	}
	defer linkguard.Remove(temp.Name()) // or the next Open does
	if err := errors.Join(receive(temp, h, r), temp.Close()); err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if e := l.find(h.Name); e.size > 0 {
		return l.confirm(ctx, e, temp.Name(), h.Size)
	}
	return l.place(h, temp.Name())
}

func receive(f *os.File, h Handover, r io.Reader) error {
	hash := blake3.New()
	if _, err := io.CopyN(io.MultiWriter(diskWriter{f}, hash), r, h.Size); err != nil {
		return fmt.Errorf("receive log: %w", err)
	}
	if logs.CopyOf([ident.HashSize]byte(hash.Sum(nil))) != h.Name.Copy {
		return store.ErrMismatch
	}
	return unwritable(f.Sync())
}

// diskWriter tells the disk's errors from those of the sender's connection.
type diskWriter struct{ f *os.File }

func (w diskWriter) Write(p []byte) (int, error) {
	n, err := w.f.Write(p)
	return n, unwritable(err)
}

// confirm compares a copy with the file that has arrived again: the giver must not rely on one that has decayed.
func (l *lane) confirm(ctx context.Context, e *entry, temp string, size int64) error {
	have, err := l.open(ctx, e)
	if err != nil {
		return err
	}
	defer have.Close()
	again, err := os.Open(temp)
	if err != nil {
		return err
	}
	defer again.Close()
	same, err := Equal(have.Section(0, have.Size), again, size)
	if err == nil && !same {
		return logs.ErrDiverged
	}
	return err
}

// place names the giver first, so that no crash leaves a copy that counts against no operator.
func (l *lane) place(h Handover, temp string) error {
	if err := l.room(h.Giver, Load{1, h.Size}); err != nil {
		return err
	}
	giver := giverName(h.Name, h.Giver)
	err := l.mark(l.path(giver))
	if err == nil {
		err = linkguard.Rename(temp, l.path(h.Name.String()))
	}
	if err == nil {
		err = atomicfile.SyncDir(l.dir)
	}
	if err != nil {
		return errors.Join(unwritable(err), l.remove(h.Name.String()), l.remove(giver))
	}
	l.set(&entry{name: h.Name}, entry{name: h.Name, size: h.Size, written: l.store.config.Now().UnixMilli(), giver: h.Giver})
	return nil
}

// Givers returns, for each uncovered copy of a vault, the operator against whom it counts.
func (s *Store) Givers(vault ident.CID) map[logs.Name]ident.PublicKey {
	givers := map[logs.Name]ident.PublicKey{}
	s.eachActive(vault, func(e *entry) {
		if e.name.Copy != 0 && !e.covered() {
			givers[e.name] = e.giver
		}
	})
	return givers
}
