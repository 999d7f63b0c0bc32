package addressbook

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/system/lockfile"
	"holdfast/internal/system/owner"
	"holdfast/internal/typed"
	"holdfast/internal/wire"
	"holdfast/p2p"
)

// Name is the book's file in a folder.
const Name = "addresses"

const (
	fileVersion = 1
	fileLimit   = 4 << 20
	lockWait    = 2 * time.Second // a writer that was stopped keeps its lock
	lockEvery   = 5 * time.Millisecond
)

// Book is the address book in a folder. It implements p2p.Book. While the folder does not exist, nothing is noted.
type Book struct {
	Dir string
	// Shared is the folder of the other book on this machine: the node's for a user, and the user's for a node.
	// That book is read too. It is told of the networks that it knows already, if it can be written.
	Shared string
}

// Read implements p2p.Book. A book that is missing or damaged is empty.
func (b Book) Read(network string, nodes []ident.PublicKey) []p2p.Listing {
	own, _ := read(b.Dir).split(network, nodes)
	shared, _ := read(b.Shared).split(network, slices.Concat(nodes, keysOf(own)))
	return combine(own, shared, 2*provedOfOne)
}

// Note implements p2p.Book.
func (b Book) Note(network string, named []ident.PublicKey, met []p2p.Listing) error {
	nodes := slices.Concat(named, keysOf(met))
	note := func(c contents) (contents, bool) { return c.with(network, nodes, met) }
	if known, _ := read(b.Shared).split(network, nodes); len(known) > 0 {
		_ = change(b.Shared, note) // its owner can read this book instead
	}
	if err := change(b.Dir, note); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("write address book: %w", err)
	}
	return nil
}

func read(dir string) contents {
	if dir == "" {
		return contents{}
	}
	p, _ := typed.ReadFile(filepath.Join(dir, Name), fileLimit) // parse refuses what a failure leaves
	return parse(p)
}

// parse reads a file that begins with the CID of its rest.
func parse(p []byte) (c contents) {
	sum, err := ident.CIDFromBytes(p[:min(len(p), ident.CIDSize)])
	if err != nil || sum != ident.SumRaw(p[ident.CIDSize:]) || wire.DecodeVersion(p[ident.CIDSize:], fileVersion, &c) != nil {
		return contents{}
	}
	return c
}

// encode leaves out the oldest networks if the file would be too long.
func (c contents) encode() ([]byte, error) {
	for c.V = fileVersion; ; c.Networks = c.Networks[:len(c.Networks)-1] {
		p, err := wire.Encode(c)
		if err != nil || ident.CIDSize+len(p) <= fileLimit {
			return append(ident.SumRaw(p).Bytes(), p...), err
		}
	}
}

// change replaces a book by what edit makes of it. A killed writer leaves the old or the new book, and no lock.
func change(dir string, edit func(contents) (_ contents, changed bool)) error {
	if _, changed := edit(read(dir)); !changed || dir == "" {
		return nil
	}
	path := filepath.Join(dir, Name)
	unlock, err := lock(path + ".lock")
	if err != nil {
		return err
	}
	defer unlock()
	left, _ := filepath.Glob(filepath.Join(dir, "."+Name+".*.tmp")) // by killed writers; they do no harm
	for _, tmp := range left {
		_ = linkguard.Remove(tmp)
	}
	next, _ := edit(read(dir))
	p, err := next.encode()
	if err != nil {
		return err
	}
	return atomicfile.WriteOwned(path, p, 0o600)
}

// lock waits for a lock file. One that root makes in a service's folder belongs to the service.
func lock(path string) (unlock func(), err error) {
	if f, err := linkguard.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600); err == nil {
		if err := errors.Join(f.Close(), owner.Take(path)); err != nil {
			return nil, err
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), lockWait)
	defer cancel()
	l := lockfile.New(path)
	if _, err := l.TryLockContext(ctx, lockEvery); err != nil {
		return nil, fmt.Errorf("lock %s: %w", path, err)
	}
	return func() { _ = l.Unlock() }, nil // closing the file ends the lock in any case
}
