package ordering

import (
	"time"

	"holdfast/app/atonce"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/deleting"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
)

// freedMessage is printed by store free, and by forget, bucket forget, compact and rewrite with --now, when the space is back.
type freedMessage struct {
	Deleted int   `json:"deleted"`     // snapshots or bucket commits
	Freed   int64 `json:"freed_bytes"` // on all disks together
	Used    int64 `json:"used_bytes"`  // by the vault now
}

func (freedMessage) MessageType() string { return "freed" }

func show(a *cli.App, event atonce.Event) {
	switch e := event.(type) {
	case atonce.Notice:
		a.Say("%v", e.Text)
	case atonce.Warning:
		a.Warn("%v", e.Text)
	case atonce.Unknown:
		a.Warn("it is not known %s: %v", e.What, e.Err)
	case atonce.SkipsRetention:
		cost := a.Terms("this skips the retention, so friends can take seats only after",
			"if you plan to turn this store into a network, that must then wait until")
		a.Say("%s %s", cost, e.Until.Local().Format(time.DateOnly))
	case atonce.Erasing:
		deleting.SayWhatCopiesKeep(a)
	case atonce.Freed:
		deleted := prose.Mark(e.Deleted > 0, "deleted "+prose.Plural(e.Deleted, e.Noun)+" and ")
		a.Reportf(freedMessage{Deleted: e.Deleted, Freed: e.Bytes, Used: e.Used},
			"%sfreed %s; the vault now takes %s\n", deleted, prose.FormatSize(e.Gained), prose.FormatSize(e.Used))
	case atonce.Waste:
		reportWaste(a, e)
	}
}

// wasteMessage is printed by store free, before it changes anything.
type wasteMessage struct {
	Trash       int64    `json:"trash_bytes"`    // on all disks together
	Leftovers   int64    `json:"leftover_bytes"` // of backups that have failed
	Trashed     []string `json:"trashed"`        // the IDs of the snapshots and bucket commits in the trash
	Checkpoints []string `json:"checkpoints"`    // the IDs of the partial snapshots that go
}

func (wasteMessage) MessageType() string { return "store_waste" }

func reportWaste(a *cli.App, w atonce.Waste) {
	m := wasteMessage{Trash: w.Trash, Leftovers: w.Leftovers, Trashed: []string{}, Checkpoints: []string{}}
	for _, t := range w.Trashed {
		m.Trashed = append(m.Trashed, t.Entry.Hex())
	}
	for _, snap := range w.Checkpoints.Going {
		m.Checkpoints = append(m.Checkpoints, snap.ID())
	}
	a.Report(m, func() { printWaste(a, w) })
}

func printWaste(a *cli.App, w atonce.Waste) {
	a.Printf("trash: %s\n", prose.FormatSize(w.Trash))
	for _, t := range w.Trashed[:min(len(w.Trashed), atonce.MostListed)] {
		source := w.Sources[t.Entry]
		a.Printf("  %.8s  deleted %s%s\n", t.Entry.Hex(), typed.FormatTime(t.At), prose.Mark(source != "", "  "+prose.Cut(source, 38)))
	}
	if more := len(w.Trashed) - atonce.MostListed; more > 0 {
		a.Printf("  and %d more, which %v shows\n", more, remedy.Command{"trash", "list"})
	}
	if w.Unfinished() == nil {
		a.Printf("leftovers of failed backups: %s\n", prose.FormatSize(w.Leftovers))
	}
	if len(w.Checkpoints.Going) > 0 {
		a.Printf("checkpoints of unfinished backups, with the files that only they have:\n")
	}
	for _, snap := range w.Checkpoints.Going {
		a.Printf("  %.8s  %s  %s\n", snap.ID(), typed.FormatTime(snap.When()), prose.Cut(prose.OneLine(prose.Some(snap.Names())), 44))
	}
}
