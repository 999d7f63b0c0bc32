package schedule

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// This file holds the honest clients of a siege, and how its members catch up. They follow packages
// vault and node/catchup message by message, without a network.

// client says how the run of a command goes.
type client struct {
	life    int  // messages that it sends before it dies; negative for all
	pressed bool // the thief meddles between them
	alone   bool // the liar signs nothing
}

// each sends a message to members, for as long as the client lives.
func (h *siege) each(members []int, what string, send func(m int) error) {
	for _, m := range members {
		if h.life == 0 {
			h.tell("the client is dead before %d %s", m, what)
			return
		}
		h.life--
		if h.pressed && (strings.HasPrefix(what, h.cue) || h.random.IntN(16) < h.pressure) {
			h.meddle(m)
		}
		h.note(m, what, send(m))
	}
}

// gather returns the words of a quorum, with the liar's if that is needed and given; nil for too few.
func (h *siege) gather(members []int, what string, ask func(m int) (ident.Signed, error), lie func() ident.Signed) (words []ident.Signed) {
	h.each(members, what, func(m int) error {
		word, err := ask(m)
		if err == nil {
			words = append(words, word)
		}
		return err
	})
	if len(words) == 2 && !h.alone {
		words = append(words, lie())
	}
	if len(words) < liar {
		return nil
	}
	return words
}

// commit makes a bid above another final: the one to which the reports bind the lane, or a fresh one.
func (h *siege) commit(p *pen, prev *bid, fresh func() *bid) *token {
	at, reports := h.open(p, prev, h.random.Perm(liar))
	if at.Attempt > 0 && len(reports) < liar {
		return nil
	}
	b, _ := h.reported(reports...)
	if b == nil {
		b = fresh()
	}
	if b == nil {
		return nil
	}
	k := h.propose(b, at, reports, h.random.Perm(liar))
	if k == nil {
		return nil
	}
	h.each(h.random.Perm(liar), fmt.Sprintf("acknowledges %v", b), func(m int) error {
		_ = h.stores[m].Adopt(h.id, ident.PublicKey{}, k.link()) // the ack says whether it is there
		return h.acknowledge(m, k)
	})
	if len(k.acks) < 2 || h.alone && len(k.acks) < liar {
		return nil
	}
	return k
}

// backUp finishes the head of a lane, and appends a snapshot. It reports whether that is final.
func (h *siege) backUp(p *pen, plain bool) bool {
	for range 3 {
		prev, _ := h.head(0, p)
		if prev != nil && prev.step.Entry.Charter == h.vault.Charter.CID() && prev.proof == nil {
			k := h.commit(p, prev.prev, func() *bid { return nil })
			if k == nil {
				return false
			}
			prev = k.bid
		}
		var own *bid
		k := h.commit(p, prev, func() *bid { own = h.snapshot(p, prev, plain); return own })
		if k == nil || k.bid == own {
			return k != nil
		}
	}
	return false
}

// deletion is a certified release.
type deletion struct {
	id, charter ident.CID
	targets     []ident.CID
	segments    []ident.CID
	cert, undo  []byte
	withheld    bool // from all honest members until the next charter
	missed      bool // by one of them
}

func (d *deletion) String() string {
	return fmt.Sprintf("release %.4s of %s", d.id.Hex(), short(d.segments))
}

