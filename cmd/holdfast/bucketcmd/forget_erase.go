package bucketcmd

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/gateways"
	"holdfast/gateway"
	"holdfast/gateway/bucketpast"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
)

// erasureMessage is printed by bucket forget --erase, before it copies anything.
type erasureMessage struct {
	Logs        int            `json:"logs"`                  // that have both deleted and live content
	Copied      int64          `json:"copied_bytes"`          // an estimate, before redundancy
	States      []keepingState `json:"held_states"`           // they keep their data
	LockedUntil *cli.Time      `json:"locked_until,omitzero"` // holds for locked versions may keep deleted data so long
	OpenLoss    bool           `json:"open_loss"`             // a sudden loss keeps data until it is accepted
	ByRequest   bool           `json:"needs_request"`         // automatic expiry does not free all earlier commits
	Unheld      cli.Time       `json:"unheld_gone,omitzero"`  // about when the data that no hold keeps has left the nodes
	Last        cli.Time       `json:"all_gone,omitzero"`     // about when the last byte has
	DryRun      bool           `json:"dry_run"`
}

func (erasureMessage) MessageType() string { return "bucket_erasure" }

// keepingState is a held state of the buckets.
type keepingState struct {
	ID      string   `json:"id"`               // of the state
	Time    cli.Time `json:"time,omitzero"`    // that the state stands for
	Until   cli.Time `json:"until,omitzero"`   // the end of its hold
	Deleted int64    `json:"deleted_versions"` // that it has, and the buckets no longer have; -1 if it cannot be read
}

// erase names the request that has to follow, unless this command makes it.
func erase(ctx context.Context, a *cli.App, dryRun, requests bool) error {
	p := &erasurePrinter{app: a, dryRun: dryRun}
	err := gateways.With(ctx, a, true, func(c *gateway.Client) error {
		_, err := gateway.Erase().Do(ctx, c, gateway.Erasing{DryRun: dryRun}, gateway.Streams{Output: p})
		return err
	})
	switch {
	case err != nil:
		return err
	case dryRun:
		a.Say("nothing was copied; next: run the same command with --apply")
		return nil
	}
	a.Say("done: only states from before now still have the deleted data")
	if p.plan.ByRequest && !requests {
		a.Say("next: %v", remedy.Command{"bucket", "forget", "--older-than", a.Clock().Add(time.Second).UTC().Format(time.RFC3339), "--apply"})
	}
	return nil
}

// eraseUndated is erase for --now, where the plan's dates do not apply.
func eraseUndated(ctx context.Context, a *cli.App) error {
	a.Say("copying live data out of the logs that have deleted content")
	return gateways.With(ctx, a, true, func(c *gateway.Client) error {
		_, err := gateway.Erase().Do(ctx, c, gateway.Erasing{}, gateway.Streams{Output: io.Discard})
		return err
	})
}

// erasurePrinter prints the plan as soon as its line has arrived.
type erasurePrinter struct {
	app    *cli.App
	dryRun bool
	line   []byte
	plan   bucketpast.Erasure
}

func (p *erasurePrinter) Write(piece []byte) (int, error) {
	if p.line = append(p.line, piece...); !bytes.HasSuffix(piece, []byte("\n")) {
		return len(piece), nil
	}
	if err := json.Unmarshal(p.line, &p.plan); err != nil {
		return 0, err
	}
	p.app.Report(erasureMessageOf(p.plan, p.dryRun), func() { printErasure(p.app, p.plan) })
	return len(piece), nil
}

func erasureMessageOf(e bucketpast.Erasure, dryRun bool) erasureMessage {
	m := erasureMessage{
		Logs: e.Logs, Copied: e.Copied, States: []keepingState{}, LockedUntil: cli.TimeIfSet(e.LockedUntil), OpenLoss: e.OpenLoss,
		ByRequest: e.ByRequest, Unheld: cli.Time(e.Unheld.Truncate(time.Second)), Last: cli.Time(e.Last.Truncate(time.Second)), DryRun: dryRun,
	}
	for _, s := range e.States {
		m.States = append(m.States, keepingState{s.ID, cli.Time(s.At), cli.Time(s.Until), s.Deleted})
	}
	return m
}

func printErasure(a *cli.App, e bucketpast.Erasure) {
	a.Printf("erasing copies about %s out of %s with deleted content\n", prose.FormatSize(e.Copied), prose.Plural(e.Logs, "log"))
	if len(e.States) > 0 {
		a.Printf("these held states keep their data, unless you give them up with --state ID:\n")
	}
	for _, s := range e.States {
		a.Printf("  %.8s of %s, until %s: %s\n", s.ID, s.At.Local().Format(time.DateOnly), s.Until.Local().Format(time.DateOnly), deletedIn(s))
	}
	if !e.LockedUntil.IsZero() {
		a.Printf("holds for locked versions may keep some until %s\n", typed.FormatTime(e.LockedUntil))
	}
	if e.Last.After(e.Unheld) {
		a.Printf("what no hold keeps leaves the nodes at about %s\n", typed.FormatTime(e.Unheld))
	}
	a.Printf("the last byte leaves the nodes at about %s\n", typed.FormatTime(e.Last))
	if e.ByRequest {
		a.Printf("that needs a request with --older-than, since not all states expire automatically\n")
	}
	if e.OpenLoss {
		a.Printf("a sudden loss keeps its data until you accept it; see %v\n", remedy.Command{"loss", "list"})
	}
}

func deletedIn(s bucketpast.KeepingState) string {
	switch {
	case s.Deleted < 0:
		return "it cannot be read"
	case s.Deleted == 0:
		return "at most what was deleted before it"
	}
	return fmt.Sprintf("%s deleted since", prose.Plural(int(s.Deleted), "version"))
}
