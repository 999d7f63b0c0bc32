package inspectcmd

import (
	"fmt"
	"io/fs"
	"strconv"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/internal/prose"
	"holdfast/internal/visible"
	"holdfast/snapshot"
	"holdfast/vault/view/past"
)

// nodeStyle is how ls and find show an entry.
type nodeStyle struct{ long, human bool }

func (s *nodeStyle) add(c *cobra.Command) {
	c.Flags().BoolVarP(&s.long, "long", "l", false, "show mode, owner, size and time")
	c.Flags().BoolVar(&s.human, "human-readable", false, "with --long: show sizes in KiB, MiB and so on")
}

// nodeMessage is printed by ls for each entry.
type nodeMessage struct {
	placedEntry
	StructType string `json:"struct_type"` // always node
}

func (nodeMessage) MessageType() string { return "node" }

func printEntry(a *cli.App, path string, n *snapshot.Node, style nodeStyle) {
	a.ReportFunc(func() cli.Message { return nodeMessage{placedEntry{cli.PathOf(path), entryOf(a, n)}, "node"} }, func() {
		if !style.long {
			a.Printf("%s\n", cli.FileName(path))
			return
		}
		target, size := "", strconv.FormatInt(n.Size, 10)
		if n.Type == snapshot.Symlink {
			target = " -> " + string(n.Target)
		}
		if style.human {
			size = prose.FormatSize(n.Size)
		}
		a.Printf("%s %5d %5d %12s %s %s%s\n", modeText(n), n.UID, n.GID, size, snaps.TimeText(a, n.MTime.Time()), cli.FileName(path), cli.FileName(target))
	})
}

func resticTypeAndMode(n *snapshot.Node) (string, fs.FileMode) {
	mode := fs.FileMode(n.Mode & 0o777)
	for i, bit := range []fs.FileMode{fs.ModeSticky, fs.ModeSetgid, fs.ModeSetuid} {
		if n.Mode&(0o1000<<i) != 0 {
			mode |= bit
		}
	}
	switch n.Type {
	case snapshot.Char:
		return "chardev", mode | fs.ModeDevice | fs.ModeCharDevice
	case snapshot.Block:
		return "dev", mode | fs.ModeDevice
	default:
		kinds := map[snapshot.Type]fs.FileMode{snapshot.Dir: fs.ModeDir, snapshot.Symlink: fs.ModeSymlink, snapshot.Fifo: fs.ModeNamedPipe, snapshot.Socket: fs.ModeSocket}
		return string(n.Type), mode | kinds[n.Type]
	}
}

// printBranches draws what is in a folder. A drawing is for people, so names are escaped in a pipe too.
func printBranches(a *cli.App, entries []*past.Entry, indent string, style nodeStyle) {
	for i, e := range entries {
		branch, below := "├── ", "│   "
		if i == len(entries)-1 {
			branch, below = "└── ", "    "
		}
		label := e.Path
		a.Annotate(func() { label = indent + branch + visible.Text(string(e.Node.Name)) })
		printEntry(a, label, e.Node, style)
		printBranches(a, e.Children, indent+below, style)
	}
}

// ncduEntry is an entry in ncdu's export format.
type ncduEntry struct {
	Name  string `json:"name"`
	UID   int64  `json:"uid"`
	GID   int64  `json:"gid"`
	Mode  int64  `json:"mode"`
	MTime int64  `json:"mtime"`
	*ncduFile
	*ncduHardLink
}

type ncduFile struct {
	Size       int64 `json:"asize"`
	DiskSize   int64 `json:"dsize"`
	NotRegular bool  `json:"notreg"`
}

type ncduHardLink struct {
	Device uint64 `json:"dev"`
	Inode  uint64 `json:"ino"`
	Linked bool   `json:"hlnkc"`
}

// printNcdu writes entries in ncdu's export format, where a folder is an array that begins with itself.
func printNcdu(a *cli.App, entries []*past.Entry) {
	for _, e := range entries {
		n := e.Node
		out := ncduEntry{Name: string(n.Name), UID: n.UID, GID: n.GID, Mode: n.Mode, MTime: max(n.MTime[0], 0)}
		if n.Type == snapshot.Dir {
			a.Printf(",\n[")
			a.EmitElement(out)
			printNcdu(a, e.Children)
			a.Printf("]")
			continue
		}
		out.ncduFile = &ncduFile{n.Size, n.Size, n.Type != snapshot.File}
		if n.Linked() {
			out.ncduHardLink = &ncduHardLink{uint64(n.Link[0]), uint64(n.Link[1]), true}
		}
		a.Printf(",\n")
		a.EmitElement(out)
	}
}

// modeText is what `ls -l` prints.
func modeText(n *snapshot.Node) string {
	kinds := map[snapshot.Type]byte{snapshot.Dir: 'd', snapshot.Symlink: 'l', snapshot.Fifo: 'p', snapshot.Socket: 's', snapshot.Char: 'c', snapshot.Block: 'b'}
	kind, ok := kinds[n.Type]
	if !ok {
		kind = '-'
	}
	return fmt.Sprintf("%c%s", kind, fs.FileMode(n.Mode & 0o777).String()[1:])
}
