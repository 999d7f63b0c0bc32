package releasecmd

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/deleting"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/carry"
	"holdfast/vault/catalog"
	"holdfast/vault/datakind"
	"holdfast/vault/deletion/forget"
)

// longestHold catches a mistyped year, since a hold cannot be shortened.
const longestHold = 100 * 366 * 24 * time.Hour

type holdFlags struct {
	filter catalog.Filter
	until  string
	strict bool
}

func HoldCommand(a *cli.App) *cobra.Command {
	var f holdFlags
	c := &cobra.Command{
		Use: "hold SNAP... --until TIME", Short: "protect snapshots from automatic expiry until a date",
		Long: "Automatic expiry never takes a held snapshot. It can still be deleted by name, with the\n" +
			"guardians' approval and the cooling-off. With --strict nothing can delete it before the date;\n" +
			"the vault's rules limit how far ahead that may be.\n\n" +
			"A hold can be extended, but never shortened or removed.",
		Example: "  holdfast hold latest --until 7y\n  holdfast hold 9e07c1aa --until 2034-12-31 --strict\n  holdfast hold list",
		Args:    cobra.ArbitraryArgs,
		RunE: func(c *cobra.Command, args []string) error {
			if _, err := f.end(args, a.Clock()); err != nil {
				return err
			}
			return hold(c.Context(), a, args, f)
		},
	}
	c.Flags().StringVar(&f.until, "until", "", "end of the hold: a `time` such as 2034-12-31, or from now, such as 7y")
	c.Flags().BoolVar(&f.strict, "strict", false, "let nothing delete the snapshots before that time, not even guardians")
	snaps.FilterFlags(c, &f.filter)
	c.AddCommand(holdListCommand(a), holdObjectsCommand(a))
	return c
}

// end checks the command line, and returns when the hold ends.
func (f holdFlags) end(args []string, now time.Time) (time.Time, error) {
	if len(args) == 0 || f.until == "" {
		return time.Time{}, exit.WithRemedy(errors.New("name the snapshots and the end of the hold"), exit.Usage,
			remedy.Stepf("for example: %v", remedy.Command{"hold", "latest", "--until", "7y"}))
	}
	until, err := typed.ParseLeast(f.until, now)
	switch {
	case err != nil:
		return until, exit.BadValue("until", err)
	case !until.After(now):
		return until, exit.Usagef("--until %s is not in the future", f.until)
	case until.After(now.Add(longestHold)):
		return until, exit.Usagef("--until %s is more than 100 years ahead", f.until)
	}
	return until, nil
}

// strictEnd returns until when the hold is strict; zero if it is not. The charter counts years of 365 days, so the
// leap days of a hold as long as its limit are cut. A hold that is longer than that is left for the vault to refuse.
func (f holdFlags) strictEnd(ch ledger.Charter, until, now time.Time) time.Time {
	limit := now.Add(time.Duration(ch.StrictHolds) * time.Second)
	switch plain, _ := typed.ParseMoment(f.until, now); { // end has read it
	case !f.strict:
		return time.Time{}
	case until.After(limit) && !plain.After(limit):
		return limit
	}
	return until
}

