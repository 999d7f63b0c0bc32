package receipt

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/witness"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/poll"
	"holdfast/vault/catalog"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
	"holdfast/vault/segments"
)

// Issuer makes proofs about snapshots that verify offline.
type Issuer struct {
	*replica.Replica
}

// New returns the Issuer of an open vault.
func New(rep *replica.Replica) *Issuer {
	return &Issuer{Replica: rep}
}

// maxReceipt bounds the entries and bodies that a receipt holds besides the snapshot's own.
const maxReceipt = ledger.MaxProof / 2

// ErrTooMuch says that what a snapshot needs of earlier ones does not fit into a
// receipt.
var ErrTooMuch = errors.New("the entries before it do not fit into one receipt")

// Issue collects what shows, offline and without a key, that a snapshot is certified
// and who holds it: all that it needs, or, if brief, what it brought alone. Sync has to
// be called before. It reads nothing that is sealed. What it returns verifies.
func (iss *Issuer) Issue(ctx context.Context, snap catalog.Snapshot, brief bool) (ledger.Proof, error) {
	p, err := iss.collect(ctx, snap.Link, brief)
	if err == nil {
		_, err = p.Verify()
	}
	if err != nil {
		return ledger.Proof{}, fmt.Errorf("make receipt of snapshot %.8s: %w", snap.ID(), err)
	}
	return p, nil
}

func (iss *Issuer) collect(ctx context.Context, l history.Link, brief bool) (ledger.Proof, error) {
	iss.Flush()
	p := ledger.Proof{V: 1, Charter: iss.Profile.Charter, Successions: iss.Chain().Successions()}
	var err error
	if p.Link, err = iss.WholeLink(ctx, l); err != nil {
		return p, err
	}
	segments, err := segmentsIn(p.Link.Body)
	if err != nil {
		return p, err
	}
	if !brief {
		more, err := iss.addEarlier(ctx, &p, l)
		if err != nil {
			return p, err
		}
		segments = append(segments, more...)
	}
	p.Placements, err = iss.placements(ctx, segments)
	return p, err
}

func segmentsIn(body []byte) ([]ident.CID, error) {
	b, err := ledger.ParseSnapshotBody(body)
	if err != nil {
		return nil, err
	}
	var out []ident.CID
	for _, n := range b.Segments {
		out = append(out, ident.SumDagCBOR(n.Descriptor))
	}
	return out, nil
}

// lanesBelow lists every entry of the lanes that a snapshot's reference set names, up
// to where it counts them, sorted by lane and height.
func (iss *Issuer) lanesBelow(ctx context.Context, l history.Link) ([]history.Link, error) {
	set, err := segments.ReferenceSet(ctx, iss.Replica, l, 0)
	if err != nil {
		return nil, err
	}
	var out []history.Link
	own := l.Entry.Lane
	lanes := append(set.Lanes, ledger.LaneSet{Lane: own, UpTo: l.CID})
	slices.SortFunc(lanes, func(a, b ledger.LaneSet) int { return a.Lane.Compare(b.Lane) })
	lanes = slices.CompactFunc(lanes, func(a, b ledger.LaneSet) bool { return a.Lane == b.Lane })
	for _, named := range lanes {
		for _, below := range iss.History.Lanes[named.Lane] {
			if below.CID == l.CID {
				break
			}
			out = append(out, below)
			if below.CID == named.UpTo {
				break
			}
		}
	}
	return out, nil
}

// placements asks all members for the later receipts over some segments: each may have
// others. What is not there is only less that is shown.
func (iss *Issuer) placements(ctx context.Context, segments []ident.CID) ([]ledger.Placement, error) {
	var out []ledger.Placement
	seen := map[ident.CID]bool{}
	wait := poll.Wait{Enough: len(iss.Charter().Members), Limit: poll.AskLimit}
	for some := range slices.Chunk(segments, ledger.MaxStates) {
		answers := poll.Gather(ctx, iss.Charter().Members, wait, func(ctx context.Context, m ledger.Member) ([]ledgerrpc.Placement, error) {
			return iss.Member(m).Placements(ctx, iss.Vault(), some)
		})
		for _, a := range answers {
			for _, p := range a.Value {
				l := ledger.Placement{V: 1, Receipt: p.Receipt, Cert: p.Certificate}
				if _, _, err := iss.Chain().VerifyPlacement(l); err != nil || seen[p.Receipt.CID()] {
					continue
				}
				seen[p.Receipt.CID()] = true
				out = append(out, l)
			}
		}
	}
	return out, ctx.Err()
}

// Witnessed is the head of this device's lane as outside witnesses see it.
type Witnessed struct {
	Log        *witness.Log
	Checkpoint []byte // signed by this device
	Key        string // what a witness has to be told, once
}

// Witness signs the head of this device's own lane as a C2SP checkpoint. Nobody else
// can. The head must be final: what could still be replaced is never signed.
func (iss *Issuer) Witness(ctx context.Context) (Witnessed, error) {
	if err := iss.CheckGrant(); err != nil {
		return Witnessed{}, err
	}
	lane := iss.Device()
	links := iss.History.Lanes[lane]
	last, ok := iss.History.Head(lane)
	if !ok {
		return Witnessed{}, fmt.Errorf("sign checkpoint: %w: this device has added nothing", catalog.ErrNoSnapshot)
	}
	have := 0
	for _, a := range iss.Heard() {
		if head := a.Value.Lane(lane); a.Err == nil && (head.Height > last.Entry.Height || head.Height == last.Entry.Height && head.Entry == last.CID) {
			have++
		}
	}
	if have < iss.Charter().Quorum() {
		return Witnessed{}, fmt.Errorf("sign checkpoint: %w: %d members have the newest entry", poll.ErrNoQuorum, have)
	}
	if err := iss.CheckFinal(ctx, last); err != nil {
		return Witnessed{}, fmt.Errorf("sign checkpoint: the newest entry is not proved final; the next backup settles it: %w", err)
	}
	entries := make([]ident.CID, len(links))
	for i, l := range links {
		entries[i] = l.CID
	}
	var w Witnessed
	var err error
	if w.Log, err = witness.NewLog(iss.Vault(), lane, entries); err == nil {
		w.Checkpoint, err = w.Log.Checkpoint(iss.Profile.Device)
	}
	if err == nil {
		w.Key, err = witness.Key(iss.Vault(), lane)
	}
	return w, err
}

// Prove returns the proof that a snapshot of this device is in its checkpoint.
func (w Witnessed) Prove(snap catalog.Snapshot) (witness.Proof, error) {
	return w.Log.Prove(snap.Link.Entry.Height, w.Checkpoint)
}
