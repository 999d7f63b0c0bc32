package archiver

import (
	"encoding/binary"
	"fmt"
	"reflect"
	"slices"

	"github.com/fxamacker/cbor/v2"

	"holdfast/snapshot"
	"holdfast/snapshot/fileset"
	"holdfast/snapshot/filesys"
)

// walkLog keeps the tree of one pass for the next, because a Sink cannot be read. Folders refer to their subfolders
// by their places in the spool, so the memory does not grow with the tree. Several goroutines may add to it, and one
// reads it afterwards.
type walkLog struct {
	spool     spool
	decoder   cbor.DecMode
	readError error // what could not be read looks absent
}

// loggedFolder is one folder in the log.
type loggedFolder struct {
	_       struct{}  `cbor:",toarray"`
	Parts   []spooled // its tree objects with nodes, in order
	Folders []spooled // the loggedFolder of each node that is a folder, in order
	Recent  []string  // the files that were read so soon after a change that the next one may not show; sorted

	Numbers []byte       // the loggedNumber of each node, in order
	Lost    []string     // the names that are kept from the pass before, because they have gone or cannot be read; sorted
	Rested  bool         // it is stored, with all below it, in a state that it has had
	OnShare bool         // that rests on another machine's clock
	Kind    fileset.Kind // of the fileSet that it is part of
}

// loggedNumber follows a file or folder through renames: its device and inode, or its mtime where the system has neither.
type loggedNumber [2]uint64

const loggedNumberSize = 16

func (f *loggedFolder) addNumber(n loggedNumber) {
	f.Numbers = binary.NativeEndian.AppendUint64(binary.NativeEndian.AppendUint64(f.Numbers, n[0]), n[1])
}

func loggedNumberOf(id filesys.Identity, n *snapshot.Node) loggedNumber {
	if !id.Known() {
		return loggedNumber{uint64(n.MTime[0]), uint64(n.MTime[1])}
	}
	return loggedNumber{id.Dev(), id.Ino()}
}

func newWalkLog(scratch string) *walkLog {
	decoder, _ := cbor.DecOptions{MaxArrayElements: 1<<31 - 1, UTF8: cbor.UTF8DecodeInvalid}.DecMode() // these options are valid
	return &walkLog{spool: spool{dir: scratch}, decoder: decoder}
}

// add logs a folder that is complete.
func (l *walkLog) add(f loggedFolder) spooled {
	p, _ := cbor.Marshal(f) // it has only numbers and strings
	at := l.spool.add(p)
	if l.failure() != nil { // it is of no use now, and copies of databases need the room
		l.close()
	}
	return at
}

// failure returns why the log is not complete; nil if it is.
func (l *walkLog) failure() error { return l.spool.failure() }

// close may be called on nil.
func (l *walkLog) close() {
	if l != nil {
		l.spool.close()
	}
}

// read passes some bytes of the log to a parser.
func (l *walkLog) read(at spooled, parse func([]byte) error) {
	p, err := l.spool.get(at)
	if err == nil {
		err = parse(p)
	}
	if err != nil {
		l.readError = fmt.Errorf("read the scratch file: %w", err)
	}
}

// logCursor reads a logged folder in the order of names. It holds one part at a time. Its nodes must not be changed.
type logCursor struct {
	log    *walkLog
	node   *snapshot.Node // of the folder itself; nil for the root
	folder loggedFolder

	current        *snapshot.Node
	rest           []snapshot.Node // of the part in hand
	parts, folders int             // how many it has come to
	nodes          int
}

func (l *walkLog) open(at spooled, node *snapshot.Node) *logCursor {
	c := &logCursor{log: l, node: node}
	l.read(at, func(p []byte) error { return l.decoder.Unmarshal(p, &c.folder) })
	return c
}

// fromStart returns another cursor for the same folder. Nil stays nil.
func (c *logCursor) fromStart() *logCursor {
	if c == nil {
		return nil
	}
	return &logCursor{log: c.log, node: c.node, folder: c.folder}
}

// next returns the next node, or nil at the end.
func (c *logCursor) next() *snapshot.Node {
	if c == nil {
		return nil
	}
	for ; len(c.rest) == 0 && c.parts < len(c.folder.Parts); c.parts++ {
		c.log.read(c.folder.Parts[c.parts], func(p []byte) error {
			part, err := snapshot.ParseTree(p)
			c.rest = part.Nodes
			return err
		})
	}
	if len(c.rest) == 0 || c.log.readError != nil {
		return nil
	}
	c.current, c.rest = &c.rest[0], c.rest[1:]
	c.nodes++
	if c.current.Type == snapshot.Dir {
		c.folders++
	}
	return c.current
}

// find reads on to a name, and returns its node or nil. A nil cursor has no names.
func (c *logCursor) find(name string) *snapshot.Node {
	if c == nil {
		return nil
	}
	for c.current == nil || string(c.current.Name) < name {
		if c.next() == nil {
			return nil
		}
	}
	if string(c.current.Name) != name {
		return nil
	}
	return c.current
}

// enter is find for a subfolder.
func (c *logCursor) enter(name string) *logCursor {
	n := c.find(name)
	if n == nil || n.Type != snapshot.Dir {
		return nil
	}
	return c.log.open(c.subfolder(), n)
}

// subfolder returns the place of the folder that the cursor has come to last.
func (c *logCursor) subfolder() spooled { return c.folder.Folders[c.folders-1] }

// number returns that of the node that the cursor has come to last.
func (c *logCursor) number() loggedNumber {
	p := c.folder.Numbers[(c.nodes-1)*loggedNumberSize:]
	return loggedNumber{binary.NativeEndian.Uint64(p), binary.NativeEndian.Uint64(p[8:])}
}

func (c *logCursor) wasRecent(name string) bool { return isAmong(c.folder.Recent, name) }

func isAmong(sorted []string, name string) bool {
	_, found := slices.BinarySearch(sorted, name)
	return found
}

// eachFile calls a function for each file in and below the folder, which has that path. It skips the files that are
// the same in another log of that folder, which may be nil.
func (c *logCursor) eachFile(path string, except *logCursor, do func(path string, n *snapshot.Node)) {
	for n := c.next(); n != nil; n = c.next() {
		switch name := string(n.Name); n.Type {
		case snapshot.File:
			if old := except.find(name); old == nil || !reflect.DeepEqual(old, n) {
				do(path+"/"+name, n)
			}
		case snapshot.Dir:
			c.enter(name).eachFile(path+"/"+name, except.enter(name), do)
		}
	}
}
