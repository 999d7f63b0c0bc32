package restoring

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/recovery/dbrestore"
	"holdfast/snapshot/restorer"
	"holdfast/vault/catalog"
	"holdfast/vault/restore"
)

// This file words the choice that the user has when latest follows a sudden loss.

// ErrAfterLoss ends a restore that has left that choice to the user.
var ErrAfterLoss = errors.New("the latest snapshot was made after a sudden loss of data, so no existing file was replaced or deleted")

// tellLossChoice prints both commands, also for a quiet restore.
func (r *Restoring) tellLossChoice(out restore.Outcome) {
	losses := out.Losses
	if len(losses) == 0 {
		return
	}
	m := messages.LossChoice{Before: []string{}}
	for _, l := range losses {
		m.Snapshots = append(m.Snapshots, l.Newest.ID())
		if l.Last.Open && !slices.Contains(m.Before, l.Last.ID()) {
			m.Before = append(m.Before, l.Last.ID())
		}
	}
	m.CommandAfter = r.naming(m.Snapshots, "").String()
	if len(m.Before) > 0 {
		m.CommandBefore = r.apartFromLoss(r.naming(m.Before, out.PathBefore)).String()
	}
	r.Report(m, func() {
		if i := slices.IndexFunc(losses, func(l catalog.Loss) bool { return l.Last.Open }); i >= 0 {
			r.Tell("To get the files as they were before the loss, at " + typed.FormatTime(losses[i].Last.When()) + ", run:")
			cli.Writef(r.Err, "  %s\n", m.CommandBefore) // in one line, to be copied
		} else {
			r.Warn("the last snapshot before the loss is not in this vault; %v lists the others", remedy.Command{"snapshots"})
			r.PointToOldVaults()
		}
		r.Tell("If the loss was intended, and you want the files as they were after it, run:")
		cli.Writef(r.Err, "  %s\n", m.CommandAfter)
	})
}

// naming returns this command with snapshots that are named by their IDs. A path that is not empty replaces the typed one.
func (r *Restoring) naming(ids []string, otherPath string) commandLine {
	c := commandLine(r.Args)
	if r.Typed != "" {
		_, path, hasPath := strings.Cut(r.Typed, ":")
		named := ids[0][:8]
		if hasPath {
			named += ":" + cmp.Or(otherPath, path)
		}
		return c.without("--at").withSnapshot(r.Typed, named)
	}
	for _, id := range ids {
		c = c.with("--use-snapshot", id[:8])
	}
	return c
}

// apartFromLoss keeps the files that this run has restored from standing in the way of the earlier ones.
func (r *Restoring) apartFromLoss(c commandLine) commandLine {
	o := r.flags.Options
	switch {
	case o.DryRun:
	case r.Typed == "": // they would be put back with the others
		folder := filepath.Clean(o.Target)
		if name := filepath.Base(folder); name == "." || name == ".." || name == string(filepath.Separator) {
			folder = filepath.Join(folder, "restored")
		}
		return c.withTarget(o.Target, unusedFolder(folder+"-before-loss"))
	case r.wasEmpty && o.Overwrite == restorer.IfOutdated: // it has nothing else
		return c.with("--overwrite", "if-changed")
	}
	return c
}

// tellSetBack says how far each source of a machine goes back, and what is left out for that.
func tellSetBack(a *cli.App, all []restore.SetBack) {
	for _, back := range all {
		source := fmt.Sprintf("%s of host %s", snaps.SourceText(back.Newest), back.Newest.Info.Host)
		leftOut := fmt.Sprintf("snapshot %.8s of %s", back.Newest.ID(), typed.FormatTime(back.Newest.When()))
		switch {
		case back.IsNamed:
			a.Say("%s goes back to %s", source, typed.FormatTime(back.To.When()))
		case back.To.Open:
			a.WarnAs(messages.WarnNotRestored, "%s goes back to %s; left out, as it was made after the loss: %s. --use-snapshot %.8s takes that",
				source, typed.FormatTime(back.To.When()), leftOut, back.Newest.ID())
		default:
			a.WarnAs(messages.WarnNotRestored, "%s is left out, as it was first stored after the loss; its newest is %s. --use-snapshot %.8s takes that",
				source, leftOut, back.Newest.ID())
		}
	}
}

func errAfterLoss() error {
	return exit.WithHint(ErrAfterLoss, exit.Unread, "choose a snapshot with one of the commands above")
}

// Using returns the hosts with the snapshots of --use-snapshot, which find looks up by their IDs.
func (f *Flags) Using(ctx context.Context, a *cli.App, src restore.Source, hosts catalog.AllHosts, find func(id string) (catalog.Snapshot, error)) (catalog.AllHosts, error) {
	var named []catalog.Snapshot
	for _, id := range f.Named {
		snap, err := find(id)
		if err != nil {
			return hosts, fmt.Errorf("--use-snapshot: %w", err)
		}
		if !snap.Open {
			return hosts, fmt.Errorf("--use-snapshot: snapshot %.8s cannot be opened: %w", snap.ID(), snap.Closed)
		}
		named = append(named, snap)
	}
	chosen, err := src.Using(ctx, hosts, named)
	if err != nil {
		return hosts, exit.WithRemedy(fmt.Errorf("--use-snapshot: %w", err), exit.Usage, remedy.Stepf("name another one; %v lists them", remedy.Command{"snapshots"}))
	}
	for _, added := range catalog.AddedSince(hosts, chosen) {
		a.WarnAs(messages.WarnNotRestored, "left out: %s, which only a later snapshot has whole; to get it, name that snapshot as %.8s:%s",
			cli.FileName(added.Path), added.Snapshot.ID(), cli.FileName(added.Path))
	}
	chosen, setBack := src.SetBack(ctx, hosts, chosen)
	tellSetBack(a, setBack)
	f.tellCertifiedLater(ctx, a, src)
	if !f.SkipsBases {
		return chosen, nil
	}
	rest := chosen.Without(func(s catalog.Snapshot) bool { return dbrestore.IsPhysicalBase(s) && !chosen.IsNamed(s) })
	if len(rest.Snapshots()) == 0 {
		return chosen, nil
	}
	return rest, nil
}
