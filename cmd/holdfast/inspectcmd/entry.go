package inspectcmd

import (
	"strings"

	"holdfast/cmd/holdfast/cli"
	"holdfast/snapshot"
	"holdfast/vault/view/past"
)

// entry has the fields of a file, folder or other node, apart from its path.
type entry struct {
	Name        string   `json:"name"`
	Type        string   `json:"type"`
	Size        int64    `json:"size"`
	Mode        int64    `json:"mode"` // the permission bits; with --compat restic, Go's FileMode
	Permissions string   `json:"permissions"`
	UID         int64    `json:"uid"`
	GID         int64    `json:"gid"`
	User        string   `json:"user"`
	Group       string   `json:"group"`
	Inode       uint64   `json:"inode"`
	MTime       cli.Time `json:"mtime,omitzero"`
	ATime       cli.Time `json:"atime,omitzero"` // repeats mtime
	CTime       cli.Time `json:"ctime,omitzero"`
	Target      string   `json:"link_target,omitempty"`
	ResticLink  string   `json:"linktarget,omitempty"` // repeats link_target
	DeviceID    *uint64  `json:"device_id,omitempty"`  // only for a hard link
	Links       int      `json:"links,omitempty"`      // 1, or absent for a folder or a hard link
}

func entryOf(a *cli.App, n *snapshot.Node) entry {
	target := strings.ToValidUTF8(string(n.Target), "\uFFFD")
	e := entry{
		Name: strings.ToValidUTF8(string(n.Name), "\uFFFD"), Type: string(n.Type), Size: n.Size, Mode: n.Mode, Permissions: modeText(n),
		UID: n.UID, GID: n.GID, User: n.User, Group: n.Group, Inode: uint64(n.Inode), Target: target, ResticLink: target,
		MTime: cli.Time(n.MTime.Time()), ATime: cli.Time(n.MTime.Time()), CTime: cli.Time(past.ChangeTime(n).Time()),
	}
	if n.Linked() {
		e.DeviceID = new(uint64(n.Link[0]))
	} else if n.Type != snapshot.Dir {
		e.Links = 1
	}
	if a.LikeRestic() {
		name, mode := resticTypeAndMode(n)
		e.Type, e.Mode, e.Permissions = name, int64(mode), mode.String()
	}
	return e
}

// placedEntry is an entry with its path.
type placedEntry struct {
	cli.Path
	entry
}
