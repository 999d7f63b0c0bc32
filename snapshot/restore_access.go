package snapshot

import (
	"bytes"
	"encoding/binary"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// This file holds the rule for the permissions of what is in the target already. It works on the node that is to be
// restored, so all that sets metadata follows it.
//
// SPEC: Without `--overwrite` or `--delete`, what exists gains no access for group or others.

const (
	sharedBits = 0o077 // of group and others
	stickyBit  = 0o1000
	setIDBits  = 0o6000

	accessACL  = "system.posix_acl_access"
	defaultACL = "system.posix_acl_default"
)

// reopens reports whether what exists gets the snapshot's permissions in full.
func (o *RestoreOptions) reopens() bool {
	if o.Delete {
		return true
	}
	return o.Overwrite != IfOutdated && !o.KeepClosed
}

// accessOf returns the owner, mode and attributes of a name; nil for a link, which has no permissions.
func (f *folder) accessOf(name string, info fs.FileInfo) *Node {
	if info == nil || info.Mode()&fs.ModeSymlink != 0 {
		return nil
	}
	now := &Node{Mode: modeBits(info.Mode())}
	fillSystem(now, info)
	now.Xattrs, _ = f.xattrs(name) // it returns all that can be read
	return now
}

// limitFile applies the rule to a job. The journals of a database hold its data, and so get no more than it has.
func (r *restoring) limitFile(j *restoreJob, v verdict) {
	if r.options.reopens() || j.node.Type == Symlink {
		return
	}
	now := j.dir.shared.accessBefore(j.at(), j.dir.folder.accessOf(j.spot.name, j.found))
	if now == nil {
		return
	}
	for i := range j.journals() {
		r.limit(&j.unit.journals[i].node, now, false)
	}
	if v != toKeep && v != toWrite {
		return
	}
	limited := j.node
	withheld := r.limit(&limited, now, false)
	if withheld {
		r.noteClosed(j.at())
	}
	if withheld || !j.node.Linked() { // names become one file only if their nodes agree
		j.node = limited
	}
}

// limitFolder applies the rule to a directory that was there, and is listed.
func (d *place) limitFolder() {
	r := d.run
	if r.options.reopens() {
		return
	}
	now := d.shared.accessBefore(d.at, d.folder.accessOf(".", d.was))
	if now == nil || d.keepsMeta() {
		return
	}
	d.handedOver = d.before.isEmpty()
	if r.limit(&d.node, now, d.handedOver) && r.options.First == nil { // the full pass comes here again
		r.noteClosed(d.at)
	}
}

// limit takes from a node what it would grant beyond now, and reports whether there was any such thing.
// An empty folder may leave root's hands: it was made for what is restored.
func (r *restoring) limit(n, now *Node, isEmpty bool) (withheld bool) {
	uid, gid := r.owners.of(n)
	setsOwner := r.asRoot || uid == int64(os.Geteuid())
	if n.Type != Dir && !(setsOwner && r.setsGroup(gid)) {
		n.Mode &^= setIDBits // as applyMeta does
	}
	if !r.setsGroup(gid) {
		gid, n.GID, n.Group = now.GID, now.GID, ""
	}
	n.Xattrs = slices.Clone(n.Xattrs)

	takesFromRoot := r.asRoot && now.UID == 0 && uid != 0
	if takesFromRoot && !isEmpty {
		withheld = true
		n.UID, n.User = 0, ""
	}
	if n.limitClasses(gid, now) {
		withheld = true
	}
	if n.Type == Dir {
		withheld = n.limitAsFolder(now) || withheld
	} else {
		keepsOwners := uid == now.UID && gid == now.GID
		withheld = r.limitRights(n, now, keepsOwners) || withheld
	}
	n.fitACL()
	return withheld
}

// limitClasses is limit for the group, the ACL, and the bits of group and others. Gid is the node's group here.
func (n *Node) limitClasses(gid int64, now *Node) (withheld bool) {
	if gid == now.GID && bytes.Equal(n.groupClass(), now.groupClass()) {
		gained := n.Mode & sharedBits &^ now.Mode
		n.Mode &^= gained
		return gained != 0
	}
	wanted, given := n.grants(gid), now.grants(now.GID)
	if given.covers(wanted) {
		return false
	}
	// The group and the ACL stay. Their users keep only what the snapshot gives them too, since restored
	// files may be private by their folder alone.
	group, other := now.Mode>>3&7, now.Mode&7
	for who := range given {
		if who != everyoneElse {
			group &= wanted.of(who)
		}
	}
	for who, bits := range wanted {
		if _, isNamed := given[who]; !isNamed || who == everyoneElse {
			other &= bits
		}
	}
	n.Mode = n.Mode&^sharedBits | group<<3 | other
	n.GID, n.Group = now.GID, ""
	n.takeXattr(accessACL, now)
	return true
}

// limitAsFolder is limit for what a folder lets others do with the files in it.
func (n *Node) limitAsFolder(now *Node) (withheld bool) {
	const othersWrite = 0o002
	if n.Mode&othersWrite != 0 && now.Mode&^n.Mode&stickyBit != 0 {
		withheld = true
		n.Mode |= stickyBit
	}
	if acl := n.xattr(defaultACL); acl != nil && !bytes.Equal(acl, now.xattr(defaultACL)) {
		withheld = true
		n.takeXattr(defaultACL, now)
	}
	return withheld
}

// limitRights is limit for the rights that a program gives to those who run it.
func (r *restoring) limitRights(n, now *Node, keepsOwners bool) (withheld bool) {
	gained := n.Mode & setIDBits
	if keepsOwners {
		gained &^= now.Mode
	}
	n.Mode &^= gained
	capabilities := n.xattr(capabilityXattr)
	if r.asRoot && capabilities != nil && !bytes.Equal(capabilities, now.xattr(capabilityXattr)) {
		n.takeXattr(capabilityXattr, &Node{})
		return true
	}
	return gained != 0
}

// grantee is a user or group in an ACL, a file's group, or everyoneElse.
type grantee struct {
	tag uint16
	id  int64
}

var everyoneElse = grantee{tag: aclOther}

// grants are the three bits of permissions that each has, apart from the owner.
type grants map[grantee]int64

func (n *Node) grants(gid int64) grants {
	mask := n.Mode >> 3 & 7
	all := grants{everyoneElse: n.Mode & 7, {aclGroup, gid}: n.modeWithoutACL() >> 3 & 7}
	for _, e := range n.acl("access") {
		if tag := binary.LittleEndian.Uint16(e); tag == aclUser || tag == aclGroup {
			all[grantee{tag, int64(binary.LittleEndian.Uint32(e[4:]))}] |= int64(e[2]) & mask
		}
	}
	return all
}

// of returns what a grantee has for certain. One that is not named may be in any class.
func (g grants) of(who grantee) int64 {
	if bits, isNamed := g[who]; isNamed {
		return bits
	}
	common := int64(7)
	for _, bits := range g {
		common &= bits
	}
	return common
}

// covers reports whether no user would gain if other took the place of g.
func (g grants) covers(other grants) bool {
	for who, bits := range other {
		if bits&^g.of(who) != 0 {
			return false
		}
	}
	for who, bits := range g {
		if _, isNamed := other[who]; !isNamed && other[everyoneElse]&^bits != 0 {
			return false
		}
	}
	return true
}

// xattr returns the value of an attribute; nil if the node lacks it.
func (n *Node) xattr(name string) []byte {
	for _, x := range n.Xattrs {
		if string(x.Name) == name {
			return x.Value
		}
	}
	return nil
}

// takeXattr makes an attribute as it is in another node.
func (n *Node) takeXattr(name string, from *Node) {
	n.Xattrs = slices.DeleteFunc(n.Xattrs, func(x Xattr) bool { return string(x.Name) == name })
	if value := from.xattr(name); value != nil {
		n.Xattrs = append(n.Xattrs, Xattr{Name: []byte(name), Value: value})
		slices.SortFunc(n.Xattrs, func(a, b Xattr) int { return bytes.Compare(a.Name, b.Name) })
	}
}

// fitACL writes the mode into the ACL. Setting an ACL sets the mode too, which must not be wider even for a moment.
func (n *Node) fitACL() {
	entries := n.acl("access")
	if len(entries) == 0 {
		return
	}
	value := bytes.Clone(n.xattr(accessACL))
	shifts := map[uint16]int{aclOwner: 6, aclMask: 3, aclOther: 0}
	for e := range slices.Chunk(value[len(value)-len(entries)*aclEntry:], aclEntry) {
		if shift, ok := shifts[binary.LittleEndian.Uint16(e)]; ok {
			e[2] = byte(n.Mode >> shift & 7)
		}
	}
	n.takeXattr(accessACL, &Node{Xattrs: []Xattr{{Name: []byte(accessACL), Value: value}}})
}

// noteClosed counts something that stays more closed than the snapshot has it, by its path in the target.
func (r *restoring) noteClosed(at string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.sum.Closed++
	if r.sum.ClosedPath == "" {
		r.sum.ClosedPath = filepath.Join(r.options.Target, at)
	}
}

// isEmpty reports whether a folder has nothing but what a new disk or a restore puts there.
func (l *listing) isEmpty() bool {
	isContent := func(name string) bool { return name != "lost+found" && !strings.HasPrefix(name, tempPrefix) }
	return !slices.ContainsFunc(l.names, isContent)
}

// closeEmptyTarget makes the target no more open than the folder that it stands for. That is done before the first
// write, because the next run finds the target filled if this one is killed.
//
// SPEC: A target that is empty, or has only `lost+found`, loses the permissions that the restored folder lacks, and gains none.
func (d *place) closeEmptyTarget(n *Node) {
	r := d.run
	if r.options.DryRun {
		return
	}
	var now Node
	fillSystem(&now, d.was)
	uid, gid := r.owners.of(n)
	hasOwner := uid == now.UID && gid == now.GID
	if r.asRoot && !hasOwner {
		r.miss(r.base, "owner", d.folder.self.Chown(int(uid), int(gid)))
	}
	r.miss(r.base, "mode", d.narrow(n))
	if info, err := d.folder.self.Stat(); err == nil {
		d.was = info
	}
}

// unfinishedMode is that of a new folder until it gets its own. It tells the next run, if this one is killed, that
// no user has closed the folder. The sticky bit means nothing else in a private folder.
const unfinishedMode = fs.ModeSticky | ownerRights

// isUnfinishedFolder reports whether a killed restore has made a folder for a node. A user who closes a sticky folder
// leaves the same mode, so such nodes get their own at once.
func isUnfinishedFolder(info fs.FileInfo, n *Node) bool {
	return info != nil && info.Mode()&(fs.ModeSticky|fs.ModePerm) == unfinishedMode && n.Mode&stickyBit == 0
}

// isStream reports whether a file is the output of a command. Earlier versions and restic stored those with mode 0644.
// It is a source of its own that was in no file system, and is dated by its backup.
//
// SPEC: Streams come back with mode 0600.
func (r *restoring) isStream(path string, n *Node) bool {
	of := r.options.of
	if of == nil || n.Type != File || !r.scope.given[path] {
		return false
	}
	wasWalked := of.Omitted != nil && !of.Omitted.isIncomplete()
	return !wasWalked && n.CTime == Time{} && !n.MTime.Time().Before(of.Started())
}
