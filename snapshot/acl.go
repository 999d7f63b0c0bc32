package snapshot

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io/fs"
	"slices"
	"strings"
)

// Tags of the entries of a POSIX ACL, as Linux stores them in an extended attribute.
const (
	ACLOwner, ACLUser        = 0x01, 0x02
	aclOwningGroup, ACLGroup = 0x04, 0x08
	ACLMask, ACLOther        = 0x10, 0x20
)

// ACL returns the entries of a node's ACL of a kind, access or default; none if it is absent or malformed.
func (n *Node) ACL(kind string) [][]byte {
	const header = "\x02\x00\x00\x00"
	for _, x := range n.Xattrs {
		entries, ok := strings.CutPrefix(string(x.Value), header)
		if ok && string(x.Name) == "system.posix_acl_"+kind && len(entries)%ACLEntry == 0 {
			return slices.Collect(slices.Chunk([]byte(entries), ACLEntry))
		}
	}
	return nil
}

// aclText writes an ACL as tar stores it, with numeric IDs. It is empty if there is none.
func (n *Node) aclText(kind string) string {
	classes := map[uint16]string{ACLOwner: "user", ACLUser: "user", aclOwningGroup: "group", ACLGroup: "group", ACLMask: "mask", ACLOther: "other"}
	var entries []string
	for _, e := range n.ACL(kind) {
		tag, id := binary.LittleEndian.Uint16(e), ""
		if classes[tag] == "" {
			return ""
		}
		if tag == ACLUser || tag == ACLGroup {
			id = fmt.Sprint(binary.LittleEndian.Uint32(e[4:]))
		}
		entries = append(entries, classes[tag]+":"+id+":"+fs.FileMode(e[2] & 7).String()[7:])
	}
	return strings.Join(entries, ",")
}

// ModeWithoutACL is the mode for a tool that drops the ACL. With an ACL the group's bits are its mask,
// which may allow more than the owning group has.
func (n *Node) ModeWithoutACL() int64 {
	for _, e := range n.ACL("access") {
		if binary.LittleEndian.Uint16(e) == aclOwningGroup {
			return n.Mode &^ (int64(^e[2]&7) << 3)
		}
	}
	return n.Mode
}

// ACLEntry is the length of an entry of an ACL: two bytes of tag, two of permissions, and an ID.
const ACLEntry = 8

// CapabilityXattr is the attribute that holds a program's capabilities.
const CapabilityXattr = "security.capability"

// OwnXattrs returns a node's attributes without the labels that each system sets for itself.
func (n *Node) OwnXattrs() []Xattr {
	return slices.DeleteFunc(slices.Clone(n.Xattrs), func(x Xattr) bool {
		return bytes.HasPrefix(x.Name, []byte("security.")) && string(x.Name) != CapabilityXattr
	})
}
