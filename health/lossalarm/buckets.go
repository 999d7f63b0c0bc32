package lossalarm

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"holdfast/bucket/roots"
	"holdfast/internal/concern"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/snapshot/dblog"
	"holdfast/snapshot/loss"
	"holdfast/vault/buckets/bucketview"
)

const onGateway = "on the gateway's machine, "

// BucketFlag returns the flag by which holdfast loss names a bucket.
func BucketFlag(name string) []string {
	if name == roots.Bucket {
		return []string{"--pins"}
	}
	return []string{"--bucket", name}
}

func acceptOf(l loss.InBucket) remedy.Command {
	return remedy.Command{"loss", "accept"}.With(BucketFlag(l.Bucket)...).With("--only", l.ID())
}

// HappenedIn says what a bucket has lost.
func HappenedIn(l loss.InBucket) string {
	if l.Bucket == roots.Bucket {
		return happened("the IPFS store", "pinned or published root", l.Change)
	}
	database, isLog := dblog.DatabaseOf(l.Bucket)
	switch {
	case isLog && l.Change.Gone == 0:
		return fmt.Sprintf("bucket %s, which took the log of database %s, was deleted", l.Bucket, database)
	case isLog:
		return fmt.Sprintf("bucket %s had %s of the last day's log deleted", l.Bucket, plural(l.Change.Gone, "record"))
	}
	return happened("bucket "+l.Bucket, "object", l.Change)
}

// ofLog words a loss in the bucket of a database's log. No rewind is needed, since a restore reads the bucket's history.
func ofLog(kind concern.Kind, l loss.InBucket, database, where string) concern.Concern {
	return concern.Concern{
		Kind: kind, Key: l.Key(), Severity: concern.Critical,
		Subject: HappenedIn(l) + "; its seconds can still be restored, but the log's own key cannot have done this",
	}.With(remedy.Stepf("see which key it was with %v", remedy.Command{"history", "--bucket", l.Bucket, "--by", "key"}),
		remedy.Stepf("%v", RestoreDatabase(database).With("--at", "TIME")).When("if the database was harmed too"),
		remedy.Stepf("to end this alarm, run %s: %v", where, acceptOf(l)))
}

// rewindOf returns the command that undoes a loss. A whole rewind is refused once a bucket has newer locked versions.
//
// SPEC: Once the bucket has newer objects, the alarm names `--missing`, or says that the rewind removes them.
func rewindOf(l loss.InBucket) remedy.Remedy {
	command := remedy.Command{"bucket", "rewind", l.Bucket, "--to", time.UnixMilli(l.Since).Format(time.RFC3339)}
	switch {
	case l.Locks:
		return remedy.Stepf("%v; for overwritten objects, use --drop-locked in place of --missing, which also takes newer versions out", command.With("--missing"))
	case l.Bucket == roots.Bucket: // the looks know no date of a pin, and so never find a newer one
		return remedy.Stepf("%v; that also removes what was pinned or published since, so try it with --dry-run first", command)
	case l.Newer && l.Overwrites:
		return remedy.Stepf("%v; without --dry-run it also removes what was written since, so limit it to a prefix, or to one key with --since and --key", command.With("--dry-run"))
	case l.Newer:
		return remedy.Stepf("%v; without --missing it also removes what was written since", command.With("--missing"))
	}
	return command.Step()
}

// InBucket returns the concern about one open loss.
func InBucket(l loss.InBucket) concern.Concern {
	if database, isLog := dblog.DatabaseOf(l.Bucket); isLog {
		return ofLog(BucketLoss, l, database, "on the gateway's machine")
	}
	since, what := time.UnixMilli(l.Since), HappenedIn(l)
	c := concern.Concern{
		Kind: BucketLoss, Key: l.Key(), Severity: concern.Critical,
		Subject: what + "; " + keeping("its state of "+typed.FormatTime(since), l.Kept, l.Change.Size()),
	}.With(remedy.Stepf("%sbring it back with: %v; %sif this was intended: %v", onGateway, rewindOf(l), prose.Mark(l.Locks, "after that, or "), acceptOf(l)))
	if l.Expired {
		c.Subject = what + "; its state of " + typed.FormatTime(since) + " has been deleted"
		c = c.With(remedy.Stepf("see whether %v still has it", remedy.Command{"trash", "list"}),
			remedy.Stepf("then, %srun: %v", onGateway, acceptOf(l)))
	}
	if l.MayRefill() {
		c.Wait = loss.Refill
	}
	return c
}

