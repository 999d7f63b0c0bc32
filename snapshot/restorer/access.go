package restorer

import (
	"bytes"
	"encoding/binary"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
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
func (o *Options) reopens() bool {
	if o.Delete {
		return true
	}
	return o.Overwrite != IfOutdated && !o.KeepClosed
}

// accessOf returns the owner, mode and attributes of a name; nil for a link, which has no permissions.
func accessOf(f *filesys.Folder, name string, info fs.FileInfo) *snapshot.Node {
	if info == nil || info.Mode()&fs.ModeSymlink != 0 {
		return nil
	}
	now := &snapshot.Node{Mode: snapshot.ModeBits(info.Mode())}
	filesys.FillSystem(now, info)
	now.Xattrs, _ = f.Xattrs(name) // it returns all that can be read
	return now
}

// limitFile applies the rule to a job. The journals of a database hold its data, and so get no more than it has.
func (r *restoring) limitFile(j *restoreJob, v verdict) {
	if r.options.reopens() || j.node.Type == snapshot.Symlink {
		return
	}
	now := j.dir.shared.accessBefore(j.at(), accessOf(j.dir.folder, j.spot.name, j.found))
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
	now := d.shared.accessBefore(d.at, accessOf(d.folder, ".", d.was))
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
func (r *restoring) limit(n, now *snapshot.Node, isEmpty bool) (withheld bool) {
	uid, gid := r.owners.of(n)
	setsOwner := r.asRoot || uid == int64(os.Geteuid())
	if n.Type != snapshot.Dir && !(setsOwner && r.setsGroup(gid)) {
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
	if limitClasses(n, gid, now) {
		withheld = true
	}
	if n.Type == snapshot.Dir {
		withheld = limitAsFolder(n, now) || withheld
	} else {
		keepsOwners := uid == now.UID && gid == now.GID
		withheld = r.limitRights(n, now, keepsOwners) || withheld
	}
	fitACL(n)
	return withheld
}

// limitClasses is limit for the group, the ACL, and the bits of group and others. Gid is the node's group here.
func limitClasses(n *snapshot.Node, gid int64, now *snapshot.Node) (withheld bool) {
	if gid == now.GID && bytes.Equal(groupClassOf(n), groupClassOf(now)) {
		gained := n.Mode & sharedBits &^ now.Mode
		n.Mode &^= gained
		return gained != 0
	}
	wanted, given := grantsOf(n, gid), grantsOf(now, now.GID)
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
	takeXattr(n, accessACL, now)
	return true
}

// limitAsFolder is limit for what a folder lets others do with the files in it.
func limitAsFolder(n *snapshot.Node, now *snapshot.Node) (withheld bool) {
	const othersWrite = 0o002
	if n.Mode&othersWrite != 0 && now.Mode&^n.Mode&stickyBit != 0 {
		withheld = true
		n.Mode |= stickyBit
	}
	if acl := xattrOf(n, defaultACL); acl != nil && !bytes.Equal(acl, xattrOf(now, defaultACL)) {
		withheld = true
		takeXattr(n, defaultACL, now)
	}
	return withheld
}

// limitRights is limit for the rights that a program gives to those who run it.
func (r *restoring) limitRights(n, now *snapshot.Node, keepsOwners bool) (withheld bool) {
	gained := n.Mode & setIDBits
	if keepsOwners {
		gained &^= now.Mode
	}
	n.Mode &^= gained
	capabilities := xattrOf(n, snapshot.CapabilityXattr)
	if r.asRoot && capabilities != nil && !bytes.Equal(capabilities, xattrOf(now, snapshot.CapabilityXattr)) {
		takeXattr(n, snapshot.CapabilityXattr, &snapshot.Node{})
		return true
	}
	return gained != 0
}

// grantee is a user or group in an ACL, a file's group, or everyoneElse.
type grantee struct {
	tag uint16
	id  int64
}

var everyoneElse = grantee{tag: snapshot.ACLOther}

// grants are the three bits of permissions that each has, apart from the owner.
type grants map[grantee]int64

func grantsOf(n *snapshot.Node, gid int64) grants {
	mask := n.Mode >> 3 & 7
	all := grants{everyoneElse: n.Mode & 7, {snapshot.ACLGroup, gid}: n.ModeWithoutACL() >> 3 & 7}
	for _, e := range n.ACL("access") {
		if tag := binary.LittleEndian.Uint16(e); tag == snapshot.ACLUser || tag == snapshot.ACLGroup {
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

// xattrOf returns the value of an attribute; nil if the node lacks it.
func xattrOf(n *snapshot.Node, name string) []byte {
	for _, x := range n.Xattrs {
		if string(x.Name) == name {
			return x.Value
		}
	}
	return nil
}

// takeXattr makes an attribute as it is in another node.
func takeXattr(n *snapshot.Node, name string, from *snapshot.Node) {
	n.Xattrs = slices.DeleteFunc(n.Xattrs, func(x snapshot.Xattr) bool { return string(x.Name) == name })
	if value := xattrOf(from, name); value != nil {
		n.Xattrs = append(n.Xattrs, snapshot.Xattr{Name: []byte(name), Value: value})
		slices.SortFunc(n.Xattrs, func(a, b snapshot.Xattr) int { return bytes.Compare(a.Name, b.Name) })
	}
}

// fitACL writes the mode into the ACL. Setting an ACL sets the mode too, which must not be wider even for a moment.
func fitACL(n *snapshot.Node) {
	entries := n.ACL("access")
	if len(entries) == 0 {
		return
	}
	value := bytes.Clone(xattrOf(n, accessACL))
	shifts := map[uint16]int{snapshot.ACLOwner: 6, snapshot.ACLMask: 3, snapshot.ACLOther: 0}
	for e := range slices.Chunk(value[len(value)-len(entries)*snapshot.ACLEntry:], snapshot.ACLEntry) {
		if shift, ok := shifts[binary.LittleEndian.Uint16(e)]; ok {
			e[2] = byte(n.Mode >> shift & 7)
		}
	}
	takeXattr(n, accessACL, &snapshot.Node{Xattrs: []snapshot.Xattr{{Name: []byte(accessACL), Value: value}}})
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
func (d *place) closeEmptyTarget(n *snapshot.Node) {
	r := d.run
	if r.options.DryRun {
		return
	}
	var now snapshot.Node
	filesys.FillSystem(&now, d.was)
	uid, gid := r.owners.of(n)
	hasOwner := uid == now.UID && gid == now.GID
	if r.asRoot && !hasOwner {
		r.miss(r.base, "owner", d.folder.Self().Chown(int(uid), int(gid)))
	}
	r.miss(r.base, "mode", d.narrow(n))
	if info, err := d.folder.Self().Stat(); err == nil {
		d.was = info
	}
}

// unfinishedMode is that of a new folder until it gets its own. It tells the next run, if this one is killed, that
// no user has closed the folder. The sticky bit means nothing else in a private folder.
const unfinishedMode = fs.ModeSticky | ownerRights

// isUnfinishedFolder reports whether a killed restore has made a folder for a node. A user who closes a sticky folder
// leaves the same mode, so such nodes get their own at once.
func isUnfinishedFolder(info fs.FileInfo, n *snapshot.Node) bool {
	return info != nil && info.Mode()&(fs.ModeSticky|fs.ModePerm) == unfinishedMode && n.Mode&stickyBit == 0
}

// isStream reports whether a file is the output of a command. A snapshot may have those with mode 0644, as restic's do.
// It is a source of its own that was in no file system, and is dated by its backup.
//
// SPEC: Streams come back with mode 0600.
func (r *restoring) isStream(path string, n *snapshot.Node) bool {
	of := r.options.of
	if of == nil || n.Type != snapshot.File || !r.scope.Given()[path] {
		return false
	}
	wasWalked := of.Omitted != nil && !of.Omitted.IsIncomplete()
	return !wasWalked && n.CTime == snapshot.Time{} && !n.MTime.Time().Before(of.Started())
}
