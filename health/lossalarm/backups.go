package lossalarm

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"holdfast/internal/concern"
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

const lastIsDeleted = "; the last snapshot before that was deleted"

// InSource returns the concern about one open loss.
func InSource(l catalog.Loss) concern.Concern {
	place := "the backup"
	if len(l.Path) > 0 {
		place = string(l.Path)
	}
	place = visible.Text(place + " on " + l.Newest.Info.Host)
	what, name := happened(place, "file", l.Change), l.Newest.ID()
	if l.Emptied && l.Change.After.Items > 0 {
		what = place + " has a disk or a path that is empty now"
	}
	if l.Beyond {
		what += ", and has suddenly lost other files too"
	}
	c := concern.Concern{Kind: SuddenLoss, Key: l.Before + visible.Text(string(l.Path)), Severity: concern.Critical}
	if !l.Last.Link.CID.Defined() {
		c.Subject = what + lastIsDeleted
		c.Next = fmt.Sprintf("look for another in holdfast snapshots and holdfast trash list; then run: holdfast loss accept %.8s --only %s", name, l.ID())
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
	c.Next = fmt.Sprintf("%s with: holdfast restore %.8s --target DIR; "+
		"after that, or if this was intended: holdfast loss accept %.8s", back, l.Last.ID(), name)
	if !l.Last.Open { // this device may not read
		c.Next = fmt.Sprintf("on a machine that may read, bring it back with: holdfast restore %.8s --target DIR; "+
			"after that, or if this was intended, run on this machine: holdfast loss accept %.8[1]s", l.Last.ID())
	}
	c.Next += " --only " + l.ID()
	return c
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
	var lists []string
	for _, old := range behind {
		lists = append(lists, "holdfast snapshots --vault "+old.Reader)
	}
	c.Subject = strings.TrimSuffix(c.Subject, lastIsDeleted) + "; the last snapshot before that " + where
	c.Next = fmt.Sprintf("find it with: %s; after restoring it, or if this was intended: holdfast loss accept %.8s --only %s",
		strings.Join(lists, ", or "), l.Newest.ID(), l.ID())
	return c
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
		warn("this source has suddenly lost data; snapshot %.8s is from before that; next: holdfast loss list", r.Snapshot.Losses[0].Before)
	}
	for _, l := range losses {
		if l.Newest.Link.CID == r.Final.Link.CID {
			warn("%s", inVault(s, l))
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
	return []concern.Concern{{
		Kind: ForeignSnapshot, Key: first.CID.Hex(), Severity: concern.Critical,
		Subject: "another machine has used this machine's key to store " + what + "; keep rules on this machine count only its own, " +
			"but those on another machine count them all until the device is revoked",
		Next: fmt.Sprintf("if the key was stolen, revoke it from another machine, or after holdfast recover: "+
			"holdfast vault device revoke %s --phrase-file KIT; "+
			"if you copied or restored holdfast's folder yourself: holdfast loss accept --foreign", rep.Device()),
	}}, nil
}
