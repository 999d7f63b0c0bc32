package snapshot

import (
	"encoding/binary"
	"fmt"
	"io/fs"
	"slices"
	"strings"
)

// Tags of the entries of a POSIX ACL, as Linux stores them in an extended attribute.
const (
	aclOwner, aclUser        = 0x01, 0x02
	aclOwningGroup, aclGroup = 0x04, 0x08
	aclMask, aclOther        = 0x10, 0x20
)

// acl returns the entries of a node's ACL of a kind, access or default; none if it is absent or malformed.
func (n *Node) acl(kind string) [][]byte {
	const header = "\x02\x00\x00\x00"
	for _, x := range n.Xattrs {
		entries, ok := strings.CutPrefix(string(x.Value), header)
		if ok && string(x.Name) == "system.posix_acl_"+kind && len(entries)%aclEntry == 0 {
			return slices.Collect(slices.Chunk([]byte(entries), aclEntry))
		}
	}
	return nil
}

// aclText writes an ACL as tar stores it, with numeric IDs. It is empty if there is none.
func (n *Node) aclText(kind string) string {
	classes := map[uint16]string{aclOwner: "user", aclUser: "user", aclOwningGroup: "group", aclGroup: "group", aclMask: "mask", aclOther: "other"}
	var entries []string
	for _, e := range n.acl(kind) {
		tag, id := binary.LittleEndian.Uint16(e), ""
		if classes[tag] == "" {
			return ""
		}
		if tag == aclUser || tag == aclGroup {
			id = fmt.Sprint(binary.LittleEndian.Uint32(e[4:]))
		}
		entries = append(entries, classes[tag]+":"+id+":"+fs.FileMode(e[2] & 7).String()[7:])
	}
	return strings.Join(entries, ",")
}

// modeWithoutACL is the mode for a tool that drops the ACL. With an ACL the group's bits are its mask,
// which may allow more than the owning group has.
func (n *Node) modeWithoutACL() int64 {
	for _, e := range n.acl("access") {
		if binary.LittleEndian.Uint16(e) == aclOwningGroup {
			return n.Mode &^ (int64(^e[2]&7) << 3)
		}
	}
	return n.Mode
}
