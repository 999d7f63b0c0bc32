package snaps

import (
	"errors"
	"fmt"
	"strings"

	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/prose"
	"holdfast/vault/catalog"
	"holdfast/vault/replica"
)

func PrintSnapshot(a *cli.App, s catalog.Snapshot) {
	a.ReportFunc(func() cli.Message { return MessageOf(s) }, func() {
		if errors.Is(s.Closed, replica.ErrNoRight) {
			a.Printf("%s  %s  %-12s  (this device can add backups but not read them)\n", s.ID()[:8], TimeText(a, s.When()), s.Device)
			return
		}
		if !s.Open {
			a.Printf("%s\n", ClosedLine(s))
			return
		}
		tags := ""
		if len(s.Info.Tags) > 0 {
			tags = "  [" + strings.Join(s.Info.Tags, ",") + "]"
		}
		mark := ""
		if s.Info.Partial {
			mark = "  partial"
		}
		mark += FlawMarks(s.FlawKinds("/"))
		if c := s.Info.Carried; c != nil {
			mark += fmt.Sprintf("  %.12s of %.8s", c.Why, c.From)
		}
		device := ""
		if s.Device != s.Info.Host { // a device can give its snapshots any host
			device = a.Column("  device ", "  machine ") + s.Device
		}
		a.Printf("%s  %s  %-12s  %9s  %s%s%s%s\n", s.ID()[:8], TimeText(a, s.When()), s.Info.Host, prose.FormatSize(s.Info.Stats.Bytes), strings.Join(s.Names(), " "), device, tags, mark)
	})
}

// FlawMarks returns the words that end a line about a flawed snapshot.
func FlawMarks(kinds []catalog.FlawKind) (marks string) {
	for _, kind := range kinds {
		switch kind {
		case catalog.AfterLoss:
			marks += "  after-loss"
		case catalog.MissingDisk:
			marks += "  emptied"
		case catalog.TornDatabase:
			marks += "  torn"
		}
	}
	return marks
}
