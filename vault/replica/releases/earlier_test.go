//go:build slow

package releases_test

import (
	"context"
	"slices"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/deletion/requeststest"
	"holdfast/vault/replica/history"
	"holdfast/vault/replica/releases"
)

// keptBack is a member that shows a certificate which the others do not have.
type keptBack struct {
	requeststest.StoreSeat
	cert, undo []byte
}

func (s keptBack) Released(_ context.Context, _ ident.CID, from int64, _ int) ([][]byte, error) {
	if from > 1 {
		return nil, nil
	}
	p, err := ledger.Released{Seq: 1, Cert: s.cert, Undo: s.undo}.Encode()
	return [][]byte{p}, err
}

// liar has the first member show something that was kept back.
func liar(b *requeststest.Chamber, cert, undo []byte) {
	node := b.Vault.Members[0].Node.Public()
	b.Seats[node] = keptBack{requeststest.StoreSeat{Store: b.Stores[0]}, cert, undo}
}

// renew brings a charter into force that changes nothing, and returns all charters.
func renew(b *requeststest.Chamber) releases.CharterBy {
	b.T.Helper()
	former := b.Vault.Charter
	link := b.Vault.Succeed(b.Owner, b.Vault.Next(nil), false, b.Lane)
	for _, s := range b.Stores {
		b.Must(s.Adopt(b.Vault.ID(), ident.PublicKey{}, link))
	}
	b.Council.InForce = b.Vault.Charter
	return func(id ident.CID) (ledger.Charter, bool) {
		if id == former.CID() {
			return former, true
		}
		return b.Vault.Charter, id == b.Vault.Charter.CID()
	}
}

// learnt is what a client believes that begins now, and then goes on with what it has kept.
func learnt(b *requeststest.Chamber, charters releases.CharterBy) (r *releases.Set) {
	b.T.Helper()
	dir := b.T.TempDir()
	for range 2 {
		r = releases.New(dir)
		r.Load(charters)
		_, err := releases.Learn(b.T.Context(), b.Council, r, releases.Ask(b.T.Context(), b.Council, r)(), charters)
		b.Must(err)
		r.Save()
	}
	return r
}

// A release is consented to, and its certificate kept back until the next charter, under which the
// members vote for what needs the same segments. Shown then it hides no snapshot.
func TestReleaseThatWasKeptBackHidesNothing(t *testing.T) {
	b := requeststest.NewQuickChamber(t, 4)
	old, segments := b.Snapshot("old", 2)
	b.Snapshot("new", 1)
	request := b.Request(b.Vault.Owner, []ident.CID{old})
	release := b.Vault.Release(request.CID(), segments...)
	var words []ident.Signed
	for _, s := range b.Stores[:3] {
		word, err := s.Consent(b.Vault.ID(), ident.PublicKey{}, release)
		b.Must(err)
		words = append(words, word)
	}
	cert, _, err := ledger.NewReleaseCertificate(release, words, b.Vault.Charter)
	b.Must(err)
	charters := renew(b)
	b.Snapshot("wants it", 1, 0, 1)
	liar(b, cert, nil)
	r := learnt(b, charters)
	if len(r.Certs) != 1 || len(r.Forgotten) != 0 || len(r.Segments) != 0 {
		t.Errorf("%d releases, %d snapshots are hidden, %d segments gone", len(r.Certs), len(r.Forgotten), len(r.Segments))
	}
}

// What a quorum has released stays hidden under the next charter, whatever one member says and also
// if another one does not answer; and what it has taken back stays listed.
func TestReleasesOutliveTheirCharter(t *testing.T) {
	for _, undone := range []bool{false, true} {
		b, target, request, _ := certifiedBed(t)
		if undone {
			_, err := requests.Undo(t.Context(), b.Council, b.Only(), b.Vault.Owner)
			b.Must(err)
		}
		charters := renew(b)
		b.Now = b.Now.Add(30 * requeststest.Day)
		liar(b, nil, nil)
		r := learnt(b, charters)
		if by, hidden := r.Forgotten[target]; hidden == undone || hidden && !slices.Equal(by, []ident.CID{request.CID()}) {
			t.Errorf("taken back: %v, hidden: %v", undone, hidden)
		}
	}
}

