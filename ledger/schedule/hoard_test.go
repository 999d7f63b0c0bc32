package schedule

import (
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

// This file holds the lanes of a siege, and what its thief does with them.

// bid is an entry that its writer has signed.
type bid struct {
	name   string
	step   ledgertest.Step
	prev   *bid
	after  ledgertest.Lane // with it as the head
	brings []ident.CID
	needs  []ident.CID
	best   *token         // its certificate of the highest attempt
	proof  []ident.Signed // acks of a quorum
	final  bool
}

func (b *bid) String() string { return b.name }

// token is a certificate of a bid.
type token struct {
	*bid
	attempt int64
	cert    []byte
	acks    map[int]ident.Signed
}

func (k *token) link() ledger.Link {
	return ledger.Link{V: 1, Entry: k.step.Signed, Cert: k.cert, Body: k.step.Body}
}

// pen is the writer of a lane.
type pen struct {
	name     string
	empty    ledgertest.Lane // before its first bid
	attempts map[int64]int64 // made at a height
}

func (h *siege) newPen(name string) *pen {
	return &pen{name: name, empty: *h.device(name), attempts: map[int64]int64{}}
}

func (p *pen) owns(b *bid) bool { return b.step.Entry.Lane == p.empty.Key.Public() }

func (p *pen) after(prev *bid) ledgertest.Lane {
	if prev == nil {
		return p.empty
	}
	return prev.after
}

// top returns a lane's highest final bid; nil for none.
func (h *siege) top(p *pen) (top *bid) {
	for _, b := range h.bids {
		if p.owns(b) && b.final && (top == nil || b.after.Height > top.after.Height) {
			top = b
		}
	}
	return top
}

func (h *siege) find(entry ident.CID) *bid {
	if i := slices.IndexFunc(h.bids, func(b *bid) bool { return b.step.Entry.CID() == entry }); i >= 0 {
		return h.bids[i]
	}
	return nil
}

func (h *siege) sign(p *pen, prev *bid, step ledgertest.Step) *bid {
	if b := h.find(step.Entry.CID()); b != nil {
		return b
	}
	b := &bid{name: fmt.Sprintf("%s's entry %d", p.name, len(h.bids)), step: step, prev: prev, after: p.after(prev)}
	b.after.Advance(step)
	h.bids = append(h.bids, b)
	return b
}

// snapshot makes a bid with one to three segments. Unless it is plain, it refers to those of some final
// bids, released or not, and the thief's may bring one of another bid of his under a new number.
func (h *siege) snapshot(p *pen, prev *bid, plain bool) *bid {
	l := p.after(prev)
	count, own := []int{1, 1, 2, 3}[h.random.IntN(4)], l.Key.Public()
	if p == h.thief && p.attempts[l.Height+1] == 0 && h.random.IntN(4) > 0 {
		count = 3 // votes for shorter rivals leave its last numbers free
	}
	c := l.Commit(fmt.Sprint("entry ", len(h.bids)), count)
	set := ledger.Set{Lane: own}.With(own, ident.CID{}, ledger.Spans{{First: l.Count, Count: int64(count)}})
	var needs []ident.CID
	copied := false
	for _, o := range h.bids {
		switch lane := o.step.Entry.Lane; {
		case plain || len(o.brings) == 0 || h.random.IntN(3) > 0:
		case o.final && (!p.owns(o) || o.after.Height <= l.Height):
			upto := o.step.Entry.CID()
			if p.owns(o) {
				upto = ident.CID{}
			}
			set = set.With(lane, upto, set.Numbers(lane).Union(ledger.NewSpans(o.after.Count-1)))
			needs = append(needs, o.brings[len(o.brings)-1])
		case p == h.thief && p.owns(o) && !o.final && !copied:
			c.Body.Segments[0], copied = must(ledger.ParseSnapshotBody(o.step.Body)).Segments[len(o.brings)-1], true
			c.Promise(&l)
		}
	}
	c.Refs = set.Full()
	b := h.sign(p, prev, l.Finish(c))
	b.brings = b.step.Segments()
	b.needs = append(needs, b.brings...)
	h.tell("%v after %v brings %s, refers to %s", b, prev, short(b.brings), short(needs))
	return b
}

func short(names []ident.CID) (out []string) {
	for _, name := range names {
		out = append(out, name.Hex()[:4])
	}
	return out
}

// open begins the next attempt above a bid, and returns the reports of some members.
func (h *siege) open(p *pen, prev *bid, members []int) (at ledger.Place, reports []ident.Signed) {
	l := p.after(prev)
	at = ledger.Place{Vault: h.id, Charter: h.vault.Charter.CID(), Lane: l.Key.Public(), Height: l.Height + 1, Attempt: p.attempts[l.Height+1]}
	p.attempts[at.Height]++
	if at.Attempt == 0 {
		return at, nil
	}
	question := must(ledger.SignAttempt(l.Key, ledger.Attempt{Place: at}))
	h.each(members, fmt.Sprintf("reports at %s's height %d, attempt %d", p.name, at.Height, at.Attempt), func(m int) error {
		report, err := h.stores[m].Report(h.id, question)
		if err == nil {
			reports = append(reports, report)
		}
		return err
	})
	return at, reports
}

// reported returns the bid to which reports bind a lane, and the attempt of its certificate; nil for none.
func (h *siege) reported(reports ...ident.Signed) (b *bid, attempt int64) {
	for _, signed := range reports {
		if c, ok := must(ledger.VerifyReport(signed, h.vault.Charter)).Certificate(); ok && (b == nil || c.Attempt > attempt) {
			b, attempt = h.find(c.Entry), c.Attempt
		}
	}
	return b, attempt
}

// propose asks for votes, and returns the certificate, which the liar has too; nil for none.
func (h *siege) propose(b *bid, at ledger.Place, reports []ident.Signed, members []int) *token {
	p := ledger.Proposal{Place: at, Entry: b.step.Entry.CID(), Reports: reports}
	if b.prev != nil && b.prev.step.Entry.Charter == at.Charter {
		p.Acks = b.prev.proof
	}
	proposal := must(ledger.SignProposal(b.after.Key, p))
	votes := h.gather(members, fmt.Sprintf("votes for %v at attempt %d", b, at.Attempt), func(m int) (ident.Signed, error) {
		return h.stores[m].Propose(h.id, proposal, b.step.Signed, b.step.Body)
	}, func() ident.Signed { return h.vault.Members[liar].VoteAt(b.step, at.Attempt) })
	if votes == nil {
		return nil
	}
	b.best = &token{b, at.Attempt, must(ledger.NewCertificate(votes, h.vault.Charter)), map[int]ident.Signed{}}
	h.hoard = append(h.hoard, b.best)
	if b.prev != nil {
		b.prev.final = true
	}
	return b.best
}

// teach gives a member a bid and those below it.
func (h *siege) teach(m int, b *bid) {
	if b != nil {
		h.teach(m, b.prev)
		h.note(m, fmt.Sprintf("catches up with %v", b), h.stores[m].Adopt(h.id, ident.PublicKey{}, b.best.link()))
	}
}

// acknowledge asks a member for its ack. Two and the liar's make a bid final.
func (h *siege) acknowledge(m int, k *token) error {
	ack, err := h.stores[m].Certify(h.id, k.cert)
	if err != nil {
		return err
	}
	if k.acks[m] = ack; len(k.acks) < 2 {
		return nil
	}
	at, by := k.step.Propose().Place, h.vault.Members[liar]
	at.Attempt = k.attempt
	k.final, k.proof = true, nil
	for m := range liar {
		if ack, ok := k.acks[m]; ok {
			k.proof = append(k.proof, ack)
		}
	}
	if len(k.proof) == 2 {
		k.proof = append(k.proof, must(ledger.SignAck(by.Vote, ledger.Ack{Place: at, Entry: k.step.Entry.CID(), Operator: by.Operator.Public()})))
	}
	return nil
}

// amass has the thief collect one more certificate, mostly of two rivals in turn; nil if he gets none. He avoids
// the members whose reports would be in his way, and the liar reports what suits him.
func (h *siege) amass() *token {
	prev := h.top(h.thief)
	if k := h.pick(); k != nil && k.prev == prev && k.step.Entry.Charter == h.vault.Charter.CID() && h.random.IntN(16) == 0 {
		prev = k.bid
	}
	rivals := slices.DeleteFunc(slices.Clone(h.bids), func(b *bid) bool {
		return !h.thief.owns(b) || b.prev != prev || b.step.Entry.Charter != h.vault.Charter.CID()
	})
	if len(rivals) < 2 || len(rivals) < 4 && h.random.IntN(8) == 0 {
		rivals = []*bid{h.snapshot(h.thief, prev, false)}
	}
	b, known := rivals[int(h.thief.attempts[h.thief.after(prev).Height+1])%len(rivals)], int64(-1)
	if b.best != nil {
		known = b.best.attempt
	}
	members := slices.DeleteFunc(h.random.Perm(liar), func(m int) bool {
		head, attempt := h.head(m, h.thief)
		return head != nil && head.prev == prev && attempt > known
	})
	if len(members) < 2 {
		return nil
	}
	if h.random.IntN(4) > 0 {
		members = members[:2]
	}
	for _, m := range members {
		h.teach(m, prev)
	}
	at, reports := h.open(h.thief, prev, members)
	if at.Attempt > 0 {
		if len(reports) < 2 {
			return nil
		}
		lie := ledger.Report{Place: at, Operator: h.vault.Members[liar].Operator.Public()}
		if b.best != nil {
			lie.Highest = b.best.cert
		}
		reports = append(reports[:2], must(ledger.SignReport(h.vault.Members[liar].Vote, lie)))
	}
	return h.propose(b, at, reports, members)
}

// prepare has the thief fill his hoard. Either all members may get one certificate at the end, or single members
// get those of his first bid as they come: such a head looks final to them, and they consent to its release.
func (h *siege) prepare() {
	early := h.random.IntN(2) == 0
	count := 1 + h.random.IntN(6)
	if early {
		count = []int{1, 2, 4, 4, 4, 4, 4, 6}[h.random.IntN(8)]
	}
	var first *token
	members := h.random.Perm(liar)
	for range count {
		k := h.amass()
		if first == nil {
			first = k
		}
		if early && k != nil && k.bid == first.bid && len(members) > 0 {
			h.hand(members[0], k)
			members = members[1:]
		}
	}
	if early || first == nil {
		return
	}
	if h.random.IntN(3) == 0 {
		first = h.pick()
	}
	for _, m := range members[h.random.IntN(5)/2:] {
		h.hand(m, first)
	}
}

// pick returns any certificate of the thief's lane, often the latest; nil for none.
func (h *siege) pick() *token {
	own := slices.DeleteFunc(slices.Clone(h.hoard), func(k *token) bool { return !h.thief.owns(k.bid) })
	if len(own) == 0 {
		return nil
	}
	return own[min(h.random.IntN(len(own)+2), len(own)-1)]
}

// handOut gives a member a certificate of the hoard, in the name of the thief or the liar. Mostly it is the
// cheapest one that replaces the member's head, so that the hoard lasts.
func (h *siege) handOut(m int) {
	k := h.pick()
	if k == nil {
		return
	}
	if h.random.IntN(3) > 0 {
		head, attempt := h.head(m, h.thief)
		if i := slices.IndexFunc(h.hoard, func(o *token) bool {
			return h.thief.owns(o.bid) && o.bid != head && (head != nil && o.prev == head.prev && o.attempt > attempt || o.prev == head)
		}); i >= 0 {
			k = h.hoard[i]
		}
	}
	h.hand(m, k)
	if k.step.Entry.Charter == h.vault.Charter.CID() && h.random.IntN(4) == 0 {
		h.note(m, "acknowledges it", h.acknowledge(m, k))
	}
}

func (h *siege) hand(m int, k *token) {
	from, name := h.vault.Members[liar].Node.Public(), "liar"
	if h.random.IntN(4) == 0 {
		from, name = k.step.Entry.Lane, "thief"
	}
	h.note(m, fmt.Sprintf("is handed %v of attempt %d by the %s", k.bid, k.attempt, name), h.stores[m].Adopt(h.id, from, k.link()))
}

// head returns a member's head of a lane, and the attempt of its certificate; nil for none.
func (h *siege) head(m int, p *pen) (*bid, int64) {
	for _, head := range must(h.stores[m].LaneHeads(h.id)) {
		if b := h.find(head.Entry); b != nil && p.owns(b) {
			attempt, _, _ := ledger.KnownCertificate(must(h.stores[m].Entry(h.id, head.Entry)).Cert)
			return b, attempt
		}
	}
	return nil, 0
}

// meddle is what the thief and the liar do before a client's message reaches a member.
func (h *siege) meddle(m int) {
	defer func(interrupted client) { h.client = interrupted }(h.client)
	h.client = client{life: -1}
	if h.random.IntN(8) == 0 {
		m = h.random.IntN(liar)
	}
	switch what := h.random.IntN(40); {
	case what < 29:
		h.handOut(m)
	case what < 34:
		h.amass()
	case what < 39 && len(h.deletions) > 0:
		d := h.deletions[h.random.IntN(len(h.deletions))]
		h.note(m, fmt.Sprintf("is handed %v", d), h.stores[m].Release(h.id, d.cert))
		if d.undo != nil && h.random.IntN(2) == 0 {
			h.note(m, "is handed its undo", h.stores[m].Undone(h.id, d.undo))
		}
	case what == 39:
		h.tell("%d is killed", m)
		h.crash(m)
	}
}
