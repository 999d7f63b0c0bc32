package overview

import (
	"context"
	"time"

	"holdfast/health"
	"holdfast/health/lossalarm"
	"holdfast/snapshot/dblog"
	"holdfast/snapshot/loss"
	"holdfast/vault/backuprun"
	"holdfast/vault/oldvault"
)

// SuddenLoss is an open loss in a source of backups, or in a bucket.
type SuddenLoss struct {
	Key    string // of its concern
	ID     string // names it in an answer
	Change loss.Change
	Before time.Time // of the last state before it; zero if that is gone
	Kept   bool      // that state does not expire

	Bucket      string
	Database    string // whose log the bucket has; mostly empty
	OnlyMissing bool   // the bucket has newer objects, and has lost only deleted ones

	Host      string
	Paths     []string
	Snapshot  string // the ID of that state
	Rewritten bool   // files were taken out of that state
	Newest    string // the ID of the source's newest snapshot
	OldVault  string // one that may have that state, if this vault lacks it
}

// addLosses leaves out what it cannot read: the concern itself is listed all the same.
func (g *gathering) addLosses(ctx context.Context, found health.Facts) {
	book, _ := lossalarm.BookOf(found.Status.Buckets)
	for _, l := range book.Losses {
		one := SuddenLoss{Key: lossalarm.InBucket(l).Key, ID: l.ID(), Change: l.Change, Kept: l.Kept, Bucket: l.Bucket, OnlyMissing: l.Newer && !l.Overwrites}
		one.Database, _ = dblog.DatabaseOf(l.Bucket)
		if !l.Expired {
			one.Before = time.UnixMilli(l.Since)
		}
		g.Losses = append(g.Losses, one)
	}
	if !health.Has(g.Concerns, lossalarm.SuddenLoss) {
		return
	}
	losses, _ := backuprun.Losses(ctx, g.s)
	for _, l := range losses {
		one := SuddenLoss{
			Key: lossalarm.InSource(l).Key, ID: l.ID(), Change: l.Change, Kept: l.Kept, Host: l.Newest.Info.Host, Paths: fewPaths(l.Newest.Names()),
			Newest: l.Newest.ID(), Rewritten: l.Last.Rewrites() > 0,
		}
		if len(l.Path) > 0 {
			one.Paths = []string{string(l.Path)}
		}
		if l.Last.Link.CID.Defined() {
			one.Before, one.Snapshot = l.Last.When(), l.Last.ID()
		} else if behind := oldvault.Behind(g.s.Replica); len(behind) > 0 {
			one.OldVault = behind[0].Reader
		}
		g.Losses = append(g.Losses, one)
	}
}
