package storecmd

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/internal/prose"
	"holdfast/node/ownstore"
)

// folderMessage is printed by store list for each folder, and at the end of store add and store replace.
type folderMessage struct {
	Path      string             `json:"path"`                // of the folder
	Disk      int                `json:"disk"`                // folders on one device have the same number
	Present   bool               `json:"present"`             // the folder is there
	Condition ownstore.Condition `json:"condition"`           // present, absent, hung or unwritable
	Free      int64              `json:"free_bytes"`          // on its disk
	Seats     []seatJSON         `json:"seats"`               // the store's nodes in it
	VolumeOf  string             `json:"volume_of,omitempty"` // the seat to which the folder adds space
}

func (folderMessage) MessageType() string { return "store_folder" }

type seatJSON struct {
	Name    string `json:"name"`    // of the seat
	Dir     string `json:"dir"`     // for --dir of holdfast node
	Port    int    `json:"port"`    // on which it listens
	Running bool   `json:"running"` // it runs now
}

func (w Work) listCommand(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "list the store's folders and their state, without starting it", Args: cli.Exactly(0),
		Example: "  holdfast store list",
		RunE:    w.onStore(a, func(ctx context.Context, m *machine, _ []string) error { return m.list(ctx) }),
	}
}

func (m *machine) list(ctx context.Context) (err error) {
	if m.layout, err = m.store.Layout(); err != nil {
		return err
	}
	mounted, _ := m.layout.AsMounted()
	for _, f := range ownstore.Survey(ctx, mounted) {
		described := m.describe(ctx, f)
		m.Report(described, func() { m.print(described) })
	}
	return nil
}

func (m *machine) describe(ctx context.Context, f ownstore.FolderState) folderMessage {
	l := m.layout
	d := folderMessage{Path: f.Path, Disk: f.Disk, Present: f.Space != "", Condition: f.Condition, Free: f.Free, Seats: []seatJSON{}}
	if f.VolumeOf > 0 {
		d.VolumeOf = l.Seats[f.VolumeOf-1].Name()
	}
	for _, seat := range l.In(f.Folder) {
		d.Seats = append(d.Seats, seatJSON{seat.Name(), l.NodeDir(seat), seat.Port, d.Present && m.store.Check(ctx, l, seat) == nil})
	}
	return d
}

// partOf says how much of the store a folder holds, and whether that runs.
func partOf(f folderMessage) string {
	if f.VolumeOf != "" {
		return "adds space to the store"
	}
	isStopped := slices.ContainsFunc(f.Seats, func(seat seatJSON) bool { return !seat.Running })
	return "holds " + thisstore.Share(len(f.Seats)) + " of the store" + prose.Mark(isStopped, "; not running")
}

func (m *machine) print(f folderMessage) {
	state := "MISSING"
	if f.Present {
		state = prose.FormatSize(f.Free) + " free" + prose.Mark(f.Condition == ownstore.FolderUnwritable, ", NOT WRITABLE")
	} else if f.Condition == ownstore.FolderHung {
		state = "DOES NOT ANSWER"
	}
	m.Printf("%s: disk %d, %s\n", f.Path, f.Disk, state)
	if m.OmitsNetworkRows() && m.layout.Listen == "" { // handing a seat over needs its name
		m.Printf("  %s\n", partOf(f))
		return
	}
	for _, seat := range f.Seats {
		m.Printf("  %s is %srunning (port %d)\n", seat.Name, prose.Mark(!seat.Running, "not "), seat.Port)
	}
	if f.VolumeOf != "" {
		m.Printf("  adds space to %s\n", f.VolumeOf)
	}
}
