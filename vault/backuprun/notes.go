package backuprun

import (
	"sync"

	"holdfast/internal/system/linkguard"
	"holdfast/internal/wire"
	"holdfast/vault/local/statefile"
)

// This file holds the one file in which a machine remembers what its sources held. It spares a backup the walk of the
// last snapshot, and a device that may not read has nothing else.

// notesContent is what the file has.
type notesContent struct {
	Jobs []censusNote `cbor:"jobs"` // the one that ran last comes last

	// Held has a row for each path or disk with data; see heldRow. Long lists have rows apart, since they would displace all others.
	Held      []byte `cbor:"held,omitempty"`
	HeldLists []byte `cbor:"held_lists,omitempty"`
	// Mounts lists the mount points that backups have passed, newest first, each ended by a zero byte.
	Mounts []byte `cbor:"mounts,omitempty"`

	Folders []folderNote `cbor:"folders,omitempty"` // newest first
}

// mostHeldBytes limits each of Held, HeldLists and Mounts.
const mostHeldBytes = 1 << 20

// separateFiles names the files that may still have some of the content.
func (c *notesContent) separateFiles() map[statefile.Kind]*[]byte {
	return map[statefile.Kind]*[]byte{statefile.Held: &c.Held, statefile.HeldLists: &c.HeldLists, statefile.Mounts: &c.Mounts}
}

// sourceNotes reads the file once, so it is for one command. It is safe for concurrent use.
type sourceNotes struct {
	dir string // beside the profile, and not in the cache: without the notes no disk is missed

	mu      sync.Mutex
	content *notesContent // nil until it is read
}

func (s session) openNotes() *sourceNotes {
	return &sourceNotes{dir: s.Replica.Home.VaultDir(s.Replica.Profile.Name)}
}

// read returns content that the caller must not change. A damaged file is as good as none.
func (n *sourceNotes) read() notesContent {
	n.mu.Lock()
	defer n.mu.Unlock()
	return *n.load()
}

func (n *sourceNotes) load() *notesContent {
	if n.content != nil {
		return n.content
	}
	n.content = &notesContent{}
	if p, _, err := statefile.Censuses.In(n.dir).Load(); err != nil || wire.Decode(p, n.content) != nil {
		n.content = &notesContent{}
	}
	for kind, field := range n.content.separateFiles() {
		if p, _, _ := kind.In(n.dir).Load(); len(p) > 0 {
			*field = p
		}
	}
	return n.content
}

// edit saves a change so that it survives a power cut, after which a disk is most likely not mounted. It needs the
// writer's lock. If there is no room for all jobs, those go that ran longest ago.
func (n *sourceNotes) edit(change func(*notesContent)) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	c, file := n.load(), statefile.Censuses.In(n.dir)
	change(c)
	p, err := c.encode(file.Limit)
	if err == nil {
		err = file.Save(p)
	}
	if err != nil {
		return err
	}
	for kind := range c.separateFiles() {
		_ = linkguard.Remove(kind.In(n.dir).Path) // most often there is none
	}
	return nil
}

func (c *notesContent) encode(limit int) ([]byte, error) {
	if c.Jobs == nil {
		c.Jobs = []censusNote{}
	}
	for ; ; c.Jobs = c.Jobs[len(c.Jobs)/8+1:] {
		if p, err := wire.Encode(c); err != nil || len(p) <= limit || len(c.Jobs) == 0 {
			return p, err
		}
	}
}
