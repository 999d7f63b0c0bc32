package member_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
)

// guild is a court whose vault follows its operators. Stores 0 to 3 are the founders', and later ones the
// newcomers'. A test plays a lying driver with the key that its store hands out for a turn.
type guild struct {
	*court
	history []ledger.Link
}

// operator wants every step, unless it has a refusal.
type operator struct {
	wish    member.Wish
	refusal error
	asked   []member.Wanted
}

func (o *operator) Wants(_ context.Context, _ ledger.Chain, w member.Wanted) (member.Wish, error) {
	o.asked = append(o.asked, w)
	return o.wish, o.refusal
}

// newGuild makes a vault without guardians, retention or cooling-off, and with 7 days of trash.
func newGuild(t *testing.T, change ...func(*ledger.Charter)) *guild {
	t.Helper()
	v := ledgertest.NewVault("guild", 4)
	g := &guild{court: &court{world: &world{t: t, vault: v}}}
	first := v.Draft("guild")
	first.V, first.Follow.AbsentAfter = ledger.CharterV3, int64(ledger.DefaultAbsence/time.Second)
	atOnce(&first)
	for _, f := range change {
		f(&first)
	}
	for i, m := range v.Members {
		g.openStore()
		word := must(g.stores[i].Key(ident.CID{}, [16]byte{}, ""))
		key := must(ledger.VerifyMemberKey(word, m.Describe(), ident.CID{}, [16]byte{}))
		first.Members[i].Vote, first.Members[i].Certified = key.Vote, m.Vote.Public()
	}
	v.Signed = must(ledger.SignCharter(v.Owner, first))
	v.Charter = must(ledger.VerifyFirstCharter(v.Signed))
	g.owner = v.OwnerLane()
	for _, s := range g.stores {
		must(s.Accept(v.Signed))
	}
	g.lane = v.Lane(ledgertest.Key("guild device"))
	g.append(g.owner, g.owner.Enrol(v.Grant(g.lane.Key, ledger.Append)))
	return g
}

func (g *guild) openStore() {
	g.dirs = append(g.dirs, g.t.TempDir())
	g.stores = append(g.stores, open(g.t, g.config(len(g.stores))))
}

func (g *guild) chain() ledger.Chain { return must(g.stores[0].Chain(g.id())) }

func (g *guild) operatorOf(i int) ident.PublicKey { return g.vault.Members[i].Operator.Public() }

// voters returns the stores of the members in force, in the charter's order.
func (g *guild) voters() (stores []int) {
	for _, m := range g.vault.Charter.Members {
		stores = append(stores, slices.IndexFunc(g.vault.Members, func(o ledgertest.Member) bool { return o.Operator.Public() == m.Operator }))
	}
	return stores
}

// append makes an entry final at all members, and hands it to the other stores.
func (g *guild) append(l *ledgertest.Lane, s ledgertest.Step) ledgertest.Step {
	g.t.Helper()
	g.spread(ledger.Link{V: 1, Entry: s.Signed, Body: s.Body, Cert: g.run(l, s, g.voters()...)})
	return s
}

func (g *guild) spread(l ledger.Link) {
	g.t.Helper()
	g.history = append(g.history, l)
	for _, s := range g.stores {
		mustNot(g.t, s.Adopt(g.id(), ident.PublicKey{}, l))
	}
}

// word returns a store's word for its vote key in the next charter.
func (g *guild) word(i int) ledger.KeyProof {
	return ledger.KeyProof{Word: must(g.stores[i].Key(g.id(), ledger.KeyNonce(g.vault.Charter.CID()), "")), Cert: g.vault.Members[i].Certificate}
}

// newcomer opens the store of another operator with all entries, and returns its number.
func (g *guild) newcomer(name string) int {
	i := len(g.stores)
	g.vault.Members = append(g.vault.Members, ledgertest.NewMember(name))
	g.openStore()
	g.word(i)
	must(g.stores[i].Accept(g.vault.Signed))
	for _, l := range g.history {
		mustNot(g.t, g.stores[i].Adopt(g.id(), ident.PublicKey{}, l))
	}
	return i
}

func (g *guild) admission(stores ...int) ledger.Step {
	s := ledger.Step{Kind: ledger.StepAdmit}
	for _, i := range stores {
		s.Servers = append(s.Servers, g.vault.Members[i].Server())
	}
	slices.SortFunc(s.Servers, func(a, b ledger.Server) int { return a.Operator.Compare(b.Operator) })
	return s
}

func (g *guild) replacement(out, in int) ledger.Step {
	return ledger.Step{Kind: ledger.StepReplace, Out: g.operatorOf(out), In: g.operatorOf(in)}
}

func (g *guild) seating(in int) ledger.Step {
	return ledger.Step{Kind: ledger.StepSeat, In: g.operatorOf(in)}
}

func (g *guild) motion(s ledger.Step) ledger.Motion {
	var words []ledger.KeyProof
	for i := range g.stores {
		words = append(words, g.word(i))
	}
	return ledger.Motion{Draft: must(g.chain().Draft(s, words, g.now()))}
}

func (g *guild) endorse(i int, m ledger.Motion, o member.Operator) (ident.Signed, error) {
	return g.stores[i].Endorse(g.t.Context(), g.id(), m, o)
}

