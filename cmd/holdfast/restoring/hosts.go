package restoring

import (
	"context"
	"fmt"
	"strings"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/vault"
	"holdfast/vault/catalog"
)

// maxOthers is how many other sources are named beside the latest snapshot.
const maxOthers = 5

// TellOthers says what else the vault holds than the snapshot that was taken for the latest.
func TellOthers(ctx context.Context, a *cli.App, s *vault.Session, taken catalog.Snapshot) {
	if !a.ShowsStatus() {
		return // nobody reads it, and it opens every snapshot
	}
	newest, _, err := s.Catalog.Newest(ctx, catalog.Filter{})
	if err != nil {
		return // the command says so if it cannot go on
	}
	var others []string
	for _, snap := range newest {
		if snap.ID() != taken.ID() && !sameSource(snap, taken) {
			others = append(others, fmt.Sprintf("%s of host %s (%s)", snaps.SourceText(snap), snap.Info.Host, typed.FormatTime(snap.When())))
		}
	}
	begun, _ := s.Catalog.OnlyPartial(ctx, catalog.Filter{}) // an error has ended this above
	for _, snap := range begun {
		others = append(others, fmt.Sprintf("%s of host %s (never finished, as partial snapshot %.8s)", snaps.SourceText(snap), snap.Info.Host, snap.ID()))
	}
	if len(others) == 0 {
		return
	}
	if more := len(others) - maxOthers; more > 0 {
		others = append(others[:maxOthers], fmt.Sprintf("%d more", more))
	}
	a.Say("this is the latest of %s; the vault also holds %s. --path chooses one, restore --all-hosts takes the newest of each", snaps.SourceText(taken), strings.Join(others, ", "))
}

// tellLeftOut names the hosts and sources that a restore of all hosts has no snapshot of.
func (r *Restoring) tellLeftOut(ctx context.Context, s *vault.Session, hosts catalog.AllHosts) {
	if ctx.Err() != nil {
		return
	}
	out, err := s.Catalog.LeftOut(ctx, r.flags.filter, hosts)
	if err != nil {
		r.Warn("cannot check whether a host was left out: %v", err)
	}
	if len(out.Deleted) > 0 {
		r.Warn("not restored, because all matching snapshots were deleted: host %s", prose.Some(out.Deleted))
	}
	if s.Catalog.HasBuckets() && !r.flags.filter.Chooses() && !r.flags.HasOnlyLogs {
		r.Warn("the vault's buckets are not restored with its snapshots; for each of them, run %v", snaps.HintRestoreBucket())
	}
	var later []string
	for _, snap := range out.Later {
		later = append(later, fmt.Sprintf("%s of host %s", snaps.SourceText(snap), snap.Info.Host))
	}
	if len(later) > 0 {
		r.Warn("no snapshot up to %s holds all of %s; %v lists the later ones", typed.FormatTime(r.flags.filter.At), prose.Some(later), remedy.Command{"snapshots"})
	}
}

func sameSource(a, b catalog.Snapshot) bool {
	if a.FromMaker() != b.FromMaker() {
		return false // carried for another device
	}
	if a.Info.Within && a.Link.Entry.Source != b.Link.Entry.Source {
		return false // another list
	}
	return a.Link.Entry.Lane == b.Link.Entry.Lane && a.Info.Host == b.Info.Host && snaps.SourceText(a) == snaps.SourceText(b)
}