// Two members and a liar take a release back, and the liar keeps the certificate until the next
// charter, and until the others have told holders that it is for good. Shown then, it lists no
// snapshot whose shards are erased.
func TestUndoThatWasKeptBackListsNothing(t *testing.T) {
	b, target, request, shown := certifiedBed(t)
	cert, _, err := ledger.NewUndoCertificate(b.Only().Releases[0], b.Vault.Undone(b.Only().Releases[0], 3), b.Vault.Charter)
	b.Must(err)
	charters := renew(b)
	liar(b, shown.Cert, cert)
	if r := learnt(b, charters); len(r.Forgotten) != 0 {
		t.Error("in its time it counts")
	}
	b.Now = b.Now.Add(30 * requeststest.Day)
	if r := learnt(b, charters); !slices.Equal(r.Forgotten[target], []ident.CID{request.CID()}) {
		t.Errorf("%d snapshots are hidden", len(r.Forgotten))
	}
}

// Those who were a quorum once certify a release of a snapshot that came after them, and one of them
// shows it while the others do not answer: nothing is hidden by it.
func TestFormerQuorumHidesNoLaterSnapshot(t *testing.T) {
	b := requeststest.NewQuickChamber(t, 4)
	old, _ := b.Snapshot("old", 1)
	former := *b.Vault
	charters := renew(b)
	late, segments := b.Snapshot("late", 1)
	chain, err := b.Stores[0].Chain(b.Vault.ID())
	b.Must(err)
	lanes := map[ident.PublicKey][]history.Link{b.Lane.Key.Public(): {
		{CID: old, Entry: ledger.Entry{Charter: former.Charter.CID()}}, {CID: late, Entry: ledger.Entry{Charter: b.Vault.Charter.CID()}},
	}}
	for _, target := range []ident.CID{old, late} {
		request := former.Request(former.Owner, ledger.RequestRelease, target)
		release := former.Release(request.CID(), segments...)
		cert, _, err := ledger.NewReleaseCertificate(release, former.Consents(release, 3), former.Charter)
		b.Must(err)
		r := releases.New(t.TempDir())
		_, err = r.Add(cert, nil, charters)
		b.Must(err)
		r.Explain(request)
		r.Conclude()
		r.RefuseBeyond(chain, lanes)
		if _, hidden := r.Forgotten[target]; hidden != (target == old) || hidden != (len(r.Segments) > 0) {
			t.Errorf("late: %v, hidden: %v, %d segments gone", target == late, hidden, len(r.Segments))
		}
		if got := r.Certs[ident.SumDagCBOR(release)].Unsafe(chain.Current().CID()); got != (target == late) {
			t.Errorf("late: %v, unsafe to build on: %v", target == late, got)
		}
	}
}

// Those who were a quorum once take no release back that came after them.
func TestFormerQuorumUndoesNoLaterRelease(t *testing.T) {
	b := requeststest.NewQuickChamber(t, 4)
	former := *b.Vault
	charters := renew(b)
	release := b.Vault.Release(ident.SumDagCBOR([]byte("request")))
	made, err := ledger.ParseRelease(release)
	b.Must(err)
	cert, _, err := ledger.NewReleaseCertificate(release, b.Vault.Consents(release, 3), b.Vault.Charter)
	b.Must(err)
	for _, v := range []*ledgertest.Vault{&former, b.Vault} {
		undo, _, err := ledger.NewUndoCertificate(made.CID(), v.Undone(made.CID(), 3), v.Charter)
		b.Must(err)
		r := releases.New(t.TempDir())
		if _, err := r.Add(cert, undo, charters); (err == nil) != (v == b.Vault) || r.Certs[made.CID()].TakenBack() != (v == b.Vault) {
			t.Errorf("charter %d: %v", v.Charter.Number, err)
		}
	}
}