// release deletes some snapshots, among them a head of the thief. The segments are those that members
// call free, or any that the liar names.
func (h *siege) release() {
	var targets, segments []ident.CID
	var head *bid
	for _, m := range h.random.Perm(liar) {
		if head == nil {
			head, _ = h.head(m, h.thief)
		}
	}
	for _, b := range h.bids {
		if len(b.brings) > 0 && (b == head && h.random.IntN(4) > 0 || b.final && h.random.IntN(3) == 0 || b == h.top(h.honest) && head == nil) {
			targets, segments = append(targets, b.step.Entry.CID()), append(segments, b.needs[h.random.IntN(len(b.needs)):]...)
			h.tell("the release of %v is requested", b)
		}
	}
	if len(targets) == 0 {
		return
	}
	request := h.vault.Request(h.vault.Owner, ledger.RequestRelease, targets...)
	for m, store := range h.stores {
		h.note(m, "takes the request", store.Request(h.id, request, ident.Signed{}))
	}
	h.passed += time.Minute
	if free := h.free(request.CID()); len(free) > 0 && h.random.IntN(4) > 0 {
		segments = free
	}
	slices.SortFunc(segments, ident.CID.Compare)
	segments = slices.Compact(segments)
	release := h.vault.Release(request.CID(), segments...)
	d := &deletion{id: ident.SumDagCBOR(release), charter: h.vault.Charter.CID(), targets: targets, segments: segments}
	given := false
	consents := h.gather(h.random.Perm(liar), fmt.Sprintf("consents to %v", d), func(m int) (ident.Signed, error) {
		consent, err := h.stores[m].Consent(h.id, ident.PublicKey{}, release)
		given = given || err == nil
		return consent, err
	}, func() ident.Signed { return h.vault.Members[liar].ConsentTo(release) })
	h.consented, h.unfinished = h.consented || given, h.unfinished || given && consents == nil
	if consents == nil || slices.ContainsFunc(h.deletions, func(o *deletion) bool { return o.id == d.id }) {
		return
	}
	var err error
	if d.cert, _, err = ledger.NewReleaseCertificate(release, consents, h.vault.Charter); err != nil {
		h.t.Fatal(err)
	}
	h.deletions = append(h.deletions, d)
	h.each(h.random.Perm(liar), fmt.Sprintf("takes %v", d), func(m int) error { return h.stores[m].Release(h.id, d.cert) })
}

// free returns the segments that two members call free.
func (h *siege) free(request ident.CID) (both []ident.CID) {
	count := map[ident.CID]int{}
	for _, store := range h.stores {
		free, _, _ := store.Free(h.id, request, ident.CID{}) // who refuses names none
		for _, segment := range free {
			if count[segment]++; count[segment] == 2 {
				both = append(both, segment)
			}
		}
	}
	return both
}

// undo takes a release back, and reports whether all members have the certificate of that.
func (h *siege) undo(d *deletion) bool {
	undo := h.vault.Undo(h.vault.Owner, d.id)
	words := h.gather(h.random.Perm(liar), fmt.Sprintf("undoes %v", d), func(m int) (ident.Signed, error) {
		return h.stores[m].Undo(h.id, undo)
	}, func() ident.Signed { return h.vault.Undone(d.id, liar+1)[liar] })
	if words == nil {
		return false
	}
	var err error
	if d.undo, _, err = ledger.NewUndoCertificate(d.id, words, h.vault.Charter); err != nil {
		h.t.Fatal(err)
	}
	kept := 0
	h.each(h.random.Perm(liar), "takes the undo", func(m int) error {
		err := h.stores[m].Undone(h.id, d.undo)
		if err == nil {
			kept++
		}
		return err
	})
	return kept == liar
}

// succeed brings the next charter into force, and reports whether it is.
func (h *siege) succeed() bool {
	next := h.vault.Next(nil)
	if h.change == nil {
		h.change = &pen{name: "owner", empty: *h.owner, attempts: map[int64]int64{}}
	}
	k := h.commit(h.change, nil, func() *bid { return h.freeze(next) })
	if k == nil {
		return false
	}
	link := k.link()
	link.Acks = k.proof
	for _, d := range h.deletions {
		if d.charter == h.vault.Charter.CID() {
			d.withheld, d.missed = h.knownBy(d) == 0, h.knownBy(d) < liar
		}
	}
	h.owner.Advance(k.step)
	h.vault.GoOver(next)
	h.change, h.charters, h.chain = nil, append(h.charters, link), must(h.chain.Append(link))
	for _, p := range []*pen{h.honest, h.thief} {
		if b := h.find(h.chain.Start(h.vault.Charter.CID(), p.empty.Key.Public()).Entry); b != nil {
			b.final = true
		}
		clear(p.attempts)
	}
	h.each(h.random.Perm(liar), "goes over", func(m int) error { return h.stores[m].Adopt(h.id, ident.PublicKey{}, link) })
	return true
}

