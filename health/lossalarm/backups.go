package lossalarm

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"holdfast/internal/concern"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/internal/visible"
	"holdfast/snapshot"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/catalog"
	"holdfast/vault/handover"
	"holdfast/vault/oldvault"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
	"holdfast/vault/replica/releases"
)

// HappenedInPath says what a path has lost.
func HappenedInPath(l snapshot.Loss) string {
	return happened(visible.Text(cmp.Or(string(l.Path), "the backup")), "file", l.Change)
}

// InSource returns the concern about one open loss.
func InSource(l catalog.Loss) concern.Concern {
	what, name := whatIsLost(l), l.Newest.ID()
	c := concern.Concern{Kind: SuddenLoss, Key: l.Before + visible.Text(string(l.Path)), Severity: concern.Critical}
	if !l.Last.Link.CID.Defined() {
		c.Subject = what + "; the last snapshot before that was deleted"
		c = c.With(remedy.Stepf("look for another in %v and %v", remedy.Command{"snapshots"}, remedy.Command{"trash", "list"}),
			remedy.Stepf("then run: %v", acceptFor(name, l)))
		return c
	}
	state, back := fmt.Sprintf("snapshot %.8s from before that", l.Last.ID()), "bring it back"
	c.Subject = what + "; " + keeping(state, l.Kept, l.Change.Size())
	if l.Last.Rewrites() > 0 {
		c.Subject, back = what+"; files were taken out of "+state+", so it may lack the lost ones", "bring back what is left"
	}
	if last, newest := l.Last.Link.Entry, l.Newest.Link.Entry; last.Lane == newest.Lane && last.Source == newest.Source {
		name = l.Last.ID() // it stays the same while the alarm lasts
	}
	restore := remedy.Command{"restore", fmt.Sprintf("%.8s", l.Last.ID()), "--target", "DIR"}
	if !l.Last.Open { // this device may not read
		return c.With(remedy.Stepf("on a machine that may read, bring it back with: %v", restore),
			remedy.Stepf("run on this machine: %v", acceptFor(l.Last.ID(), l)).When(ifIntended))
	}
	return c.With(remedy.Stepf("%s with: %v", back, restore), acceptFor(name, l).Step().When(ifIntended))
}

const ifIntended = "after that, or if this was intended"

// acceptFor returns the command that accepts one loss, which it names by a snapshot.
func acceptFor(snapshot string, l catalog.Loss) remedy.Command {
	return remedy.Command{"loss", "accept", fmt.Sprintf("%.8s", snapshot), "--only", l.ID()}
}

// whatIsLost begins the subject of a loss.
func whatIsLost(l catalog.Loss) string {
	place := "the backup"
	if len(l.Path) > 0 {
		place = string(l.Path)
	}
	place = visible.Text(place + " on " + l.Newest.Info.Host)
	what := happened(place, "file", l.Change)
	if l.Emptied && l.Change.After.Items > 0 {
		what = place + " has a disk or a path that is empty now"
	}
	if l.Beyond {
		what += ", and has suddenly lost other files too"
	}
	return what
}

// inVault is InSource, and knows of a snapshot that a move has not carried.
func inVault(s *vault.Session, l catalog.Loss) concern.Concern {
	c := InSource(l)
	if l.Last.Link.CID.Defined() {
		return c
	}
	behind := oldvault.Behind(s.Replica)
	if len(behind) == 0 {
		return c
	}
	handed, _ := handover.Load(s.Replica.Home.VaultDir(s.Replica.Name())) // the backup warns of a damaged record
	where := "is not in this vault, but may be in the old vault"
	if slices.ContainsFunc(handed.Backups, func(b handover.Backup) bool { return b.Original == l.Before && len(b.Parts) > 0 }) {
		where = "is in the old vault"
	}
	find, joint := remedy.Stepf("find it with:"), " "
	for _, old := range behind {
		find = remedy.Stepf("%v%s%v", find, joint, remedy.Command{"snapshots", "--vault", old.Reader})
		joint = ", or "
	}
	c.Subject = whatIsLost(l) + "; the last snapshot before that " + where
	return c.With(find, acceptFor(l.Newest.ID(), l).Step().When("after restoring it, or if this was intended"))
}

// OfBackups returns the concerns of kind SuddenLoss, as of the last Sync.
func OfBackups(ctx context.Context, s *vault.Session) (all []concern.Concern, err error) {
	losses, err := backuprun.Losses(ctx, s)
	for i, l := range losses {
		c := inVault(s, l)
		isOfPath := func(e catalog.Loss) bool {
			return e.Kept && e.Newest.ID() == l.Newest.ID() && string(e.Path) == string(l.Path)
		}
		if first := slices.IndexFunc(losses[:i], isOfPath); first >= 0 {
			c.Subject += fmt.Sprintf("; this continues the loss that began after snapshot %.8s", losses[first].Last.ID())
		}
		all = append(all, c)
	}
	return all, err
}

// WarnAfter tells, at the end of a backup, of the open loss of its source.
func WarnAfter(ctx context.Context, s *vault.Session, r backuprun.Result, warn func(format string, args ...any)) {
	if len(r.Snapshot.Losses) == 0 {
		return
	}
	losses, err := backuprun.Losses(ctx, s)
	if err != nil {
		warn("this source has suddenly lost data; snapshot %.8s is from before that; next: %v", r.Snapshot.Losses[0].Before, remedy.Command{"loss", "list"})
	}
	for _, l := range losses {
		if l.Newest.Link.CID == r.Final.Link.CID {
			warn("%v", inVault(s, l).Sentence())
		}
	}
}

// Foreign returns this device's snapshots and tag records that were made elsewhere and are not accepted, oldest first.
// A revoked device has none: its key is of no use any more.
func Foreign(rep *replica.Replica) (foreign []history.Link, err error) {
	if rep.History.Revoked[rep.Device()] {
		return nil, nil
	}
	links, err := rep.MadeElsewhere()
	if err != nil {
		return nil, fmt.Errorf("tell which snapshots this machine has made: %w", err)
	}
	for _, l := range links {
		if !l.IsBucketCommit() {
			foreign = append(foreign, l)
		}
	}
	return foreign, nil
}

// OfForeign returns the one concern of kind ForeignSnapshot, if there is any, as of the last Sync.
func OfForeign(rep *replica.Replica) ([]concern.Concern, error) {
	foreign, err := Foreign(rep)
	if len(foreign) == 0 {
		return nil, err
	}
	first := foreign[0]
	what := fmt.Sprintf("snapshot %.8s of %s", first.CID.Hex(), typed.FormatTime(releases.MadeAt(first)))
	if len(foreign) > 1 {
		what += " and " + plural(int64(len(foreign)-1), "later one")
	}
	return []concern.Concern{concern.Concern{
		Kind: ForeignSnapshot, Key: first.CID.Hex(), Severity: concern.Critical,
		Subject: "another machine has used this machine's key to store " + what + "; keep rules on this machine count only its own, " +
			"but those on another machine count them all until the device is revoked",
	}.With(remedy.Stepf("revoke it from another machine, or after %v: %v",
		remedy.Command{"recover"}, remedy.Command{"vault", "device", "revoke", rep.Device().String(), "--phrase-file", "KIT"}).When("if the key was stolen"),
		remedy.Command{"loss", "accept", "--foreign"}.Step().When("if you copied or restored holdfast's folder yourself"))}, nil
}
