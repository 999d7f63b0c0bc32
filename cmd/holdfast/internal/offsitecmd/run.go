package offsitecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"runtime/debug"
	"sync"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/cmd/holdfast/internal/exit"
	"holdfast/cmd/holdfast/internal/progress"
	"holdfast/internal/alarm/health"
	"holdfast/internal/format/prose"
	"holdfast/internal/vault/offsite"
	"holdfast/internal/vault/offsite/destination"
	"holdfast/internal/vault/offsite/remote"
)

// running is one run of offsite run, or the first copy of offsite add.
type running struct {
	*cli.App
	config          offsite.Config
	asked           bool // for one copy, so its disk is expected
	upload          cli.LineRate
	verify, readAll bool
}

func runCommand(a *cli.App) *cobra.Command {
	r := &running{App: a}
	c := &cobra.Command{
		Use: "run [ADDRESS|ID]", Short: "bring the copies up to date, and renew their locks", Args: cli.Between(0, 1),
		Long: "Jobs and gateways do this by themselves. A run continues where the last one\n" +
			"stopped, passes over disks that are away, and never delays a backup. Once a\n" +
			"week it lists each copy, verifies samples, and replaces what is missing.",
		Example: "  holdfast offsite run\n  holdfast offsite run /media/usb-monday --read-all",
		RunE:    func(c *cobra.Command, args []string) error { return r.all(c.Context(), args) },
	}
	c.Flags().Var(&r.upload, "limit-upload", "upload limit per second for this run, such as 2MB or 10Mbit (default: each copy's own)")
	c.Flags().BoolVar(&r.verify, "verify", false, "list the copy and verify samples now")
	c.Flags().BoolVar(&r.readAll, "read-all", false, "verify every byte and every lock; a provider may bill the download")
	return c
}

// all goes on after a copy has failed, and returns the first failure.
func (r *running) all(ctx context.Context, args []string) (err error) {
	if r.config, err = configOf(r.App); err != nil {
		return err
	}
	records, failed := r.config.Book().List()
	if r.asked = len(args) > 0; r.asked {
		if records, err = named(records, args[0]); err != nil {
			return err
		}
		r.asked = len(records) == 1
	}
	if len(records) == 0 && failed == nil {
		r.Say("this vault has no off-site copy; to add one: %s", health.HintOffsite)
	}
	for _, record := range records {
		err := r.one(ctx, record)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil && failed != nil {
			r.Warn("%v", err)
		}
		failed = cmp.Or(failed, err)
	}
	return failed
}

func (r *running) one(ctx context.Context, record destination.Record) error {
	result, err := r.withProgress(ctx, record.ID)
	switch at := record.Address; {
	case errors.Is(err, destination.ErrBusy) && r.depth() == offsite.Weekly: // the other run need not verify
		r.Say("%s: another holdfast is updating this copy, and will include what is new", at)
		return nil
	case errors.Is(err, remote.ErrAway) && !errors.Is(err, offsite.ErrVault) && !at.IsBucket() && !r.asked:
		r.tell(result, "away")
		return nil
	case err != nil:
		return explain(fmt.Errorf("off-site copy %s: %w", at, err), at)
	}
	r.tell(result, "complete")
	if result.Unserved > 0 {
		r.Warn("no member has the proof of %s, so the copy keeps their data", prose.Plural(int(result.Unserved), "deletion"))
	}
	isNews := result.Harm != record.Harm || result.Verified != record.Verified
	if result.Harm == (destination.Harm{}) || !isNews {
		return nil
	}
	found := fmt.Errorf("%s was found with %s, and is whole again", result.Address, health.HarmText(result.Harm))
	if r.depth() == offsite.Weekly {
		r.Warn("%v", found)
		return nil
	}
	return exit.WithHint(found, exit.Attention, "find the cause; then end the alarm with: holdfast offsite run --verify")
}

func (r *running) depth() offsite.Depth { return depthOf(r.verify, r.readAll) }

func depthOf(samples, all bool) offsite.Depth {
	switch {
	case all:
		return offsite.Wholly
	case samples:
		return offsite.Samples
	}
	return offsite.Weekly
}

// withProgress shows a bar only once there are segments to copy: most runs have none.
func (r *running) withProgress(ctx context.Context, id string) (offsite.Result, error) {
	p, end := &offsite.Progress{}, func() {}
	p.Begins = sync.OnceFunc(func() {
		bar := progress.Start(ctx, r.App, []progress.Stage{{Name: "copy", Done: p.Done.Load, Total: p.Total.Load}}, nil)
		undo := collectOften()
		end = func() { bar.Close(); undo() }
	})
	result, err := offsite.Run(ctx, r.config, id, offsite.RunOptions{Upload: int64(r.upload), Depth: r.depth(), Progress: p})
	end()
	return result, err
}

// collectOften keeps the segments that were sent from piling up in memory. They have no pointers, so that costs little.
func collectOften() (undo func()) {
	const percent = 20
	if os.Getenv("GOGC") != "" {
		return func() {}
	}
	before := debug.SetGCPercent(percent)
	return func() { debug.SetGCPercent(before) }
}

// runMessage is printed by offsite run and offsite add for each copy that is up to date, or whose disk is away.
type runMessage struct {
	copyMessage
	Result      string `json:"result"` // complete or away
	SentObjects int64  `json:"sent_objects"`
	SentBytes   int64  `json:"sent_bytes"`
	Renewed     int64  `json:"renewed_locks"`
	Deleted     int64  `json:"deleted_objects"`
	Sampled     int64  `json:"verified_objects"`
}

func (runMessage) MessageType() string { return "offsite_run" }

func (r *running) tell(result offsite.Result, outcome string) {
	now := r.Clock()
	switch {
	case r.JSON:
		r.Emit(runMessage{messageOf(result.Record, now), outcome, result.Sent, result.SentBytes, result.Renewed, result.Deleted, result.Sampled})
	case outcome == "away":
		r.PrintFolded("  ", fmt.Sprintf("%s: the disk is away; %s", result.Address, dueText(result.Record, now)))
	default:
		r.PrintFolded("  ", fmt.Sprintf("%s: %s", result.Address, stateText(result.Record, now)))
		r.PrintFolded("  ", "  "+workText(result.Tally))
	}
}

func workText(t offsite.Tally) string {
	text := "nothing new to send"
	if t.Sent > 0 {
		text = "sent " + prose.FormatSize(t.SentBytes) + " in " + prose.Plural(int(t.Sent), "object")
	}
	for _, part := range []struct {
		verb, noun string
		n          int64
	}{{"renewed", "lock", t.Renewed}, {"deleted", "released object", t.Deleted}, {"verified", "object", t.Sampled}} {
		text += prose.Mark(part.n > 0, ", "+part.verb+" "+prose.Plural(int(part.n), part.noun))
	}
	return text
}