// freeze freezes the members, hands them the starts, and returns the successor's bid; nil if too few froze.
// The liar's freeze may be among the first three, and claims any certificate of the hoard.
func (h *siege) freeze(next ident.Signed) *bid {
	freezes := h.gather(h.random.Perm(liar), "freezes", func(m int) (ident.Signed, error) { return h.stores[m].Freeze(h.id, next) }, h.claim)
	if freezes == nil {
		return nil
	}
	if h.alone && h.random.IntN(2) == 0 {
		freezes[h.random.IntN(liar)] = h.claim()
	}
	read := func(s ident.Signed) ledger.Freeze { return must(ledger.VerifyFreeze(s, h.vault.Charter)) }
	slices.SortFunc(freezes, func(a, b ident.Signed) int { return read(a).Operator.Compare(read(b).Operator) })
	claims := []ledger.Freeze{read(freezes[0]), read(freezes[1]), read(freezes[2])}
	for _, start := range ledger.Starts(claims) {
		i := slices.IndexFunc(h.hoard, func(k *token) bool { return k.step.Entry.CID() == start.Entry && k.attempt >= start.Attempt })
		if i < 0 {
			continue // the owner's lane, which all have
		}
		k := h.hoard[i]
		h.each(h.random.Perm(liar), fmt.Sprintf("gets the start, %v of attempt %d", k.bid, k.attempt), func(m int) error {
			h.teach(m, k.prev)
			return h.stores[m].Adopt(h.id, ident.PublicKey{}, k.link())
		})
	}
	return h.sign(h.change, nil, h.owner.Succession(ledger.CharterBody{Charter: next, Freezes: freezes}))
}

// claim is the liar's freeze.
func (h *siege) claim() ident.Signed {
	by := h.vault.Members[liar]
	f := must(ledger.VerifyFreeze(h.vault.Freeze(by), h.vault.Charter))
	if k := h.pick(); k != nil && h.chain.Stands(k.step.Entry, k.step.Entry.CID()) == nil {
		h.tell("the liar claims %v of attempt %d", k.bid, k.attempt)
		f.Lanes = []ledger.LaneStart{{Lane: k.step.Entry.Lane, Height: k.after.Height, Entry: k.step.Entry.CID(), Attempt: k.attempt}}
	}
	return must(ledger.SignFreeze(by.Vote, f))
}

// knownBy counts the honest members that have the certificate of a release.
func (h *siege) knownBy(d *deletion) (n int) {
	for _, store := range h.stores {
		for _, r := range must(store.Released(h.id, 1, len(h.deletions))) {
			if must(ledger.ReadReleaseCertificate(r.Cert)).CID() == d.id {
				n++
			}
		}
	}
	return n
}

// catchUp has a member take what another one has: charters, lanes, requests, releases and undos.
func (h *siege) catchUp(m, from int) {
	to, other := h.stores[m], h.stores[from]
	for _, link := range h.charters[must(to.Chain(h.id)).Len()-1:] {
		h.note(m, "goes over", to.Adopt(h.id, ident.PublicKey{}, link))
	}
	for _, p := range []*pen{h.honest, h.thief} {
		mine, attempt := h.head(m, p)
		if head, its := h.head(from, p); head != mine || its > attempt {
			h.pull(m, from, head)
		}
	}
	releases := must(other.Released(h.id, 1, len(h.deletions)))
	if len(releases) == 0 {
		return
	}
	for _, c := range must(other.Cases(h.id, ident.CID{}, 0)) {
		_ = to.AdoptCase(h.id, must(ledger.ParseCase(c))) // the release says whether it is missed
	}
	for _, r := range releases {
		err := to.Release(h.id, r.Cert)
		if errors.Is(err, ledger.ErrNotFree) && r.Undo != nil {
			err = to.KeepUndone(h.id, r.Cert, r.Undo)
		}
		if err == nil && r.Undo != nil {
			err = to.Undone(h.id, r.Undo)
		}
		h.note(m, fmt.Sprintf("pulls release %.4s from %d", must(ledger.ReadReleaseCertificate(r.Cert)).CID().Hex(), from), err)
	}
}

// pull has a member adopt a bid as another one has it, and what it lacks below.
func (h *siege) pull(m, from int, b *bid) {
	if b == nil {
		return
	}
	link := must(h.stores[from].Link(h.id, b.step.Entry.CID()))
	err := h.stores[m].Adopt(h.id, ident.PublicKey{}, link)
	for range 2 { // the first time may only show that its head is not the final one
		if errors.Is(err, ledger.ErrBehind) || errors.Is(err, ledger.ErrFork) {
			h.pull(m, from, b.prev)
			err = h.stores[m].Adopt(h.id, ident.PublicKey{}, link)
		}
	}
	h.note(m, fmt.Sprintf("pulls %v from %d", b, from), err)
}
