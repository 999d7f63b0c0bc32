package restorer

import (
	"context"
	"fmt"
	"maps"
	"os"
	"os/user"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
	"holdfast/snapshot/treepath"
)

// localOwners finds the numbers that users and groups have on this machine. They go by their
// names: the numbers of another machine may be somebody else's here. Where there is no such
// name, and with numeric, the snapshot's numbers count.
type localOwners struct {
	numeric                     bool
	numericUsers, numericGroups bool // numeric for one of the two

	mu            sync.Mutex
	users, groups map[string]int64 // -1: not known here
	missing       map[string]bool
}

// Where a system has its users and groups, as paths in its snapshots.
const (
	userList  = "/etc/passwd"
	groupList = "/etc/group"
)

// chooseOwners decides between names and numbers, before anything is written.
func (r *restoring) chooseOwners(ctx context.Context, root seal.ChunkID, subpath string) {
	o := &r.owners
	o.numeric = o.numeric || r.bringsUsers(ctx, root, subpath)
	o.numericUsers = r.replacesOlder(ctx, root, subpath, userList)
	o.numericGroups = r.replacesOlder(ctx, root, subpath, groupList)
}

// replacesOlder reports whether IfNewer or IfOutdated is going to replace this machine's list of users or groups.
func (r *restoring) replacesOlder(ctx context.Context, root seal.ChunkID, subpath, list string) bool {
	dependsOnFile := r.options.Overwrite == IfNewer || r.options.Overwrite == IfOutdated
	if !dependsOnFile || r.options.KeepOlder {
		return false
	}
	if !strings.HasPrefix(list+"/", treepath.Join(subpath)+"/") || !r.inPlace() {
		return false
	}
	n, err := snapshot.Find(ctx, r.src, root, list)
	if err != nil {
		return false
	}
	info, err := os.Stat(list)
	if err != nil {
		return false
	}
	isOlder := info.ModTime().Before(n.MTime.Time())
	if r.options.Overwrite == IfOutdated {
		item := existingItem{in: filesys.FolderByPath(path.Dir(list)), name: path.Base(list), path: list, info: info}
		found, _ := r.originOf(ctx, item, n) // the walk meets the same error
		isOlder = found == inEarlier
	}
	return isOlder && r.selects(strings.TrimPrefix(list, r.base))
}

// bringsUsers reports whether the users of the snapshot's machine are restored as well: with a
// whole system, wherever it is put together, or into their place here. Then the snapshot's
// numbers are right, whatever this machine calls them until then.
func (r *restoring) bringsUsers(ctx context.Context, root seal.ChunkID, subpath string) bool {
	if len(r.options.Paths) == 0 || !strings.HasPrefix(userList+"/", treepath.Join(subpath)+"/") {
		return false
	}
	brings := r.base == "" && r.scope.Given()[""]
	if r.inPlace() {
		_, err := snapshot.Find(ctx, r.src, root, userList) // a backup for a move to another machine may exclude it
		brings = err == nil && (r.options.Overwrite == IfChanged || r.options.Overwrite == Always)
	}
	return brings && r.selects(strings.TrimPrefix(userList, r.base)) // last: a pattern that selects counts as used
}

// lookUpOwner lets a dry run, which sets no owner, name the unknown ones as the real run would.
func (r *restoring) lookUpOwner(n *snapshot.Node) {
	if r.options.DryRun {
		r.owners.of(n)
	}
}

// setsGroup reports whether this user may give things that group.
func (r *restoring) setsGroup(gid int64) bool {
	groups, _ := os.Getgroups() // without them the user's own remains
	return r.asRoot || slices.Contains(append(groups, os.Getegid()), int(gid))
}

// of returns the owner that a node has here.
func (o *localOwners) of(n *snapshot.Node) (uid, gid int64) {
	if o.numeric {
		return n.UID, n.GID
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.users == nil {
		o.users, o.groups, o.missing = map[string]int64{}, map[string]int64{}, map[string]bool{}
	}
	owner, group := n.User, n.Group
	if o.numericUsers {
		owner = ""
	}
	if o.numericGroups {
		group = ""
	}
	uid = o.find(o.users, "user", owner, n.UID, func(name string) (string, error) {
		u, err := user.Lookup(name)
		if err != nil {
			return "", err
		}
		return u.Uid, nil
	})
	gid = o.find(o.groups, "group", group, n.GID, func(name string) (string, error) {
		g, err := user.LookupGroup(name)
		if err != nil {
			return "", err
		}
		return g.Gid, nil
	})
	return uid, gid
}

func (o *localOwners) find(known map[string]int64, kind, name string, number int64, look func(string) (string, error)) int64 {
	if name == "" {
		return number
	}
	id, ok := known[name]
	if !ok {
		id = -1
		if text, err := look(name); err == nil {
			if n, err := strconv.ParseInt(text, 10, 64); err == nil && n >= 0 && n <= snapshot.MaxID {
				id = n
			}
		}
		known[name] = id
	}
	if id >= 0 {
		return id
	}
	if len(o.missing) < maxUnset {
		o.missing[fmt.Sprintf("%s %s (%d)", kind, name, number)] = true
	}
	return number
}

// unknown lists the names that were not found.
func (o *localOwners) unknown() []string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Sorted(maps.Keys(o.missing))
}
