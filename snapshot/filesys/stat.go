package filesys

import (
	"io/fs"
	"os/user"
	"strconv"
	"strings"
	"sync"
	"unicode/utf8"

	"holdfast/snapshot"
)

// Identity is what makes two names one file, and two directories one file system.
// Known is false where the system does not say.
type Identity struct {
	dev, ino, links uint64
	known           bool
}

// Dev returns the number of the device.
func (id Identity) Dev() uint64 { return id.dev }

// Ino returns the number of the inode.
func (id Identity) Ino() uint64 { return id.ino }

// Links returns how many names the file has.
func (id Identity) Links() uint64 { return id.links }

// Known reports whether the system gave the numbers.
func (id Identity) Known() bool { return id.known }

// Owners finds the names of users and groups, each once. It is safe for
// concurrent use.
type Owners struct {
	mu            sync.Mutex
	users, groups map[int64]string
}

// NewOwners returns an empty cache of names.
func NewOwners() *Owners {
	return &Owners{users: map[int64]string{}, groups: map[int64]string{}}
}

// Fill sets the names of a node's user and group from their numbers.
func (o *Owners) Fill(n *snapshot.Node) {
	o.mu.Lock()
	defer o.mu.Unlock()
	n.User = lookup(o.users, n.UID, func(id string) (string, error) {
		u, err := user.LookupId(id)
		if err != nil {
			return "", err
		}
		return u.Username, nil
	})
	n.Group = lookup(o.groups, n.GID, func(id string) (string, error) {
		g, err := user.LookupGroupId(id)
		if err != nil {
			return "", err
		}
		return g.Name, nil
	})
}

func lookup(known map[int64]string, id int64, find func(string) (string, error)) string {
	name, ok := known[id]
	if !ok {
		name, _ = find(strconv.FormatInt(id, 10))
		if len(name) > snapshot.MaxOwner || !utf8.ValidString(name) || strings.ContainsRune(name, 0) {
			name = ""
		}
		known[id] = name
	}
	return name
}

// Meta describes a file by what the system says of it: everything but content,
// link target, tree and extended attributes.
func (o *Owners) Meta(name string, info fs.FileInfo) (snapshot.Node, Identity, bool) {
	mode := ModeOf(info)
	t, ok := snapshot.TypeOf(mode)
	if !ok {
		return snapshot.Node{}, Identity{}, false
	}
	n := snapshot.Node{Name: []byte(name), Type: t, Mode: snapshot.ModeBits(mode), MTime: snapshot.TimeOf(info.ModTime())}
	if t == snapshot.File {
		n.Size = max(info.Size(), 0)
	}
	id := FillSystem(&n, info)
	if id.known {
		o.Fill(&n)
	}
	if id.known && id.links > 1 && t != snapshot.Dir {
		n.Link = [2]int64{int64(id.dev), int64(id.ino)}
	}
	return n, id, true
}