// turn waits for a member's next turn, and takes it.
func (g *guild) turn(i int) member.Driving {
	ch := g.vault.Charter
	next, _ := ch.NextTurn(g.operatorOf(i), ch.Turn(g.now()).End)
	g.wait(next.Start.Sub(g.now()) + time.Second)
	return must(g.stores[i].TakeTurn(g.id()))
}

// mandate has all members endorse a motion, and returns the signed successor.
func (g *guild) mandate(d member.Driving, m ledger.Motion) ident.Signed {
	g.t.Helper()
	var endorsements []ident.Signed
	for _, i := range g.voters() {
		e, err := g.endorse(i, m, &operator{wish: member.Wish{Urgent: true}})
		mustNot(g.t, err)
		endorsements = append(endorsements, e)
	}
	return must(g.chain().SignMandate(d.Key, m.Draft, endorsements))
}

// freezeAll returns the freezes of a quorum.
func (g *guild) freezeAll(successor ident.Signed) (freezes []ident.Signed) {
	for _, i := range g.voters() {
		freezes = append(freezes, must(g.stores[i].FreezeFor(g.id(), successor)))
	}
	return freezes[:g.vault.Charter.Quorum()]
}

func (g *guild) writer(d member.Driving) ledger.Writer {
	return ledger.DriverOf(g.vault.Charter, d.Key)
}

func (g *guild) entry(d member.Driving, successor ident.Signed, freezes []ident.Signed) ledgertest.Step {
	body := must(ledger.CharterBody{Charter: successor, Freezes: freezes}.Encode())
	draft := g.owner.Draft(ledger.KindMandate, body)
	draft.Clock = ledger.Millis(g.now())
	signed := must(g.writer(d).SignEntry(draft))
	return ledgertest.Step{Signed: signed, Entry: must(ledger.VerifyEntry(signed)), Body: body}
}

// report asks a member about the height above the owner's head.
func (g *guild) report(i int, w ledger.Writer, attempt int64) (ident.Signed, error) {
	at := ledger.Place{Vault: g.id(), Charter: g.vault.Charter.CID(), Height: g.owner.Height + 1, Attempt: attempt}
	return g.stores[i].Report(g.id(), must(w.SignAttempt(ledger.Attempt{Place: at})))
}

// proposed returns a step with a writer's proposal at an attempt, for which all members have reported.
func (g *guild) proposed(w ledger.Writer, attempt int64, s ledgertest.Step) ledgertest.Step {
	p := s.Propose()
	p.Attempt = attempt
	for _, i := range g.voters() {
		p.Reports = append(p.Reports, must(g.report(i, w, attempt)))
	}
	s.Proposal = must(w.SignProposal(p))
	return s
}

// finish brings a proposed successor into force in all stores.
func (g *guild) finish(s ledgertest.Step) {
	g.t.Helper()
	g.spread(g.certified(s, g.voters()...))
	g.owner.Advance(s)
	g.vault.Charter = g.chain().Current()
}

func (g *guild) drive(d member.Driving, successor ident.Signed) {
	g.t.Helper()
	g.finish(g.proposed(g.writer(d), d.Turn.Attempt, g.entry(d, successor, g.freezeAll(successor))))
}

// take carries a step out in the next turn of founder 0.
func (g *guild) take(s ledger.Step) {
	g.t.Helper()
	d := g.turn(0)
	g.drive(d, g.mandate(d, g.motion(s)))
}

// ownersNext returns an owner's successor with a change.
func (g *guild) ownersNext(change func(*ledger.Charter)) ident.Signed {
	return g.vault.Next(func(c *ledger.Charter) {
		c.Mandate, c.Keys = ledger.Mandate{}, []ledger.KeyProof{}
		change(c)
	})
}

// deletion is a certified release, with its request.
type deletion struct {
	id          ident.CID
	request     ident.Signed
	certificate []byte
}

// deleteSnapshot adds a snapshot and certifies its release. No member has the certificate yet.
func (g *guild) deleteSnapshot() deletion {
	s := g.append(g.lane, g.snapshot(g.lane, g.now().String(), 1))
	r := g.vault.DraftRequest(ledger.RequestRelease, s.Entry.CID())
	r.Clock = ledger.Millis(g.now())
	request := must(ledger.SignRequest(g.vault.Owner, r))
	for _, i := range g.voters() {
		mustNot(g.t, g.stores[i].Request(g.id(), request, ident.Signed{}))
	}
	release := g.vault.Release(request.CID(), s.Segments()...)
	return deletion{ident.SumDagCBOR(release), request, g.court.certify(release, g.voters()...)}
}

func (g *guild) show(d deletion, stores ...int) {
	g.t.Helper()
	for _, i := range stores {
		mustNot(g.t, g.stores[i].Request(g.id(), d.request, ident.Signed{}))
		mustNot(g.t, g.stores[i].Release(g.id(), d.certificate))
	}
}

func (g *guild) undoAt(i int, d deletion) (ident.Signed, error) {
	u := ledger.Undo{Vault: g.id(), Charter: g.vault.Charter.CID(), Release: d.id, Clock: ledger.Millis(g.now())}
	return g.stores[i].Undo(g.id(), must(ledger.SignUndo(g.vault.Owner, u)))
}
