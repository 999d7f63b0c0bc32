package replica

import (
	"context"

	"holdfast/p2p/poll"
	"holdfast/vault/replica/releases"
)

const releasesContext = "holdfast 2026-12 releases of a vault in the cache v1"

// AllDeleted reports whether the vault has held snapshots, and every one was deleted.
func (rep *Replica) AllDeleted() bool {
	deleted := len(rep.Releases.Forgotten)
	for _, lane := range rep.DeviceLanes() {
		for _, l := range rep.History.Lanes[lane] {
			switch gone := rep.Releases.IsForgotten(l.CID); {
			case l.IsSnapshot() && !gone:
				return false
			case l.IsBucketCommit() && gone:
				deleted--
			}
		}
	}
	return deleted > 0
}

// takeReleased takes in what the members have shown to a session.
func (rep *Replica) takeReleased(ctx context.Context, shown []poll.Answer[releases.Shown]) {
	news, err := releases.Learn(ctx, rep.Council(), rep.Releases, shown, rep.CharterNamed)
	if err != nil {
		rep.Warn("%v", err)
	}
	rep.Releases.RefuseBeyond(rep.chain, rep.History.Lanes)
	if rep.Releases.Finish(ctx, rep.Council(), rep.History.Lanes, rep.CharterNamed) || news {
		rep.Releases.Save()
	}
	rep.updateAvoided()
}

// SyncReleases asks all members what was released since they were asked last.
func (rep *Replica) SyncReleases(ctx context.Context) {
	rep.takeReleased(ctx, releases.Ask(ctx, rep.Council(), rep.Releases)())
}
