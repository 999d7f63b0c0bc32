package visit

import (
	"cmp"
	"context"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
	"holdfast/vault/replica/releases"
)

// Unknown stands for a size that could not be read.
const Unknown = -1

// Listed is how many snapshots a Tally describes one by one.
const Listed = 5

// Facts is what a request means, by the verified ledger. They never understate a deletion: every snapshot that
// the request names counts as going, and none counts as a complete backup that remains unless that is proved.
// What a snapshot contains is always unknown, so junk can pose as a backup.
type Facts struct {
	Group               // the backups of the whole vault; zero for a request for a charter
	Buckets   Group     // the commits of its buckets, which are no backups
	All       Group     // its backups and commits, and the records of tags that go
	Machines  []Machine // that have snapshots, by name
	Unseen    int       // of Going: no member has shown them, so their machines, dates and sizes are unknown
	TagsGoing int       // records of tags that go; they hold no files
	Changes   []Change  // of a request for a charter that can still pass

	// UndoUntil is how long a quorum says that it undoes a request that was carried out. Zero if it is unknown or over.
	UndoUntil time.Time
	// Doubt says why there may be other requests or deletions; nil if enough members have answered.
	Doubt error
}

// OnlyBuckets reports whether commits of the buckets go, and nothing that may be a backup.
func (f Facts) OnlyBuckets() bool { return f.Going.Count == 0 && f.Buckets.Going.Count > 0 }

// Outcome says whether a complete backup would remain.
type Outcome string

// The outcomes.
const (
	SomeRemain Outcome = "some"
	NoneRemain Outcome = "none"
	NoneKnown  Outcome = "unknown" // none is proved to remain
)

// Group is the snapshots of a vault, a machine or a source. Those that were deleted before are left out.
type Group struct {
	Outcome   Outcome
	Total     int   // Going, Remaining, Partial and Requested together
	Going     Tally // named by the request
	Remaining Tally // complete backups, and Unverified
	// Unverified counts those of Remaining that may be checkpoints, or not final: their bodies were not read, or too few members show them.
	Unverified int
	Partial    int // would stay, but are checkpoints, or replacements from rewrite or compact: members cannot tell which
	Requested  int // other open requests name them
}

// Machine is a device with snapshots.
type Machine struct {
	Group         // its backups
	All     Group // and its commits of the buckets
	Key     ident.PublicKey
	Name    string // as the owner has enrolled it; empty if unknown
	Revoked bool
	Sources []Source // the one with the newest snapshot first
	// NewestCommit says that its newest commit of the buckets goes. If it is their writer, no older one takes its place.
	NewestCommit bool
}

// Source is one set of paths of a machine. Its ID is a keyed hash, so the paths are unknown.
type Source struct {
	Group
	ID [16]byte
}

// IsBuckets reports whether the source is the commits of the buckets.
func (s Source) IsBuckets() bool { return s.ID == history.BucketSource() }

// Tally describes some snapshots.
type Tally struct {
	Count       int
	First, Last Date       // zero if none has a date
	Added       int64      // bytes that they stored anew, or Unknown. They may need more, which others stored.
	Newest      []Snapshot // at most Listed, the newest first
}

// Snapshot is what a guardian can know of one.
type Snapshot struct {
	ID      ident.CID
	Machine ident.PublicKey
	Date    Date
	Size    int64 // of the stored data that it refers to, after compression, or Unknown
	Added   int64 // the part of Size that it stored anew, or Unknown
}

// Date is when members certified a snapshot. With Claimed it rests on a device's clock, which proves nothing.
type Date struct {
	Time    time.Time
	Claimed bool
}

// Facts returns what each request means. It does not fail: what cannot be read is unknown in the result.
// Without ReadAs, that includes names, sizes, and which snapshots are complete.
func (v *Visit) Facts(ctx context.Context, asked ...requests.Case) []Facts {
	out, deletes := make([]Facts, len(asked)), false
	for i, k := range asked {
		if next, ok := k.Successor(v.Charter()); ok {
			out[i].Changes = withNewcomers(Changes(v.Charter(), next), k.Newcomers)
		}
		deletes = deletes || len(k.Request.Targets) > 0
	}
	if !deletes {
		return out
	}
	cases, st, err := v.wholeDocket(ctx)
	l := look{stock: v.readStock(ctx), devices: v.deviceBook(ctx), cases: cases, deleted: v.releases.IsForgotten, doubt: cmp.Or(err, v.doubt(st))}
	sorted := make([][]sorting, len(asked))
	var all []sorting
	for i, k := range asked {
		if len(k.Request.Targets) > 0 {
			sorted[i] = l.sort(k.Request)
			all = append(all, sorted[i]...)
		}
	}
	v.readSizes(ctx, l.stock, bodiesWanted(all))
	v.readDates(ctx, l.stock, datesWanted(all))
	for i, k := range asked {
		if len(k.Request.Targets) > 0 {
			out[i] = l.facts(k.Request, sorted[i])
			out[i].UndoUntil = v.undoUntil(ctx, k)
		}
	}
	return out
}

// countCommits sets Commits in the requests that need a person. Without such a deletion it reads nothing.
func (v *Visit) countCommits(ctx context.Context, cases []requests.Case) {
	items := sync.OnceValue(func() map[ident.CID]*item { return v.readStock(ctx).items })
	for i, k := range cases {
		if !k.NeedsAttention() {
			continue
		}
		for _, t := range k.Request.Targets {
			if it := items()[t]; it != nil && it.IsBucketCommit() {
				cases[i].Commits++
			}
		}
	}
}

// FactsAt is Visit.Facts for one of the vault's devices.
func FactsAt(ctx context.Context, rep *replica.Replica, asked ...requests.Case) []Facts {
	v := &Visit{
		council: rep.Council(), chain: rep.Chain(), releases: releases.New(""),
		lanes:  func(m ledger.Member) laneReader { return rep.Member(m) },
		bodies: func(m ledger.Member) bodyReader { return rep.Member(m) },
	}
	return v.Facts(ctx, asked...)
}

// undoUntil returns the earliest end of the trash times of a request's releases.
func (v *Visit) undoUntil(ctx context.Context, k requests.Case) (first time.Time) {
	if k.State != ledger.StateCertified {
		return first
	}
	deleting := k.Deleting()
	ends, _ := requests.UndoneUntil(ctx, v.council, deleting) // without a quorum they are zero
	for i, id := range deleting {
		if at := ends[id].Quorum; i == 0 || at.Before(first) {
			first = at
		}
	}
	if !first.After(v.council.Now()) {
		return time.Time{}
	}
	return first
}
