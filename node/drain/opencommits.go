package drain

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/book"
	"holdfast/node/members"
	"holdfast/node/volume"
	"holdfast/store"
)

// This file holds the rule by which a node that drains makes sure that no commit under
// way still names it.
//
// SPEC: A draining node that seems empty signs no more receipts for commits. It is empty only if n-q+f+1 members
// know as certified every segment of which a shard has arrived within the last hour.
// Members place only certified shards with a node, and a commit is certified minutes after its receipts. A quorum
// that is asked afterwards has an honest member that knows the entry.

// settleTime is how long after its first shard a commit may still be certified. A writer
// commits every five minutes, or more often.
const settleTime = time.Hour

// settleEvery is how often it is looked again, while something is open.
const settleEvery = 30 * time.Second

// settle refuses receipts from now on, and reports whether nothing that has come lately is
// open. Otherwise receipts are signed again, and s says what is waited for.
func (d *Drainer) settle(ctx context.Context, s *Status) bool {
	d.RefuseCommits(true)
	err := d.settled(ctx, s.Vaults)
	if err != nil {
		d.RefuseCommits(false)
		d.again = d.Now().Add(settleEvery)
		s.Waits = err.Error()
	}
	return err == nil
}

func (d *Drainer) settled(ctx context.Context, vaults []VaultStatus) error {
	charters := map[ident.CID]ledger.Charter{}
	for _, v := range vaults {
		charters[v.id] = v.chain.Current()
	}
	// What has arrived is held for as long from then on.
	lately := d.Now().Add(book.Hold - settleTime).UnixMilli()
	doubt := d.Doubt()
	// Any shard may be recent if the clock is in doubt, or was set before the node started.
	if doubt != nil || d.Now().Sub(d.started) < settleTime {
		lately = math.MinInt64
	}
	err := d.knownAfter(ctx, charters, lately)
	if err != nil && doubt != nil {
		return fmt.Errorf("%w; %w", err, doubt)
	}
	return err
}

// knownAfter calls checkKnown for the shards that are held beyond a time in ms.
func (d *Drainer) knownAfter(ctx context.Context, charters map[ident.CID]ledger.Charter, lately int64) error {
	return d.Volume.Use(ctx, func(p *volume.Stores) error {
		var after store.Key
		for {
			// The book marks a shard as certified on the word of fewer members, so that is no help here.
			keys, next, err := p.Book.Page(after, ledger.MaxStates, func(r book.Record) bool { return !r.Trashed && r.Until > lately })
			if err != nil {
				return err
			}
			for vault, segments := range byVault(keys) {
				if d.intent.LeavesOut(vault) {
					continue
				}
				if err := d.checkKnown(ctx, charters[vault], segments); err != nil {
					return fmt.Errorf("a backup that names this node may be under way: vault %v: %w", vault, err)
				}
			}
			if !next.Vault.Defined() {
				return nil
			}
			after = next
		}
	})
}

// checkKnown returns nil if every quorum has an honest member that knows the segments as certified.
func (d *Drainer) checkKnown(ctx context.Context, charter ledger.Charter, segments []ident.CID) error {
	slices.SortFunc(segments, ident.CID.Compare)
	segments = slices.Compact(segments)
	verdicts, err := members.AskSegments(ctx, d.Witnesses, d.Log, charter, segments)
	if err != nil {
		return err
	}
	needed := ledger.Proven(len(charter.Members))
	for _, s := range segments {
		if n := verdicts[s].Certified; n < needed {
			return fmt.Errorf("%d members know segment %v as certified, %d must", n, s, needed)
		}
	}
	return nil
}

func byVault(keys []store.Key) map[ident.CID][]ident.CID {
	segments := map[ident.CID][]ident.CID{}
	for _, k := range keys {
		segments[k.Vault] = append(segments[k.Vault], k.Segment)
	}
	return segments
}
