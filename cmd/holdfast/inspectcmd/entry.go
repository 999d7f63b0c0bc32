package inspectcmd

import (
	"strings"

	"holdfast/cmd/holdfast/cli"
	"holdfast/snapshot"
	"holdfast/vault/view/past"
)

// entry has the fields of a file, folder or other node, apart from its path.
type entry struct {
	Name        string   `json:"name"`                  // the last part of its path
	Type        string   `json:"type"`                  // such as file, dir or symlink
	Size        int64    `json:"size"`                  // in bytes
	Mode        int64    `json:"mode"`                  // the permission bits; with --compat restic, Go's FileMode
	Permissions string   `json:"permissions"`           // as ls -l shows them
	UID         int64    `json:"uid"`                   // the owner's number
	GID         int64    `json:"gid"`                   // the group's number
	User        string   `json:"user"`                  // the owner's name
	Group       string   `json:"group"`                 // the group's name
	Inode       uint64   `json:"inode"`                 // its number on the disk that was backed up
	MTime       cli.Time `json:"mtime,omitzero"`        // when its content last changed
	ATime       cli.Time `json:"atime,omitzero"`        // repeats mtime
	CTime       cli.Time `json:"ctime,omitzero"`        // when its content or metadata last changed
	Target      string   `json:"link_target,omitempty"` // where a symbolic link leads
	ResticLink  string   `json:"linktarget,omitempty"`  // repeats link_target
	DeviceID    *uint64  `json:"device_id,omitempty"`   // only for a hard link
	Links       int      `json:"links,omitempty"`       // 1, or absent for a folder or a hard link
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
