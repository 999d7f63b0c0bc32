package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"holdfast/vault"
	"holdfast/vault/catalog"
)

// maxOthers is how many other sources are named beside the latest snapshot.
const maxOthers = 5

// tellOthers says what else the vault holds than the snapshot that was taken for the latest.
func (a *app) tellOthers(ctx context.Context, s *vault.Session, taken catalog.Snapshot) {
	if a.quiet || a.json {
		return // nobody reads it, and it opens every snapshot
	}
	newest, _, err := s.Catalog.Newest(ctx, catalog.Filter{})
	if err != nil {
		return // the command says so if it cannot go on
	}
	var others []string
	for _, snap := range newest {
		if snap.ID() != taken.ID() && !sameSource(snap, taken) {
			others = append(others, fmt.Sprintf("%s of host %s (%s)", sourceText(snap), snap.Info.Host, snap.When().Format(time.DateTime)))
		}
	}
	begun, _ := s.Catalog.OnlyPartial(ctx, catalog.Filter{}) // an error has ended this above
	for _, snap := range begun {
		others = append(others, fmt.Sprintf("%s of host %s (never finished, as partial snapshot %.8s)", sourceText(snap), snap.Info.Host, snap.ID()))
	}
	if len(others) == 0 {
		return
	}
	if more := len(others) - maxOthers; more > 0 {
		others = append(others[:maxOthers], fmt.Sprintf("%d more", more))
	}
	a.say("this is the latest of %s; the vault also holds %s. --path chooses one, restore --all-hosts takes the newest of each", sourceText(taken), strings.Join(others, ", "))
}

// tellLeftOut names the hosts and sources that a restore of all hosts has no snapshot of.
func (r *restoring) tellLeftOut(ctx context.Context, s *vault.Session, hosts catalog.AllHosts) {
	if ctx.Err() != nil {
		return
	}
	out, err := s.Catalog.LeftOut(ctx, r.flags.filter, hosts)
	if err != nil {
		r.warn("cannot check whether a host was left out: %v", err)
	}
	if len(out.Deleted) > 0 {
		r.warn("not restored, because all matching snapshots were deleted: host %s", some(out.Deleted))
	}
	var later []string
	for _, snap := range out.Later {
		later = append(later, fmt.Sprintf("%s of host %s", sourceText(snap), snap.Info.Host))
	}
	if len(later) > 0 {
		r.warn("no snapshot up to %s holds all of %s; holdfast snapshots lists the later ones", r.flags.filter.At.Format(time.DateTime), some(later))
	}
}

func sameSource(a, b catalog.Snapshot) bool {
	if a.FromMaker() != b.FromMaker() {
		return false // carried for another device
	}
	if a.Info.Within && a.Link.Entry.Source != b.Link.Entry.Source {
		return false // another list
	}
	return a.Link.Entry.Lane == b.Link.Entry.Lane && a.Info.Host == b.Info.Host && sourceText(a) == sourceText(b)
}

// sourceText names what was backed up in a few words.
func sourceText(snap catalog.Snapshot) string {
	paths := snap.Names()
	if len(paths) > 2 {
		paths = append(paths[:2:2], fmt.Sprintf("%d more", len(paths)-2))
	}
	return strings.Join(paths, ", ")
}
