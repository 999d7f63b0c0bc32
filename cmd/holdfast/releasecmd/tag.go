package releasecmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/health/newstext"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/catalog"
)

// tagFlags are the flags of `tag`.
type tagFlags struct {
	filter           catalog.Filter
	add, remove, set []string
	none             bool
	all, dryRun, log bool
}

func TagCommand(a *cli.App) *cobra.Command {
	var f tagFlags
	c := &cobra.Command{
		Use: "tag [SNAP...]", Short: "add, remove or replace the tags of snapshots",
		Long: "Changes the tags of the named snapshots, or of all that match the filters. A snapshot keeps its\n" +
			"ID: the change is stored beside it, encrypted and signed. It needs a device with full rights.\n" +
			"If a device is revoked, the tags that it has removed come back.",
		Example: "  holdfast tag latest --add year-end\n  holdfast tag --host web-01 --tag test --remove test\n  holdfast tag --log",
		RunE: func(c *cobra.Command, args []string) error {
			if a.LikeRestic() {
				f.all, f.none = true, f.none || len(f.set) > 0
			}
			edit, err := f.edit(args)
			switch {
			case err != nil:
				return err
			case f.log:
				return tagLog(c.Context(), a)
			}
			return tag(c.Context(), a, args, f, edit)
		},
	}
	fl := c.Flags()
	fl.StringArrayVar(&f.add, "add", nil, "add these tags: a,b")
	fl.StringArrayVar(&f.remove, "remove", nil, "remove these tags")
	fl.StringArrayVar(&f.set, "set", nil, "replace all tags with these")
	fl.BoolVar(&f.none, "clear", false, "remove all tags")
	fl.BoolVar(&f.all, "all", false, "change every snapshot, if no ID or filter is given")
	fl.BoolVarP(&f.dryRun, "dry-run", "n", false, "only print what would change")
	fl.BoolVar(&f.log, "log", false, "list the changes so far, with device and time")
	snaps.FilterFlags(c, &f.filter)
	return c
}

// edit checks the flags, and returns what they ask for.
func (f tagFlags) edit(args []string) (catalog.TagEdit, error) {
	add, remove := strings.Join(slices.Concat(f.add, f.set), ","), strings.Join(f.remove, ",")
	e := catalog.TagEdit{Clear: f.none || len(f.set) > 0, Add: typed.Names(add), Remove: typed.Names(remove)}
	edits := e.Clear || len(e.Add)+len(e.Remove) > 0
	chosen := len(args)+len(f.filter.Devices)+len(f.filter.Hosts)+len(f.filter.Paths)+len(f.filter.Tags) > 0
	switch {
	case f.log && (edits || chosen):
		return e, exit.Usagef("--log cannot be combined with snapshots, filters or changes")
	case f.log:
	case !edits:
		return e, exit.Usagef("give a tag with --add, --remove or --set")
	case e.Clear && len(f.add)+len(f.remove) > 0:
		return e, exit.Usagef("--set and --clear cannot be combined with --add or --remove")
	case e.Clear && !f.none && len(e.Add) == 0:
		return e, exit.Usagef("--set is empty (is a shell variable not set?); --clear removes all tags")
	case !utf8.ValidString(add) || !utf8.ValidString(remove):
		return e, exit.Usagef("a tag is not valid UTF-8")
	case !chosen && !f.all:
		return e, exit.Usagef("name the snapshots, choose them with --device, --host, --path or --tag, or add --all")
	}
	return e, nil
}

