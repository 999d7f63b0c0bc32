package restoring

import (
	"context"
	"slices"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/prose"
	"holdfast/internal/typed"
	"holdfast/internal/visible"
	"holdfast/p2p/poll"
	"holdfast/recovery/dbrestore"
	"holdfast/vault"
)

// shownSpans is how many of a database's newest spans the text names.
const shownSpans = 5

// databaseMessage is printed by recover for each database that has a log, and each host that has sent it.
type databaseMessage struct {
	Database string         `json:"database"`          // its name
	Host     string         `json:"host,omitempty"`    // that has sent the log; absent without spans
	Product  string         `json:"product,omitempty"` // postgresql, mysql or mariadb; absent without spans
	Spans    []databaseSpan `json:"spans"`             // the seconds that can be restored, the oldest first
	Command  string         `json:"command,omitempty"` // that restores the last of them
}

func (databaseMessage) MessageType() string { return "database" }

type databaseSpan struct {
	From cli.Time `json:"from"` // its first second
	To   cli.Time `json:"to"`   // its last
}

// TellDatabases is Tell for an open vault.
func TellDatabases(ctx context.Context, a *cli.App, s *vault.Session, st poll.Standing) []messages.NextStep {
	if !s.Catalog.HasBuckets() { // which spares opening every snapshot
		return nil
	}
	src := DatabasesAt(s, st)
	defer src.Close()
	return src.Tell(ctx, a)
}

// Tell prints the seconds of each database, and the command that restores the last. It returns that command as a step
// for the end of a recovery. It only warns of a failure.
func (src DatabaseSource) Tell(ctx context.Context, a *cli.App) (steps []messages.NextStep) {
	all, err := src.List(ctx)
	for _, d := range all {
		hasOthers := d.HasRivals || slices.ContainsFunc(all, func(o dbrestore.Database) bool { return o.Name == d.Name && o.Host != d.Host })
		title := d.Name + prose.Mark(hasOthers, " of host "+visible.Text(d.Host))
		m := databaseMessage{Database: d.Name, Host: d.Host, Product: string(d.Server.Product), Spans: []databaseSpan{}}
		if len(d.Spans) == 0 {
			a.Reportf(m, "%s  no second can be restored from its log\n", title)
			continue
		}
		for _, s := range d.Spans {
			m.Spans = append(m.Spans, databaseSpan{cli.Time(s.From), cli.Time(s.To)})
		}
		last := typed.FormatTime(d.Spans[len(d.Spans)-1].To)
		command := src.Command.With("--database", d.Name).WithIf(hasOthers, "--host", d.Host).With("--at", last, "--target", "DIR")
		m.Command = a.Sprintf("%v", command)
		a.Report(m, func() {
			hidden := max(0, len(d.Spans)-shownSpans)
			if hidden > 0 {
				a.Printf("%s  seconds from %s on, with %s that --json lists\n", title, typed.FormatTime(d.Spans[0].From), prose.Plural(hidden, "earlier gap"))
			}
			for _, s := range d.Spans[hidden:] {
				a.Printf("%s  any second from %s to %s\n", title, typed.FormatTime(s.From), typed.FormatTime(s.To))
			}
			a.Printf("  %s\n", m.Command)
		})
		steps = append(steps, messages.NextStep{Kind: "restore_database", Command: m.Command,
			Text: "The log of " + title + " reaches up to " + last + ". Restore it in place of a dump, with the second before the harm and an empty DIR:"})
	}
	if err != nil && ctx.Err() == nil {
		a.Warn("the vault may have databases with a log that are not listed: %v", err)
	}
	return steps
}
