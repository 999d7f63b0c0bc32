package peers

import (
	"errors"
	"io/fs"
	"path/filepath"
	"strings"

	"holdfast/internal/typed"
)

const (
	contactsName  = "peers"
	contactsLimit = 64 << 10
	contactsMost  = 64
)

// Contacts is a file that may list other nodes, one address a line. A node reads
// that file until its address book has others.
type Contacts struct {
	All []string
}

// ReadContacts reads the file. One that is not there, or cannot be read, says nothing.
func ReadContacts(dir string) (*Contacts, error) {
	c := &Contacts{}
	text, err := typed.ReadToCopy(filepath.Join(dir, contactsName), contactsLimit)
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

// BareAddrs takes the node's name off its addresses.
func BareAddrs(addrs []string) []string {
	out := make([]string, len(addrs))
	for i, a := range addrs {
		out[i], _, _ = strings.Cut(a, "/p2p/")
	}
	return out
}
