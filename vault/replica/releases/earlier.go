package releases

import (
	"context"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/replica/history"
)

// This file holds the rule of what a certificate of an earlier charter is worth. Whoever keeps one
// back can show it when the members have long done without it: a release that would hide a snapshot
// which they keep, or an undo that would list one whose shards are erased.
//
// SPEC: It ignores the release if more than q-f-1 members lack the certificate ... It ignores the undo if a quorum
// reports state 2 past its `until`.
// In the first case no holder can follow the release. The second cannot happen to a true undo: too many of its
// signers stay with it, whichever members lie or were cut off.

// worth is what the members make of the certificates of one release.
type worth struct {
	stands  bool // so many hold its certificate that holders can follow it
	undone  bool // a quorum takes it back
	Refused bool // so many do without its certificate that no holder can follow it, unless they lie
	erased  bool // a quorum says that it is for good: its shards may be erased

	contested bool // so few deny it that holders can follow it if the liars among them confirm it
	Withheld  bool // an undo of the same request covers it: see withheld.go
}

// TakenBack reports whether a release is taken back.
func (c *Release) TakenBack() bool { return c.Undo != nil && !c.Worth.erased }

// Forgets reports whether what was released is gone, or goes.
func (c *Release) Forgets() bool {
	return !c.TakenBack() && !c.Worth.Refused && !c.Worth.Withheld && !c.beyond
}

// Harmless reports whether a release is refused, and too many members deny it for holders to follow
// it even with the help of liars. Any other release is announced, also while its snapshots stay listed.
func (c *Release) Harmless() bool { return c.Worth.Refused && !c.Worth.contested }

// Unsafe reports whether holders may have erased the segments of a release that does not count here.
func (c *Release) Unsafe(inForce ident.CID) bool {
	return c.Undo != nil && c.Under != inForce || c.Worth.Refused || c.Worth.Withheld || c.beyond
}

// RefuseBeyond leaves releases out that forget a snapshot of a later charter than their own, whatever
// members say of them, and also if few answer: members release no such snapshot.
//
// SPEC: It ignores the release ... if a target belongs to a later charter.
func (r *Set) RefuseBeyond(chain ledger.Chain, lanes map[ident.PublicKey][]history.Link) {
	of, by := map[ident.CID]int64{}, map[ident.CID][]*Release{}
	for _, ch := range chain.Since(chain.ID()) {
		of[ch.CID()] = ch.Number
	}
	for _, c := range r.Certs {
		if c.Content.Charter == chain.Current().CID() || !c.Forgets() {
			continue
		}
		for _, target := range c.targets {
			by[target] = append(by[target], c)
		}
	}
	if len(by) == 0 {
		return
	}
	found := false
	for _, links := range lanes {
		for _, l := range links {
			for _, c := range by[l.CID] {
				c.beyond = c.beyond || of[l.Entry.Charter] > of[c.Content.Charter]
				found = found || c.beyond
			}
		}
	}
	if found {
		r.Conclude()
	}
}

// open reports whether the members have yet to say what a certificate of an earlier charter is worth.
func (c *Release) open(inForce ident.CID) bool {
	if c.Undo != nil {
		return c.Under != inForce && !c.Worth.undone
	}
	return c.Content.Charter != inForce && !c.Worth.stands
}

// weigh finds out what the certificates of earlier charters are worth, and reports whether that is
// another thing than before. What members have just shown tells it of most; of the others they are
// asked, if a quorum answers.
func weigh(ctx context.Context, c poll.Council, r *Set, shown []poll.Answer[Shown]) (news bool) {
	n := len(c.InForce.Members)
	holding, undoing := r.tellers(shown)
	var asked []ident.CID
	for id, one := range r.Certs {
		was := one.Worth
		one.Worth = was.heard(holding[id], undoing[id], n)
		if news = news || was != one.Worth; one.open(c.InForce.CID()) {
			asked = append(asked, id)
		}
	}
	if poll.Succeeded(shown) < c.Quorum() {
		return news
	}
	slices.SortFunc(asked, ident.CID.Compare)
	for some := range slices.Chunk(asked, ledger.MaxStates) {
		said := c.ReleaseStates(ctx, some)
		for i, id := range some {
			was := r.Certs[id].Worth
			r.Certs[id].Worth = was.judge(said, i, n, c.Strangers())
			news = news || was != r.Certs[id].Worth
		}
	}
	return news
}

// tellers counts the members that have shown a release, and those that have shown it taken back.
func (r *Set) tellers(shown []poll.Answer[Shown]) (holding, undoing map[ident.CID]int) {
	names := map[string]ident.CID{} // by the certificates: most members show the same
	for id, one := range r.Certs {
		names[string(one.Cert)] = id
	}
	holding, undoing = map[ident.CID]int{}, map[ident.CID]int{}
	for _, a := range shown {
		held, undone := map[ident.CID]bool{}, map[ident.CID]bool{} // a member may show one twice
		for _, one := range a.Value.list {
			id, ok := names[string(one.Cert)]
			if !ok {
				said, err := ledger.ReadReleaseCertificate(one.Cert)
				if err != nil {
					continue
				}
				id = said.CID()
			}
			held[id] = true
			undone[id] = undone[id] || len(one.Undo) > 0
		}
		for id := range held {
			holding[id]++
			if undone[id] {
				undoing[id]++
			}
		}
	}
	return holding, undoing
}

// heard takes in how many members hold the certificate, and how many take the release back. Once
// there are enough of either, that stays.
func (w worth) heard(holding, undone, members int) worth {
	w.stands = w.stands || holding >= ledger.Proven(members)
	w.undone = w.undone || undone >= ledger.Quorum(members)
	w.Refused, w.erased = w.Refused && !w.stands, w.erased && !w.undone
	return w
}

// judge draws the conclusions from what members say of a release, which is the i-th in each answer.
func (w worth) judge(said []ledger.Standing, i, members, strangers int) worth {
	without, holding, undone, over := 0, 0, 0, 0
	for _, st := range said {
		switch one := st.States[i]; one.State {
		case ledger.ReleaseCertified:
			holding++
			if st.Clock >= one.Until {
				over++
			}
		case ledger.ReleaseUndone:
			holding++
			undone++
		default:
			without++
		}
	}
	w = w.heard(holding, undone, members)
	w.Refused = !w.stands && without > members-ledger.Proven(members)
	// A member that is silent here may confirm it to holders.
	w.contested = w.Refused && without+undone < ledger.Quorum(members)+strangers
	w.erased = !w.undone && over >= ledger.Quorum(members)
	return w
}
