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
	"holdfast/internal/typed"
	"holdfast/snapshot/loss"
	"holdfast/vault/buckets/bucketview"
)

const onGateway = "on the gateway's machine, "

// BucketFlag returns the flag by which holdfast loss names a bucket.
func BucketFlag(name string) string {
	if name == roots.Bucket {
		return "--pins"
	}
	return "--bucket " + name
}

func flagsOf(l loss.InBucket) string { return BucketFlag(l.Bucket) + " --only " + l.ID() }

// HappenedIn says what a bucket has lost.
func HappenedIn(l loss.InBucket) string {
	if l.Bucket == roots.Bucket {
		return happened("the IPFS store", "pinned or published root", l.Change)
	}
	return happened("bucket "+l.Bucket, "object", l.Change)
}

// rewindOf returns the command that undoes a loss. A whole rewind is refused once a bucket has newer locked versions.
//
// SPEC: Once the bucket has newer objects, the alarm names `--missing`, or says that the rewind removes them.
func rewindOf(l loss.InBucket) string {
	command := "holdfast bucket rewind " + l.Bucket + " --to " + time.UnixMilli(l.Since).Format(time.RFC3339)
	switch {
	case l.Locks:
		return command + " --missing; for overwritten objects, use --drop-locked in place of --missing, which also takes newer versions out"
	case l.Bucket == roots.Bucket: // the looks know no date of a pin, and so never find a newer one
		return command + "; that also removes what was pinned or published since, so try it with --dry-run first"
	case l.Newer && l.Overwrites:
		return command + " --dry-run; without --dry-run it also removes what was written since, so limit it to a prefix, or to one key with --since and --key"
	case l.Newer:
		return command + " --missing; without --missing it also removes what was written since"
	}
	return command
}

// InBucket returns the concern about one open loss.
func InBucket(l loss.InBucket) concern.Concern {
	since, what := time.UnixMilli(l.Since), HappenedIn(l)
	c := concern.Concern{
		Kind: BucketLoss, Key: l.Key(), Severity: concern.Critical,
		Subject: what + "; " + keeping("its state of "+typed.FormatTime(since), l.Kept, l.Change.Size()),
		Next:    onGateway + "bring it back with: " + rewindOf(l) + "; " + prose.Mark(l.Locks, "after that, or ") + "if this was intended: holdfast loss accept " + flagsOf(l),
	}
	if l.Expired {
		c.Subject = what + "; its state of " + typed.FormatTime(since) + " has been deleted"
		c.Next = "see whether holdfast trash list still has it; then, " + onGateway + "run: holdfast loss accept " + flagsOf(l)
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
			Next:    "see how to bring each back with: holdfast loss list",
		})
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
			Next: fmt.Sprintf(onGateway+"return the versions with: holdfast bucket put-back %s; "+
				"after that, or if this was intended: holdfast loss accept --bucket %[1]s --only %s", d.Bucket, loss.DropID),
		}
		if d.Accepted {
			c.Kind, c.Severity, c.Subject = DropAccepted, concern.Note, c.Subject+", and this was accepted"
			c.Next = "list the versions with: holdfast bucket locked " + d.Bucket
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
