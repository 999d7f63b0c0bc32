package restoring

import (
	"context"
	"errors"
	"fmt"
	"time"

	"holdfast/cmd/holdfast/access"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/deleting"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/restore"
)

// readRewind checks --at and --from-trash.
func (f *Flags) readRewind(arg string) error {
	ref, _ := snaps.SplitRef(arg)
	switch {
	case f.at != "" && typed.Ref(ref) != catalog.Latest:
		return exit.Usagef("--at chooses the snapshot, so it works only with latest or latest:PATH, not with %q", ref)
	case f.fromTrash && f.Options.DryRun:
		return exit.WithRemedy(errors.New("--from-trash cannot be used with --dry-run: it undoes a deletion"), exit.Usage,
			remedy.Stepf("%v shows the trash", remedy.Command{"trash", "list"}))
	case !f.fromTrash && f.keys != access.KeyFlags{}:
		return exit.Usagef("--key and --phrase-file are only for --from-trash")
	}
	return f.setTime(time.Now())
}

// setTime turns --at into the filter. A duration counts back from now.
func (f *Flags) setTime(now time.Time) (err error) {
	if f.at == "" {
		return nil
	}
	if f.filter.At, err = typed.ParsePast(f.at, now); err != nil {
		return exit.BadValue("at", err)
	}
	return nil
}

// Narrow is for a recovery, which has its own flags for the time and the host. Either may be empty.
func (f *Flags) Narrow(at, host string) error {
	f.at = at
	if host != "" {
		f.filter.Hosts = []string{host}
	}
	return f.setTime(time.Now())
}

// Filter returns the hosts and the time that choose the snapshots. The members' clocks may differ from this machine's.
func (f Flags) Filter(now time.Time) catalog.Filter {
	_ = f.setTime(now) // it has been read before
	return f.filter
}

// tellCertifiedLater names the snapshots whose backups claim to have begun before --at, and were certified after it.
func (f *Flags) tellCertifiedLater(ctx context.Context, a *cli.App, src restore.Source) {
	at := f.filter.At
	if at.IsZero() {
		return
	}
	var later []string
	for _, snap := range catalog.Matching(src.Snapshots(ctx), catalog.Filter{Hosts: f.filter.Hosts}) {
		isBackup := snap.Open && snap.Info.Carried == nil && !snap.Info.Partial
		if isBackup && snap.When().After(at) && !snap.Info.Time.Time().After(at) {
			later = append(later, fmt.Sprintf("%.8s (%s, certified at %s)", snap.ID(), snaps.SourceText(snap), typed.FormatTime(snap.When())))
		}
	}
	if len(later) > 0 {
		a.Warn("not taken, as it was certified only after that time, although its backup claims to have begun before: %s; --use-snapshot ID takes one", prose.Some(later))
	}
}

// tellCarried says when a snapshot was really made, if it stands for an earlier time that --at has chosen, or lacks files on purpose.
func (r *Restoring) tellCarried(snap catalog.Snapshot) {
	made := typed.FormatTime(snap.Link.Time)
	if snap.CarriedAfter(r.flags.filter.At) {
		r.Warn("snapshot %.8s was made at %s, by %s; only device %s vouches for its earlier date and its files. If that device was not safe then, choose another: %v",
			snap.ID(), made, snap.Info.Carried.Why, snap.Device, remedy.Command{"snapshots"})
	}
	if snap.Rewrites() > 0 {
		r.Warn("snapshot %.8s is a rewrite of %.8s, stored at %s by device %s, and may lack files of it", snap.ID(), snap.Original(), made, snap.Device)
	}
}

// undoDeletion takes what --from-trash chooses out of the trash.
func (r *Restoring) undoDeletion(ctx context.Context, s *vault.Session, trash restore.Trash) error {
	if !s.Replica.Rights().CanRead() {
		return snaps.ErrMayNotRead()
	}
	key, err := access.KeyOf(r.App, s, r.flags.keys)
	if err != nil {
		return err
	}
	wanted, err := trash.Wanted(ctx)
	if errors.Is(err, catalog.ErrNoSnapshot) {
		return exit.WithRemedy(fmt.Errorf("with the trash: %w", err), exit.Failed, remedy.Stepf("%v shows what can still be brought back", remedy.Command{"trash", "list"}))
	}
	if err != nil || len(wanted) == 0 {
		return err
	}
	var entries []ident.CID
	for _, snap := range wanted {
		if err := restore.CheckBeforeUndo(snap, trash.Path, r.flags.Options); err != nil {
			r.Warn("no deletion was undone; %v does that without a restore", remedy.Command{"trash", "undo"})
			return explainRefusal(err, snap)
		}
		entries = append(entries, snap.Link.CID)
	}
	back, err := s.Requests.TakeBack(ctx, entries, key)
	deleting.PrintTakenBack(r.App, back)
	if len(back) > 0 {
		r.Say("the deletion of %s is undone, even if this restore fails; to delete again, run %v",
			prose.Plural(len(back), "snapshot"), remedy.Command{"forget", "SNAP", "--apply"})
	}
	return deleting.WhoMayUndo(err)
}

func (r *Restoring) tellTrashed(wanted []catalog.Snapshot) {
	var names []string
	for _, snap := range wanted {
		names = append(names, fmt.Sprintf("%.8s (host %s, %s)", snap.ID(), snap.Info.Host, typed.FormatTime(snap.When())))
	}
	r.Warn("the newest matching snapshot of a source is in the trash, and was not restored: %s; to keep it from being erased, run %v",
		prose.Some(names), remedy.Command{"trash", "undo", "SNAP"})
}
