package offline

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"holdfast/bucket/tablestore"
	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/snapshot"
	"holdfast/vault/object"
	"holdfast/vault/replica/history"
)

// This file gives the bucket commits on the disks to package tablestore.

// IsBucketCommit reports whether it records a state of the buckets. Commits are among the snapshots, to account for their heights.
func (s Snapshot) IsBucketCommit() bool {
	return s.Link.IsBucketCommit() || s.Proof == NoEntry && len(s.Info.Manifest) > 0
}

func (e *entry) isBucketCommit() bool { return history.Link{Entry: e.Entry}.IsBucketCommit() }

// link is a place in a lane: the one after an entry.
type link struct {
	lane ident.PublicKey
	prev ident.CID
}

// outrun returns a test of whether a bucket commit without an entry is a failed attempt or a copy: a certified entry follows its parent.
func (v *Vault) outrun() func(snapshot.Snapshot) bool {
	taken := map[link]bool{}
	for _, e := range v.entries {
		if e.certified && e.meta.Defined() {
			taken[link{e.Lane, e.Prev}] = true
		}
	}
	return func(info snapshot.Snapshot) bool {
		return len(info.Manifest) > 0 && taken[link{info.Lane, info.Parent}]
	}
}

// isOfBuckets reports whether a segment is known to have no chunk of a snapshot.
func (v *Vault) isOfBuckets(segment ident.CID) bool {
	if v.certifies(segment) {
		return v.introducer(segment).isBucketCommit()
	}
	_, isLog := v.looseLogs[segment]
	return isLog
}

// bucketCommits returns those that count, oldest first. A device whose enrolment is lost may have had any right.
//
// SPEC: A bucket commit counts only if its device has or once had the right `gateway` or `full`.
func (v *Vault) bucketCommits() (all []Snapshot) {
	for _, s := range v.Snapshots {
		if d := v.devices[s.Link.Entry.Lane]; s.IsBucketCommit() && s.counts() && (d.wroteBuckets || d.issued == 0) {
			all = append(all, s)
		}
	}
	return all
}

// HasBuckets reports whether the disks have a bucket commit that is not deleted.
func (v *Vault) HasBuckets() bool {
	return slices.ContainsFunc(v.bucketCommits(), func(s Snapshot) bool { return !s.Released })
}

// commits implements tablestore.Commits for some of the vault's commits.
type commits struct {
	v      *Vault
	reader *object.Reader
	used   []Snapshot // oldest first
}

// Sync hides the release of a lane's newest commits, whose shards may be in the trash. A lane that was deleted
// whole counts only if all were.
func (c commits) Sync(ctx context.Context) (tablestore.Standing, error) {
	v := c.v
	out := tablestore.Standing{Terms: tablestore.Terms{Vault: v.ID, Owner: v.owner, Identities: v.ids, Keys: v.keys}}
	out.Proven = true // no member can be asked for more
	held := v.heldUntil()
	lastKept := map[ident.PublicKey]int64{}
	for _, s := range c.used {
		if e := s.Link.Entry; !s.Released {
			lastKept[e.Lane] = max(lastKept[e.Lane], e.Height)
		}
	}
	for _, s := range c.used {
		e := s.Link.Entry
		released := s.Released && len(lastKept) > 0 && (lastKept[e.Lane] == 0 || e.Height < lastKept[e.Lane])
		out.Commits = append(out.Commits, tablestore.Commit{
			Entry: s.Link.CID, Lane: e.Lane, Height: e.Height, Time: s.Link.Time, Released: released, HeldUntil: held[s.Link.CID],
		})
	}
	slices.SortFunc(out.Commits, func(a, b tablestore.Commit) int {
		return cmp.Or(a.Lane.Compare(b.Lane), cmp.Compare(a.Height, b.Height))
	})
	return out, ctx.Err()
}

// Manifest decrypts a certified commit only now: a gateway makes one every hour.
func (c commits) Manifest(_ context.Context, id ident.CID) ([]byte, error) {
	e, body := c.v.readEntry(id)
	parsed, err := ledger.ParseSnapshotBody(body)
	if e != nil && err == nil {
		info, _, err := c.v.unseal(parsed.Sealed, e.Lane)
		if err != nil { // a stolen key can make any commit, and it must not keep the earlier ones from being read
			return nil, fmt.Errorf("%w: %w", wire.ErrMalformed, err)
		}
		return info.Manifest, nil
	}
	if i := slices.IndexFunc(c.used, func(s Snapshot) bool { return s.Link.CID == id && s.Open }); i >= 0 {
		return c.used[i].Info.Manifest, nil
	}
	return nil, fmt.Errorf("commit %.8s: %w", id.Hex(), errEntryLost)
}

// ReadRow notes a segment that is short of shards.
func (c commits) ReadRow(ctx context.Context, segment ident.CID, row int, offset int64, dst []byte) error {
	err := c.reader.ReadRow(ctx, segment, row, offset, dst)
	if isLost(err) && ctx.Err() == nil {
		c.v.short.addWanted(segment)
		return errLost{}
	}
	return err
}
