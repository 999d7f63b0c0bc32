package catalog

import (
	"path"

	"holdfast/internal/ident"
	"holdfast/vault/datakind"
)

// Kind says whether it is a backup, or has objects from put. A closed one counts as a backup.
func (s Snapshot) Kind() datakind.Kind {
	if s.objectCount() > 0 {
		return datakind.Objects
	}
	return datakind.Snapshots
}

// Items returns how many items of its Kind it stands for.
func (s Snapshot) Items() int64 { return int64(max(1, s.objectCount())) }

// UnreadCount is Info.Stats.Unread, also of a brief snapshot.
func (s Snapshot) UnreadCount() int64 { return max(s.Info.Stats.Unread, s.unread) }

func (s Snapshot) objectCount() int {
	if s.Info.Object.Defined() {
		return max(1, len(s.Info.Objects))
	}
	return s.objects
}

// ObjectsByPath returns the CIDs of its objects from put, by their paths in its tree. It is empty for a brief snapshot.
func (s Snapshot) ObjectsByPath() map[string]ident.CID {
	all, ids := map[string]ident.CID{}, s.Info.Objects
	if len(ids) == 0 && s.Info.Object.Defined() {
		ids = []ident.CID{s.Info.Object}
	}
	for i, id := range ids[:min(len(ids), len(s.Info.Paths))] {
		all[path.Clean("/"+string(s.Info.Paths[i]))] = id
	}
	return all
}

// CountKinds returns how many backups, and how many objects from put, some snapshots are.
func CountKinds(all []Snapshot) (snapshots, objects int64) {
	for _, s := range all {
		if s.Kind() == datakind.Objects {
			objects += s.Items()
		} else {
			snapshots++
		}
	}
	return snapshots, objects
}