func tag(ctx context.Context, a *cli.App, refs []string, f tagFlags, edit catalog.TagEdit) error {
	s, err := a.OpenToAdd(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	if f.dryRun {
		_, err = s.Replica.Sync(ctx)
	} else {
		_, err = s.Begin(ctx)
	}
	if err := cmp.Or(err, s.Replica.CheckRead()); err != nil {
		return err
	}
	if f.dryRun {
		a.WarnIfCannotAdd(s)
	}
	chosen, err := toTag(ctx, s.Catalog, refs, f.filter)
	if err != nil {
		return err
	}
	snaps.TellUnmatchedFilter(ctx, s, f.filter, a.Warn)
	plan, err := backuprun.PlanTags(chosen, edit)
	if err == nil && !f.dryRun {
		plan, err = backuprun.Retag(ctx, s, plan, "holdfast "+cli.Version())
	}
	for _, r := range plan {
		printRetagged(a, r)
	}
	if err != nil {
		return err
	}
	if len(edit.Add) > 0 {
		warnRequested(ctx, a, s, chosen, "a tag", ledger.RequestRelease, ledger.RequestExpiry)
	}
	return tagEnd(a, chosen, len(plan), f.dryRun)
}

// warnRequested names the open requests of some kinds to delete any of the snapshots. What was just added to
// them is often meant to keep one, and does not stop these requests.
func warnRequested(ctx context.Context, a *cli.App, s *vault.Session, tagged []catalog.Snapshot, added string, kinds ...ledger.RequestKind) {
	cases, err := s.Requests.Cases(ctx)
	if err != nil {
		a.Warn("cannot look for deletion requests, which %s does not stop: %v; next: %v", added, err, remedy.Command{"release", "list"})
	}
	chosen := map[ident.CID]bool{}
	for _, snap := range tagged {
		chosen[snap.Link.CID] = true
	}
	for _, k := range cases {
		named := slices.DeleteFunc(slices.Clone(k.Request.Targets), func(t ident.CID) bool { return !chosen[t] })
		if k.State.Open() && len(named) > 0 && slices.Contains(kinds, k.Request.Kind) {
			a.Warn("request %.8s asks to delete %d of these snapshots, such as %.8s, and %s does not stop it; %v",
				k.ID(), len(named), named[0].Hex(), added, newstext.WhoMayVeto(k, s.Replica.Charter()))
		}
	}
}

// toTag returns the named snapshots, or without names all that match.
func toTag(ctx context.Context, cat *catalog.Catalog, refs []string, f catalog.Filter) (all []catalog.Snapshot, err error) {
	if len(refs) == 0 {
		return cat.Snapshots(ctx, f)
	}
	for _, ref := range refs {
		snap, err := cat.Resolve(ctx, ref, f)
		if err != nil {
			return nil, err
		}
		all = append(all, snap)
	}
	return all, nil
}

func printRetagged(a *cli.App, r backuprun.Retagged) {
	a.Reportf(retaggedMessage{OldID: r.ID(), NewID: r.ID(), Tags: r.Info.Tags, Added: r.Change.Add, Removed: r.Change.Remove},
		"%s  %s  %s  [%s]\n", r.ID()[:8], typed.FormatTime(r.When()), r.Info.Host, strings.Join(r.Info.Tags, ","))
}

// tagEnd sums up, and fails if a chosen snapshot or its tags could not be read.
func tagEnd(a *cli.App, chosen []catalog.Snapshot, changed int, dryRun bool) (err error) {
	a.Report(tagSummaryMessage{Changed: changed, DryRun: dryRun}, func() {
		if dryRun {
			a.Say("the tags of %s would change; nothing was changed", prose.Plural(changed, "snapshot"))
		} else {
			a.Say("changed the tags of %s", prose.Plural(changed, "snapshot"))
		}
	})
	for _, snap := range chosen {
		if err = cmp.Or(err, snap.TagDoubt); !snap.Open {
			a.Warn("not changed: %s", snaps.ClosedLine(snap))
			err = fmt.Errorf("snapshot %.8s cannot be opened: %w", snap.ID(), snap.Closed)
		}
	}
	return err
}

func tagLog(ctx context.Context, a *cli.App) error {
	s, _, err := a.SyncedToRead(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	if err := s.Replica.CheckRead(); err != nil {
		return err
	}
	records, err := s.Catalog.TagRecords(ctx)
	for _, r := range records {
		if doubt := r.Doubt(); doubt != nil {
			a.Warn("%v", doubt)
			err = doubt
		}
		for _, c := range r.Changes {
			if catalog.IsAcceptance(c) { // it changes no snapshot's tags
				continue
			}
			a.Reportf(tagChangeMessage{Record: r.Link.CID.Hex(), Time: cli.Time(r.Link.Time), Device: r.Device, Original: c.Of, Added: c.Add, Removed: c.Remove},
				"%.8s  %s  device %s  snapshot %.8s  added [%s]  removed [%s]\n", r.Link.CID.Hex(), typed.FormatTime(r.Link.Time),
				r.Device, c.Of, strings.Join(c.Add, ","), strings.Join(c.Remove, ","))
		}
	}
	return a.Written(err, remedy.Stepf("free disk space and run the same command again"))
}

// retaggedMessage is printed by tag for each snapshot whose tags change.
type retaggedMessage struct {
	OldID   string   `json:"old_snapshot_id"` // the snapshot's ID
	NewID   string   `json:"new_snapshot_id"` // the same as old_snapshot_id
	Tags    []string `json:"tags"`
	Added   []string `json:"added"`   // tags that it has gained
	Removed []string `json:"removed"` // tags that it has lost
}

func (retaggedMessage) MessageType() string { return "changed" }

// tagSummaryMessage is printed by tag at the end.
type tagSummaryMessage struct {
	Changed int  `json:"changed_snapshots"` // whose tags have changed
	DryRun  bool `json:"dry_run"`
}

func (tagSummaryMessage) MessageType() string { return "summary" }

// tagChangeMessage is printed by tag --log for each change.
type tagChangeMessage struct {
	Record   string   `json:"record"`        // the ledger entry that holds the change
	Time     cli.Time `json:"time,omitzero"` // of the change
	Device   string   `json:"device"`        // the name of the device that made it
	Original string   `json:"original"`      // the ID of the snapshot, or of its original if it was rewritten or copied
	Added    []string `json:"added"`         // tags that the snapshot has gained
	Removed  []string `json:"removed"`       // tags that it has lost
}

func (tagChangeMessage) MessageType() string { return "tag_change" }
