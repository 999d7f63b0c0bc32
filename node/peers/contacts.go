package peers

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"holdfast/internal/system/atomicfile"
	"holdfast/internal/typed"
	"holdfast/p2p"
)

const (
	contactsName  = "peers"
	contactsLimit = 64 << 10
	contactsMost  = 64
	ContactsEvery = 5 * time.Second // how often is looked for new ones
	contactsFull  = time.Minute     // how long they wait for a place where there is none
)

// Contacts is where earlier releases remembered other nodes, one address a line. A node reads
// that file until its address book has others.
type Contacts struct {
	path    string
	All     []string
	written time.Time
}

// ReadContacts reads the file. One that is not there, or cannot be read, says nothing.
func ReadContacts(dir string) (*Contacts, error) {
	c := &Contacts{path: filepath.Join(dir, contactsName)}
	text, err := typed.ReadToCopy(c.path, contactsLimit)
	if err != nil {
		if errors.Is(err, fs.ErrNotExist) {
			err = nil
		}
		return c, err
	}
	c.All = strings.Fields(string(text))
	c.All = c.All[:min(len(c.All), contactsMost)]
	return c, nil
}

// Note writes down what is new, at once while there is room: the node may be killed any moment.
// Of a large network others are reached each time. Subnets share the places.
//
// Deprecated: A host notes addresses in its p2p.Book by itself.
func (c *Contacts) Note(reached []string, now time.Time) error {
	if len(c.All) == contactsMost && now.Sub(c.written).Abs() < contactsFull {
		return nil
	}
	fresh := slices.DeleteFunc(slices.Clone(reached), func(a string) bool { return slices.Contains(c.All, a) })
	if len(fresh) == 0 {
		return nil
	}
	all := append(fresh, c.All...)
	if len(all) > contactsMost {
		all = p2p.InTurns(all, p2p.SourceAt)[:contactsMost]
	}
	if err := atomicfile.WriteOwned(c.path, []byte(strings.Join(all, "\n")+"\n"), 0o600); err != nil {
		return fmt.Errorf("remember nodes: %w", err)
	}
	c.All, c.written = all, now
	return nil
}

// BareAddrs takes the node's name off its addresses.
func BareAddrs(addrs []string) []string {
	out := make([]string, len(addrs))
	for i, a := range addrs {
		out[i], _, _ = strings.Cut(a, "/p2p/")
	}
	return out
}