func hold(ctx context.Context, a *cli.App, refs []string, f holdFlags) error {
	s, err := a.OpenToAdd(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	if _, err := s.Begin(ctx); err != nil {
		return err
	}
	until, err := f.end(refs, s.Replica.Options.Now())
	if err != nil {
		return err
	}
	chosen, err := toTag(ctx, s.Catalog, refs, f.filter)
	if err != nil {
		return err
	}
	snaps.TellUnmatchedFilter(ctx, s, f.filter, a.Warn)
	var wanted []vault.Hold
	strictUntil := f.strictEnd(s.Replica.Charter(), until, s.Replica.Options.Now())
	for _, snap := range chosen { // the second hold is passed over unless it lasts longer
		id := snap.Link.CID
		wanted = append(wanted, vault.Hold{Snapshot: id, Until: strictUntil, Strict: true}, vault.Hold{Snapshot: id, Until: until})
	}
	added, err := s.Hold(ctx, wanted)
	if len(added) > 0 && f.strict && strictUntil.Before(until) {
		a.Warn("the vault's limit for strict holds cuts this one short at %s; until %s it is a hold without --strict",
			typed.FormatTime(strictUntil), typed.FormatTime(until))
	}
	if err == nil {
		err = carry.PassLateHolds(ctx, s, chosen)
	}
	kept := s.Replica.History.Kept()
	for _, snap := range chosen {
		fresh := slices.ContainsFunc(added, func(h vault.Hold) bool { return h.Snapshot == snap.Link.CID })
		if fresh || err == nil {
			printHeld(a, snap, kept[snap.Link.CID], s.Replica.Options.Now())
		}
		if !fresh && err == nil {
			a.Say("snapshot %.8s was already held that long; a hold cannot be shortened", snap.ID())
		}
	}
	if err == nil && !f.strict {
		warnRequested(ctx, a, s, chosen, "a hold without --strict", ledger.RequestRelease)
	}
	return explainHold(err)
}

func explainHold(err error) error {
	switch {
	case errors.Is(err, vault.ErrNoHolds):
		return exit.WithRemedy(err, exit.Forbidden, remedy.Stepf("upgrade the vault, then repeat this command: %v", deleting.HintUpgrade()))
	case errors.Is(err, ledger.ErrSetting):
		return exit.WithRemedy(err, exit.Forbidden,
			remedy.Stepf("leave out --strict, or raise the limit: %v", remedy.Command{"vault", "change", "--strict-holds", "TIME", "--phrase-file", "FILE"}))
	case errors.Is(err, ledger.ErrReleasing):
		return exit.WithRemedy(err, exit.Forbidden,
			remedy.Stepf("%v shows the deletion", remedy.Command{"release", "list"}),
			remedy.Stepf("end it and repeat this command: %v", remedy.Command{"vault", "change", "--renew", "--phrase-file", "FILE"}).When("if it is not certified"))
	}
	return err
}

// holdKept holds what a policy keeps for long, or with preview only says so.
func holdKept(ctx context.Context, a *cli.App, s *vault.Session, c forget.Choice, preview bool) error {
	var wanted []vault.Hold
	for id, until := range s.Forget.Holds(c) {
		wanted = append(wanted, vault.Hold{Snapshot: id, Until: until})
	}
	if len(wanted) == 0 {
		return nil
	}
	if preview {
		a.Say("%s would be held", prose.Plural(len(wanted), "snapshot"))
		return nil
	}
	if _, err := s.Begin(ctx); err != nil {
		return err
	}
	added, err := s.Hold(ctx, wanted)
	kept := s.Replica.History.Kept()
	for _, h := range added {
		if a.JSON {
			printHeld(a, c.Judged[h.Snapshot.Hex()], kept[h.Snapshot], s.Replica.Options.Now())
		}
	}
	if len(added) > 0 {
		a.Say("held %s; %v shows until when", prose.Plural(len(added), "snapshot"), remedy.Command{"hold", "list"})
	}
	return explainHold(err)
}

func holdListCommand(a *cli.App) *cobra.Command {
	var accept bool
	c := &cobra.Command{
		Use: "list", Short: "list what is held, and until when", Args: cli.Exactly(0), Example: "  holdfast hold list",
		RunE: func(c *cobra.Command, _ []string) error { return listHolds(c.Context(), a, accept) },
	}
	c.Flags().BoolVar(&accept, "accept", false, "at a trustee: end this machine's alarms about monthly and yearly states")
	return c
}

func listHolds(ctx context.Context, a *cli.App, accept bool) error {
	s, st, err := a.SyncedToRead(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	held, err := s.Catalog.Held(ctx)
	if err != nil {
		return err
	}
	kept := s.Replica.History.Kept()
	for _, snap := range held {
		printHeld(a, snap, kept[snap.Link.CID], s.Replica.Options.Now())
	}
	kinds := datakind.NewReport()
	snapshots, objects := catalog.CountKinds(held)
	kinds.Handle(datakind.Snapshots, snapshots)
	kinds.Handle(datakind.Objects, objects)
	states, err := listHeldStates(ctx, a, s, st)
	if err != nil {
		a.Warn("held states of the buckets may be missing from this list: %v", err)
	}
	listLockedHolds(ctx, a, s, st, kinds)
	a.Say("%s held", cmp.Or(kinds.Handled(), datakind.Snapshots.Count(0)))
	if states > 0 {
		kinds.Cover(datakind.BucketObjects, datakind.IPFSRoots)
		a.Say("%s of the buckets held; to read one: %v", prose.Plural(states, "state"), snaps.HintRestoreBucket().With("--at", "TIME"))
	} else if s.Catalog.HasBuckets() {
		kinds.Leave("without a lock they have no holds, and the retention protects them", datakind.BucketObjects, datakind.IPFSRoots)
	}
	if a.SayOmissions(kinds); s.Catalog.HasBuckets() {
		a.EmitKinds(kinds)
	}
	if st.Freshness != ledger.FreshProven {
		a.Warn("too few %s answered to rule out further holds", a.Terms("members", "disks"))
	}
	if accept {
		if err := acceptLongPast(ctx, a, s); err != nil {
			return err
		}
	}
	return a.Written(nil, remedy.Stepf("free disk space and run the same command again"))
}

// holdMessage is printed by hold, hold list and forget --hold. It sums up the holds of one snapshot.
type holdMessage struct {
	ID          string        `json:"id"` // of the snapshot
	ShortID     string        `json:"short_id"`
	Time        cli.Time      `json:"time,omitzero"`         // of the snapshot; for a state of the buckets, the time that opens it
	Until       cli.Time      `json:"until,omitzero"`        // the end of its last hold
	Strict      bool          `json:"strict"`                // a strict hold is in force
	StrictUntil *cli.Time     `json:"strict_until,omitzero"` // the end of its last strict hold
	Kind        datakind.Kind `json:"kind"`                  // snapshots, objects, locked_versions, or bucket_objects for a state of all buckets and pins
	Label       *cli.Time     `json:"label,omitzero"`        // of a state that a move has carried: its original date, as its writer claims
	Carried     *cli.Time     `json:"carried,omitzero"`      // the certified time at which such a state entered this vault
}

func (holdMessage) MessageType() string { return "hold" }

func printHeld(a *cli.App, snap catalog.Snapshot, k ledger.Kept, now time.Time) {
	until, strictUntil := ledger.Time(k.Until).Local(), ledger.Time(k.StrictUntil).Local()
	m, strict := holdMessage{ID: snap.ID(), ShortID: snap.ID()[:8], Time: cli.Time(snap.When()), Until: cli.Time(until)}, ""
	if m.Kind = snap.Kind(); snap.Link.IsBucketCommit() {
		m.Kind = datakind.LockedVersions
	}
	if now.Before(strictUntil) {
		m.Strict, m.StrictUntil, strict = true, new(cli.Time(strictUntil)), ", strictly"
	}
	a.Report(m, func() {
		if m.Strict && strictUntil.Before(until) {
			strict += " until " + typed.FormatTime(strictUntil)
		}
		kind := prose.Mark(m.Kind != datakind.Snapshots, "  ("+m.Kind.Plural()+")")
		a.Printf("%s  %s  held until %s%s%s\n", m.ShortID, typed.FormatTime(snap.When()), typed.FormatTime(until), strict, kind)
	})
}
