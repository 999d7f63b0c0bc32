package bucketpast

import (
	"context"
	"slices"
	"time"

	"holdfast/bucket/tablestore"
	"holdfast/gateway/bucketvault"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/deletion/longpast"
)

// Forgetting is a person's request to give up the past of all buckets before a time.
type Forgetting struct {
	Before time.Time // zero is now
	States []string  // if any, it names only these held states, each by its ID or by a day, month or year
	Locked bool      // also name commits that only a plain hold keeps: governance mode and legal holds
	DryRun bool
	Reason string
	Owner  ident.PrivateKey // asks in place of the device, unless it is zero
}

// Forgotten is what has come of a Forgetting.
type Forgotten struct {
	Commits  []tablestore.Commit // that it names
	Held     int                 // commits that it leaves out for their holds
	Named    []tablestore.State  // the held states among Commits
	Staying  []tablestore.State  // the held states from before the time, which it leaves out
	Earliest time.Time           // to which a bucket can be rewound without them; zero if the table has no state
	Deleted  bucketvault.Deleted
}

// Forget asks for the deletion of the commits that no later time needs, those of replaced writers too. It never names
// the newest state. It needs full rights or the owner's key, and no running gateway.
func Forget(ctx context.Context, v Vault, f Forgetting) (out Forgotten, err error) {
	if now := v.Now(); f.Before.IsZero() || f.Before.After(now) {
		f.Before = now
	}
	if out, err = f.choose(ctx, v); err != nil || f.DryRun {
		return out, err
	}
	out.Deleted, err = v.Delete(ctx, bucketvault.Deletion{Commits: entries(out.Commits), Reason: f.Reason, Release: true, Owner: f.Owner})
	return out, err
}

// superseded leaves out the commits whose holds would stop a request of some kind.
func superseded(ctx context.Context, v Vault, before time.Time, kind ledger.RequestKind) (out Forgotten, err error) {
	old, earliest, err := tablestore.Superseded(ctx, v, before)
	if err != nil {
		return out, err
	}
	kept, err := v.Holds(ctx)
	if err != nil {
		return out, err
	}
	out.Earliest = earliest
	for _, c := range old {
		if v.Now().Before(kept[c.Entry].Against(kind)) {
			out.Held++
		} else {
			out.Commits = append(out.Commits, c)
		}
	}
	return out, nil
}

// expire asks for automatic expiry, and carries out what earlier requests have freed.
//
// SPEC: Automatic expiry names no commit that is needed at any time within the longer of the retention and `after`.
// Nor does it name one that the time before an open loss needs.
func (k *Keeper) expire(ctx context.Context, holdIsDue bool) (bucketvault.Deleted, error) {
	v := k.vault
	t := v.Charter().Terms()
	window := max(t.Retention, time.Duration(t.Expiry.After)*time.Second)
	old, err := superseded(ctx, v, v.Now().Add(-window), ledger.RequestExpiry)
	if err != nil {
		return bucketvault.Deleted{}, err
	}
	kept, err := k.losses.Kept(ctx)
	if err != nil {
		return bucketvault.Deleted{}, err
	}
	old.Commits = slices.DeleteFunc(old.Commits, func(c tablestore.Commit) bool { return kept[c.Entry] })
	// SPEC: While that hold fails, expiry spares the state and all later ones.
	if month := longpast.Month(v.Now()); holdIsDue {
		start, err := startOf(ctx, v, month)
		if err != nil {
			return bucketvault.Deleted{}, err
		}
		spared := entries(start)
		old.Commits = slices.DeleteFunc(old.Commits, func(c tablestore.Commit) bool {
			return !c.Time.Before(month) || slices.Contains(spared, c.Entry)
		})
	}
	return v.Delete(ctx, bucketvault.Deletion{Commits: entries(old.Commits), Reason: "superseded bucket commits"})
}

func entries(commits []tablestore.Commit) (ids []ident.CID) {
	for _, c := range commits {
		ids = append(ids, c.Entry)
	}
	return ids
}
