//go:build slow

package succession

import (
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
)

// This file holds the backups and deletions on a street. The ledgers are real; the receipts are made up.

// deletion is a certified release, with its request.
type deletion struct {
	id          ident.CID
	request     ident.Signed
	certificate []byte
}

// asOwner returns the vault under the charter in force, with as many holders as a segment has shards.
func (s *street) asOwner() *ledgertest.Vault {
	v := &ledgertest.Vault{Owner: s.owner, Charter: s.charter()}
	for _, n := range s.shops {
		if v.Charter.Admits(n.Operator.Public()) {
			holder := n.Member
			holder.Certificate = n.certificate()
			v.Members = append(v.Members, holder)
		}
	}
	return v
}

// backUp adds a snapshot with new segments, which also needs some of the device's earlier ones.
func (s *street) backUp(brings int, needs ...int64) ledgertest.Step {
	s.t.Helper()
	if s.device == nil {
		s.device = s.asOwner().Lane(deviceKey(0))
	}
	lane := s.device
	lane.Vault = s.asOwner()
	c := lane.Commit(fmt.Sprint("night ", lane.Height), brings)
	c.Clock = ledger.Millis(s.now())
	for i := range c.Receipts {
		c.Receipts[i].Time = c.Clock
		c.Receipts[i].Until = ledger.Millis(s.now().Add(8 * day))
	}
	numbers := ledger.NewSpans(needs...).Union(ledger.Spans{{First: lane.Count, Count: int64(brings)}})
	c.Refs = ledger.Set{Lane: lane.Key.Public()}.With(lane.Key.Public(), ident.CID{}, numbers).Full()
	step := lane.Finish(c)
	d := must(s.ownersDrive())
	decision := must(d.driver().Offer(ledger.LaneWriter(lane.Key), step.Entry, ledger.Link{V: 1, Entry: step.Signed, Body: step.Body}).Run(s.t.Context()))
	d.driver().Tell(s.t.Context(), d.charter.Members, decision.Final())
	lane.Advance(step)
	return step
}

// asked is a request that all running voters have, with the segments of its first target.
type asked struct {
	request  ident.Signed
	segments []ident.CID
}

// request has the owner ask for the deletion of some snapshots.
func (s *street) request(targets ...ledgertest.Step) asked {
	var names []ident.CID
	for _, target := range targets {
		names = append(names, target.Entry.CID())
	}
	r := s.asOwner().DraftRequest(ledger.RequestRelease, names...)
	r.Clock = ledger.Millis(s.now())
	signed := must(ledger.SignRequest(s.owner, r))
	for _, n := range s.voters() {
		check(n.do(func(store *member.Store) error { return store.Request(s.vault, signed, ident.Signed{}) }))
	}
	return asked{signed, targets[0].Segments()}
}

// do calls a function with the shop's store.
func (s *shop) do(f func(*member.Store) error) error {
	_, err := read(s, func(store *member.Store) (struct{}, error) { return struct{}{}, f(store) })
	return err
}

func (s *street) consent(n *shop, release []byte) (ident.Signed, error) {
	return read(n, func(store *member.Store) (ident.Signed, error) {
		return store.Consent(s.vault, s.owner.Public(), release)
	})
}

// delete certifies the release of a request's segments. No member has the certificate yet.
func (s *street) delete(a asked) deletion {
	release := s.asOwner().Release(a.request.CID(), a.segments...)
	var consents []ident.Signed
	for _, n := range s.voters() {
		consents = append(consents, must(s.consent(n, release)))
	}
	certificate, _, err := ledger.NewReleaseCertificate(release, consents, s.charter())
	check(err)
	return deletion{ident.SumDagCBOR(release), a.request, certificate}
}

// show hands a certificate to the running voters. Those that refuse it get it by catching up, or never.
func (s *street) show(d deletion) {
	for _, n := range s.voters() {
		_ = n.do(func(store *member.Store) error { return store.Release(s.vault, d.certificate) })
		n.manager.Puller.HurryVault(s.vault)
	}
}

// honestVoters returns the running voters but a liar, which may be nil.
func (s *street) honestVoters(liar *shop) []*shop {
	return slices.DeleteFunc(s.voters(), func(n *shop) bool { return n == liar })
}

// undo sends the owner's undo to the honest voters, and returns how many sign it. The owner's program then dies.
func (s *street) undo(d deletion, liar *shop) (words int) {
	u := must(ledger.SignUndo(s.owner, ledger.Undo{Vault: s.vault, Charter: s.charter().CID(), Release: d.id, Clock: ledger.Millis(s.now())}))
	for _, n := range s.honestVoters(liar) {
		if _, err := read(n, func(store *member.Store) (ident.Signed, error) { return store.Undo(s.vault, u) }); err == nil {
			words++
		}
	}
	return words
}

// mayErase reports whether a holder would erase the shards of a deletion now. A liar says that it may.
func (s *street) mayErase(d deletion, liar *shop) bool {
	ch, nonce, releases := s.charter(), [16]byte{1}, []ident.CID{d.id}
	past := len(s.voters()) - len(s.honestVoters(liar))
	for _, n := range s.honestVoters(liar) {
		signed, err := read(n, func(store *member.Store) (ident.Signed, error) { return store.Standing(s.vault, nonce, releases) })
		if err != nil {
			continue
		}
		m, _ := ch.Member(n.Operator.Public())
		said, err := ledger.VerifyStanding(signed, ch, m, nonce, releases)
		if err == nil && said.States[0].State == ledger.ReleaseCertified && said.Clock >= said.States[0].Until {
			past++
		}
	}
	return past >= ledger.Proven(len(ch.Members))
}
