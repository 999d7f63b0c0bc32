package offsitecmd

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/offsite"
	"holdfast/offsite/destination"
	"holdfast/offsite/remote"
)

// freeFlags are those of offsite run --free-now.
type freeFlags struct {
	now, yes bool
	phrase   string
}

func (f *freeFlags) add(c *cobra.Command) {
	c.Long += "\n\nA copy keeps deleted data for 60 days. If its disk is full, --free-now shows\n" +
		"what can go earlier, asks, and deletes it. That needs the kit, and never\n" +
		"breaks a lock. With the kit of an earlier vault, it deletes that vault's copy."
	c.Example += "\n  holdfast offsite run /media/usb-monday --free-now --phrase-file kit.txt"
	c.Flags().BoolVar(&f.now, "free-now", false, "first remove deleted data from one copy, without waiting for the 60 days")
	c.Flags().StringVar(&f.phrase, "phrase-file", "", "with --free-now or --other-branch: file with the kit or the 24 words; - for standard input")
	c.Flags().BoolVarP(&f.yes, "yes", "y", false, "with --free-now or --other-branch: give up what is shown without asking")
}

func (f freeFlags) check(args []string) error {
	switch {
	case !f.now && (f.yes || f.phrase != ""):
		return exit.Usagef("--phrase-file and --yes need --free-now or --other-branch")
	case f.now && len(args) == 0:
		return exit.WithRemedy(errors.New("--free-now needs the address or the ID of one copy"), exit.Usage, remedy.Stepf("to see the copies: %v", remedy.Command{"offsite", "list"}))
	case f.now && f.phrase == "":
		return exit.Usagef("--free-now needs the recovery kit: add --phrase-file KIT")
	}
	return nil
}

// freeNow frees the copy at an address. Of disks that take turns there, that is the one which is connected.
func (r *running) freeNow(ctx context.Context, records []destination.Record) error {
	kit, err := r.ReadKit(r.free.phrase)
	if err != nil {
		return err
	}
	for _, record := range records {
		confirm := func(s offsite.Surplus) error { return r.confirmSurplus(ctx, record, s) }
		if err = offsite.Free(ctx, r.config, record.ID, kit.Entropy.OwnerKey(), confirm); !errors.Is(err, remote.ErrAway) {
			break
		}
	}
	switch {
	case err == nil || errors.As(err, new(remedy.Error)):
		return err
	case errors.Is(err, offsite.ErrNotOwner):
		return exit.WithHint(fmt.Errorf("nothing was deleted: %w", err), exit.WrongPhrase, "give the kit of the vault whose data is to go")
	}
	return explain(ofCopy(records[0], err), records[0].Address)
}

func (r *running) confirmSurplus(ctx context.Context, record destination.Record, s offsite.Surplus) error {
	r.Report(surplusMessageOf(record, s), func() { r.printSurplus(record, s) })
	for _, v := range s.Vaults {
		if v.Goes && v.ID == r.config.MovedFrom.Vault && !v.IsCarried(r.config.MovedFrom) {
			r.Warn("the move has not carried everything, so the copy of vault %.8s may have data that exists nowhere else", v.ID.Hex())
		}
	}
	if s.IsEmpty() || r.free.yes {
		return nil
	}
	if !r.CanAsk() {
		return exit.WithHint(errors.New("nothing was deleted: there is no terminal to ask on"), exit.Usage, "if you mean all of the above, add --yes")
	}
	answer, err := r.AskLine(ctx, "delete this from the copy for good? [y/N]")
	if word := strings.ToLower(strings.TrimSpace(answer)); err == nil && word != "y" && word != "yes" {
		return exit.WithHint(errors.New("declined; nothing was deleted"), exit.Failed, "to go ahead, run the same command again and answer yes")
	}
	return err
}

func (r *running) printSurplus(record destination.Record, s offsite.Surplus) {
	line := func(format string, args ...any) { r.PrintFolded("    ", "  "+fmt.Sprintf(format, args...)) }
	if s.IsEmpty() {
		r.PrintFolded("  ", fmt.Sprintf("%s: nothing can go early; only data that has left the vault's trash can", heading(r.App, record.Settings)))
	} else {
		r.PrintFolded("  ", fmt.Sprintf("%s: this deletes for good", heading(r.App, record.Settings)))
	}
	if s.Objects > 0 {
		line("%s that the vault has deleted%s", prose.FormatSize(s.Bytes), prose.Mark(len(s.Snapshots) > 0, ", and with it:"))
	}
	for _, one := range s.Snapshots {
		line("snapshot %.8s of %s%s", one.ID.Hex(), typed.FormatTime(one.Time), prose.Mark(one.IsLast, ", the LAST whole one of its source in this copy"))
	}
	if s.MayHaveMore {
		line("older deleted snapshots, which are not listed")
	}
	for _, v := range s.Vaults {
		if v.Goes {
			line("the WHOLE copy of vault %.8s: %s, last updated %s", v.ID.Hex(), prose.FormatSize(v.Bytes), typed.FormatTime(v.Last))
		}
	}
	if !s.IsEmpty() && !record.IsComplete() {
		r.Warn("this copy has none of the present vault whole until a run is complete")
	}
	if s.LockedBytes > 0 {
		r.PrintFolded("  ", fmt.Sprintf("%s of deleted data stays: it is locked until %s", prose.FormatSize(s.LockedBytes), typed.FormatTime(s.LockedUntil)))
	}
	for _, v := range s.Vaults {
		if !v.Goes {
			r.PrintFolded("  ", fmt.Sprintf("the copy of vault %.8s stays, with %s%s", v.ID.Hex(), prose.FormatSize(v.Bytes),
				prose.Mark(!record.Locked, "; to delete it, give that vault's kit")))
		}
	}
}

// surplusMessage is printed by offsite run --free-now before it deletes anything.
type surplusMessage struct {
	Address     string            `json:"address"`       // of the copy
	Objects     int64             `json:"objects"`       // of released data that goes
	Bytes       int64             `json:"bytes"`         // of those objects
	Snapshots   []surplusSnapshot `json:"snapshots"`     // deleted ones that the copy can restore until then; newest first
	MayHaveMore bool              `json:"may_have_more"` // older snapshots are not listed
	LockedBytes int64             `json:"locked_bytes"`  // of released data that stays
	Vaults      []surplusVault    `json:"other_vaults"`  // that have a copy in the same place
}

type surplusSnapshot struct {
	ID     string   `json:"snapshot_id"`
	Time   cli.Time `json:"time"`           // of the snapshot
	IsLast bool     `json:"last_of_source"` // the copy has no other whole snapshot of its source
}

type surplusVault struct {
	Vault string `json:"vault"`
	Bytes int64  `json:"bytes"` // the size of its copy
	Goes  bool   `json:"goes"`  // its whole copy is deleted
}

func (surplusMessage) MessageType() string { return "offsite_surplus" }

func surplusMessageOf(record destination.Record, s offsite.Surplus) surplusMessage {
	m := surplusMessage{record.Address.String(), s.Objects, s.Bytes, []surplusSnapshot{}, s.MayHaveMore, s.LockedBytes, []surplusVault{}}
	for _, one := range s.Snapshots {
		m.Snapshots = append(m.Snapshots, surplusSnapshot{one.ID.Hex(), cli.Time(one.Time), one.IsLast})
	}
	for _, v := range s.Vaults {
		m.Vaults = append(m.Vaults, surplusVault{v.ID.String(), v.Bytes, v.Goes})
	}
	return m
}
