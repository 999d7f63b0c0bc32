package restic

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"strings"
	"time"

	"holdfast/snapshot"
)

// node is an entry of a tree blob. Its size is not read: some versions of restic record 0 for a stream.
type node struct {
	Name, Type           string
	Mode                 fs.FileMode
	MTime                time.Time
	UID, GID             uint32
	User, Group          string
	Inode, Links, Device uint64
	DeviceID             uint64 `json:"device_id"`
	LinkTarget           string
	RawTarget            []byte `json:"linktarget_raw"` // if it is not UTF-8
	Xattrs               []struct {
		Name  string
		Value []byte
	} `json:"extended_attributes"`
	Windows map[string]json.RawMessage `json:"generic_attributes"`
	Content []ID
	Subtree ID
}

// parseTree returns the entries with their real names, sorted by these.
func parseTree(p []byte) ([]node, error) {
	var tree struct{ Nodes []node }
	if err := decode(p, &tree); err != nil {
		return nil, err
	}
	for i := range tree.Nodes {
		n := &tree.Nodes[i]
		name, err := strconv.Unquote(`"` + n.Name + `"`) // names are escaped as in Go, and then as in JSON
		if err != nil {
			return nil, fmt.Errorf("%w: the name %.80q is badly escaped", ErrDamaged, n.Name)
		}
		n.Name = name
	}
	slices.SortFunc(tree.Nodes, func(a, b node) int { return strings.Compare(a.Name, b.Name) })
	for i := 1; i < len(tree.Nodes); i++ {
		if name := tree.Nodes[i].Name; name == tree.Nodes[i-1].Name {
			return nil, fmt.Errorf("%w: the name %.80q appears twice", ErrDamaged, name)
		}
	}
	return tree.Nodes, nil
}

// irregular reports whether an entry is of no known kind.
func (n *node) irregular() bool { return n.Type == "irregular" || n.Type == "" }

// metadata converts all but content and subtree. The result is not validated. It has no ctime and
// inode, so no later backup takes a file for unchanged on the word of another program.
func (n *node) metadata() snapshot.Node {
	out := snapshot.Node{
		Name: []byte(n.Name), Type: snapshot.Type(n.Type), Mode: permissions(n.Mode), MTime: snapshot.TimeOf(n.MTime),
		UID: int64(n.UID), GID: int64(n.GID), User: n.User, Group: n.Group,
	}
	switch n.Type {
	case "dev":
		out.Type, out.Dev = snapshot.Block, deviceNumber(n.Device)
	case "chardev":
		out.Type, out.Dev = snapshot.Char, deviceNumber(n.Device)
	case "symlink":
		if out.Target = n.RawTarget; len(out.Target) == 0 {
			out.Target = []byte(n.LinkTarget)
		}
	}
	if n.Links > 1 && out.Type != snapshot.Dir {
		out.Link = [2]int64{int64(n.DeviceID), int64(n.Inode)}
	}
	for _, x := range n.Xattrs {
		out.Xattrs = append(out.Xattrs, snapshot.Xattr{Name: []byte(x.Name), Value: append([]byte{}, x.Value...)})
	}
	slices.SortStableFunc(out.Xattrs, func(a, b snapshot.Xattr) int { return bytes.Compare(a.Name, b.Name) })
	return out
}

func permissions(m fs.FileMode) int64 {
	bits := int64(m.Perm())
	for i, special := range []fs.FileMode{fs.ModeSticky, fs.ModeSetgid, fs.ModeSetuid} {
		if m&special != 0 {
			bits |= 0o1000 << i
		}
	}
	return bits
}

// deviceNumber converts Linux's dev_t. A repository does not say which system wrote it.
func deviceNumber(dev uint64) int64 {
	major := dev>>8&0xfff | dev>>32&0x7ffff000
	minor := dev&0xff | dev>>12&0xffffff00
	return int64(major<<32 | minor)
}
