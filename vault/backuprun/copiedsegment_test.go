//go:build slow

package backuprun

import (
	"errors"
	"strings"
	"testing"

	"holdfast/erasure"
	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/shardrpc"
	"holdfast/vault"
	"holdfast/vault/object"
	"holdfast/vault/replica"
)

// lockCopy reads the first segment of another device's open commit, puts each row at the next holder, and
// has members vote for that in its own lane. It makes no certificate, so no listing shows the entry.
// The descriptor follows from the rows.
func lockCopy(t *testing.T, thief *vault.Session, body []byte) {
	t.Helper()
	ctx := t.Context()
	b, err := ledger.ParseSnapshotBody(body)
	must(t, err)
	nodes, err := thief.Holders.FindNodes(ctx)
	must(t, err)
	r, err := sessionOf(thief).newRound(nodes)
	must(t, err)
	seg := b.Segments[0]
	d, err := erasure.ParseDescriptor(seg.Descriptor)
	must(t, err)
	holder := func(i int) shardrpc.Holder { return thief.Replica.Holder(holderOf(t, b, i)) }
	copied := object.CommitSegment{CID: d.CID(), Descriptor: seg.Descriptor}
	receipts := map[ident.PublicKey]ident.Signed{}
	for i, shard := range d.Shards {
		ref, next := shardrpc.Ref{Segment: d.CID(), Index: i}, (i+1)%len(d.Shards)
		row, err := holder(i).Get(ctx, ref, shard, d.RowSize(), nil)
		must(t, err)
		must(t, holder(next).Put(ctx, r.nonce, i, seg.Descriptor, row))
		node := holderOf(t, b, next)
		receipts[node], err = holder(next).Receipt(ctx, r.nonce, []shardrpc.Ref{ref})
		must(t, err)
		copied.Nodes = append(copied.Nodes, node)
	}
	refs, err := ledger.Set{Lane: thief.Replica.Device()}.With(thief.Replica.Device(), ident.CID{}, ledger.NewSpans(0)).Full().Encode()
	must(t, err)
	own, err := r.body(object.Commit{Segments: []object.CommitSegment{copied}, Receipts: receipts}, b.Sealed, refs)
	must(t, err)
	encoded, err := own.Encode()
	must(t, err)
	signed, err := thief.Replica.Sign(thief.Replica.Profile.Device, ledger.Entry{Kind: ledger.KindSnapshot, Source: [16]byte{1}}, encoded)
	must(t, err)
	voteOfSome(t, thief, 2, signed, encoded)
}

// holderOf returns the node that holds a shard of a body's first segment.
func holderOf(t *testing.T, b ledger.SnapshotBody, shard int) ident.PublicKey {
	t.Helper()
	c, err := ledger.VerifyNodeCertificate(b.Holders[b.Segments[0].Placement[shard]])
	must(t, err)
	return c.Node
}

// A stolen append device can have another one's backup refused. The owner has to learn whom to revoke.
func TestCopierOfASegmentIsNamed(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	o := newOwnerMachine(t, 4)
	thief := o.joinAs(t, o.kit.Entropy, "stolen", ledger.Append).begin(t)
	s := o.begin(t)
	signed, body := o.prepareEntry(t, s, "one")
	lockCopy(t, thief, body)
	_, err := s.Replica.Offer(t.Context(), s.Replica.Profile.Device, signed, body)
	if !errors.Is(err, replica.ErrGivenUp) || !errors.Is(err, ledger.ErrIntroduced) {
		t.Fatalf("the backup is not refused for its segment: %v", err)
	}
	if !strings.Contains(err.Error(), "device "+thief.Replica.Device().String()) {
		t.Errorf("the refusal does not name the device %s: %v", thief.Replica.Device(), err)
	}
}