// OfBuckets returns the concerns of kind BucketLoss. Beyond the kept ones and the few largest, the losses are one concern.
func OfBuckets(b loss.Book) []concern.Concern { return largest(b, InBucket) }

func largest(b loss.Book, word func(loss.InBucket) concern.Concern) (all []concern.Concern) {
	byAge := b.Losses
	b = b.Clone()
	rank := func(l loss.InBucket) int64 {
		if l.Kept {
			return math.MaxInt64
		}
		return l.Change.Size()
	}
	slices.SortStableFunc(b.Losses, func(x, y loss.InBucket) int { return cmp.Compare(rank(y), rank(x)) })
	for _, l := range b.Losses[:min(len(b.Losses), loss.MostKept+2)] {
		c := word(l)
		if first := byAge[slices.IndexFunc(byAge, func(e loss.InBucket) bool { return e.Bucket == l.Bucket })]; first != l {
			c.Subject += "; this continues the loss that began after " + typed.FormatTime(time.UnixMilli(first.Since))
		}
		all = append(all, c)
	}
	if more := len(b.Losses) - len(all); more > 0 {
		all = append(all, concern.Concern{
			Kind: all[0].Kind, Key: "more", Severity: concern.Critical,
			Subject: fmt.Sprintf("buckets have had further sudden losses, %d in all, such as in %s", more, b.Losses[len(all)].Bucket),
		}.With(remedy.Stepf("see how to bring each back with: %v", remedy.Command{"loss", "list"})))
	}
	return all
}

// OfDrops returns the concerns of kind LocksDropped, one for each bucket. Accepted drops are notes of kind
// DropAccepted for a while, so that the device that has dropped the versions cannot hide that by a command.
func OfDrops(b loss.Book) (all []concern.Concern) {
	var sums []loss.Drop
	for _, d := range b.Drops {
		if i := slices.IndexFunc(sums, func(s loss.Drop) bool { return s.Bucket == d.Bucket && s.Accepted == d.Accepted }); i >= 0 {
			sums[i].Versions, sums[i].Time = sums[i].Versions+d.Versions, d.Time
		} else {
			sums = append(sums, d)
		}
	}
	for _, d := range sums {
		c := concern.Concern{
			Kind: LocksDropped, Key: fmt.Sprintf("%s/%d", d.Bucket, d.Time), Severity: concern.Critical,
			Subject: fmt.Sprintf("a rewind of bucket %s removed or unlocked %s at %s; holds keep the data",
				d.Bucket, plural(d.Versions, "locked version"), typed.FormatTime(time.UnixMilli(d.Time))),
		}.With(remedy.Stepf("%sreturn the versions with: %v", onGateway, remedy.Command{"bucket", "put-back", d.Bucket}),
			remedy.Command{"loss", "accept", "--bucket", d.Bucket, "--only", loss.DropID}.Step().When(ifIntended))
		if d.Accepted {
			c.Kind, c.Severity, c.Subject = DropAccepted, concern.Note, c.Subject+", and this was accepted"
			c = c.With(remedy.Stepf("list the versions with: %v", remedy.Command{"bucket", "locked", d.Bucket}))
		}
		all = append(all, c)
	}
	return all
}

// BookOf returns the book of the newest commit. The State may be nil. A device that may not read finds an empty one.
func BookOf(s *bucketview.State) (loss.Book, error) {
	if s == nil {
		return loss.Book{}, nil
	} else if s.Err != nil {
		return loss.Book{}, fmt.Errorf("look for sudden losses in the buckets: %w", s.Err)
	}
	return loss.ParseBook(s.Notice)
}
