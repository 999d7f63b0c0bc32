package member_test

import (
	"errors"
	"slices"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
)

// When the time to take a release back is over its shards are erased. Members that are new
// then, or have lost their ledgers, hear of it for the first time, and must not bring a
// snapshot back that cannot be read. One that was away can: the others are too few by then.
func TestNewMembersTakeNoOldReleaseBack(t *testing.T) {
	c := newCourt(t, atOnce)
	one, away := c.snapshot(c.lane, "one", 1), c.stores[3]
	c.run(c.lane, one, 0, 1, 2)
	c.stores = c.stores[:3]
	request := c.ask(ledger.RequestRelease, one)
	c.opine(ledger.Approve, request, 0, 1)
	release := c.release(request, one.Segments()...)
	c.wait(7 * day)
	for i := range c.stores {
		_, err := c.stores[i].Undo(c.id(), c.vault.Undo(c.vault.Owner, release))
		wantErr(t, err, ledger.ErrTooLate)
	}

	wiped := c.vault.Members[1]
	wiped.Vote = ledgertest.Key("vote key after the loss")
	c.vault.Others = []ledgertest.Member{wiped, ledgertest.NewMember("newcomer")}
	stores := map[string]*member.Store{"away": away}
	for _, m := range c.vault.Others {
		s := open(t, member.Config{Dir: t.TempDir(), Operator: m.Operator.Public(), Node: m.Node.Public(), Vote: m.Vote, Now: c.now})
		must(s.Key(c.id(), [16]byte{9}, ""))
		must(s.Accept(c.vault.Signed))
		stores[m.Name] = s
	}
	next := c.vault.Next(func(ch *ledger.Charter) {
		ch.Members[1], ch.Members[2] = c.vault.Others[0].Listed(), c.vault.Others[1].Listed()
		slices.SortFunc(ch.Members, func(a, b ledger.Member) int { return a.Operator.Compare(b.Operator) })
	})
	link := c.vault.Succeed(c.owner, next, false, c.lane)
	mustNot(t, c.stores[0].Adopt(c.id(), ident.PublicKey{}, link))
	for name, s := range stores {
		follow(t, c.id(), c.stores[0], s, c.owner.Key.Public(), c.lane.Key.Public())
		want := ledger.ErrTooLate
		if name == "away" {
			want = nil
		}
		if _, err := s.Undo(c.id(), c.vault.Undo(c.vault.Owner, release)); !errors.Is(err, want) {
			t.Errorf("%s takes it back: %v", name, err)
		}
	}
}

// A member accepts a vault, or rebuilds its database, with its clock a year ahead. Once the clock is
// corrected it undoes later releases like any other member.
func TestClockAheadBlocksNoUndo(t *testing.T) {
	t.Parallel()
	for _, event := range []string{"accept", "rebuild"} {
		t.Run(event, func(t *testing.T) {
			c := newCourt(t, atOnce)
			mustNot(t, c.stores[3].Close())
			ahead := c.config(3)
			ahead.Now = later(365 * day)
			if event == "accept" {
				c.dirs[3] = t.TempDir()
				ahead.Dir = c.dirs[3]
				s := open(t, ahead)
				must(s.Accept(c.vault.Signed))
				mustNot(t, s.Close())
			} else {
				must(member.Rebuild(ahead))
			}
			c.stores[3] = open(t, c.config(3))
			c.succeed(c.renewal(3), false, 0, 1, 2)
			follow(t, c.id(), c.stores[0], c.stores[3], c.owner.Key.Public())

			one := c.add("one", 1)
			request := c.ask(ledger.RequestRelease, one)
			c.opine(ledger.Approve, request, 0, 1)
			release := c.release(request, one.Segments()...)
			_, err := c.stores[3].Undo(c.id(), c.vault.Undo(c.vault.Owner, release))
			mustNot(t, err)
		})
	}
}

// follow has one store take in what another one has: lanes, requests and releases.
func follow(t *testing.T, vault ident.CID, from, to *member.Store, lanes ...ident.PublicKey) {
	t.Helper()
	followLedger(t, vault, from, to, lanes...)
	for _, r := range must(from.Released(vault, 1, 100)) {
		mustNot(t, to.Release(vault, r.Cert))
	}
}

// followLedger is follow without the releases.
func followLedger(t *testing.T, vault ident.CID, from, to *member.Store, lanes ...ident.PublicKey) {
	t.Helper()
	for _, lane := range lanes {
		for _, p := range must(from.Links(vault, lane, 1, 100)) {
			mustNot(t, to.Adopt(vault, ident.PublicKey{}, must(from.Link(vault, must(ledger.ParseLink(p)).Entry.CID()))))
		}
	}
	for _, p := range must(from.Cases(vault, ident.CID{}, 0)) {
		mustNot(t, to.AdoptCase(vault, must(ledger.VerifyCase(p, vault))))
	}
}

// Any device or node of the vault can ask a member about its loss, also just before a release reaches it.
func TestAskingForALossBlocksNoUndo(t *testing.T) {
	t.Parallel()
	c := newCourt(t, atOnce)
	one := c.add("one", 1)
	request := c.ask(ledger.RequestRelease, one)
	c.opine(ledger.Approve, request, 0, 1)
	mustNot(t, c.stores[3].Close())
	must(member.Rebuild(c.config(3)))
	c.stores[3] = open(t, c.config(3))

	c.wait(day)
	release := c.vault.Release(request, one.Segments()...)
	cert := c.certify(release, 0, 1, 2)
	c.wait(time.Second)
	must(c.stores[3].Loss(c.id(), ledger.KeyNonce(c.vault.Charter.CID())))
	c.tell(cert)
	c.succeed(c.renewal(3), false, 0, 1, 2)
	follow(t, c.id(), c.stores[0], c.stores[3], c.owner.Key.Public())
	_, err := c.stores[3].Undo(c.id(), c.vault.Undo(c.vault.Owner, ident.SumDagCBOR(release)))
	mustNot(t, err)
}

// The trash time of a removed member runs on. If it could return beside its replacement, neither could
// undo: the others would be no quorum, and one of them enough for holders to erase.
func TestWordsOutlastNoTrash(t *testing.T) {
	t.Parallel()
	c := newCourt(t, atOnce)
	one := c.add("one", 1)
	request := c.ask(ledger.RequestRelease, one)
	c.opine(ledger.Approve, request, 0, 1)
	release := c.release(request, one.Segments()...)

	away := c.vault.Charter.Members[0]
	byOperator := func(a, b ledger.Member) int { return a.Operator.Compare(b.Operator) }
	c.adopt(0, c.succeed(c.vault.Next(func(ch *ledger.Charter) {
		ch.Members[0], ch.Admitted = ledgertest.NewMember("newcomer").Listed(), []ident.PublicKey{away.Operator}
		slices.SortFunc(ch.Members, byOperator)
	}), false, 1, 2, 3))
	c.freeze(1, c.vault.Next(nil)) // leaves no quorum for an undo
	c.wait(7 * day)

	away.Vote = c.fresh(0).Vote
	back := c.vault.Next(func(ch *ledger.Charter) {
		ch.Members, ch.Admitted = append(ch.Members, away), nil
		slices.SortFunc(ch.Members, byOperator)
	})
	for _, s := range c.stores[1:] {
		_, err := s.Freeze(c.id(), back)
		if errors.Is(err, ledger.ErrLowers) {
			return
		}
		mustNot(t, err)
	}
	c.adopt(0, c.succeed(back, false, 1, 2, 3))
	_, err := c.stores[0].Undo(c.id(), c.vault.Undo(ledgertest.GuardianKey(2), release))
	t.Errorf("an undo needs %d members, and 3 have stayed; the one that returns says: %v", c.vault.Charter.Quorum(), err)
}

// A member that the words have brought in and one liar are two of three consents. If their clocks made the
// release older than the honest members' stores, these would refuse every undo, and let holders erase.
func TestWordsDateNoReleaseBack(t *testing.T) {
	t.Parallel()
	for _, renewals := range []int{0, 1} {
		c := newCourt(t, atOnce)
		one := c.add("one", 1)
		c.wait(day)
		first, stranger := slices.Clone(c.vault.Members), ledgertest.NewMember("newcomer")
		c.vault.Others = []ledgertest.Member{stranger}
		c.adopt(1, c.succeed(c.vault.Next(func(ch *ledger.Charter) {
			ch.Members[0], ch.Admitted = stranger.Listed(), []ident.PublicKey{first[0].Operator.Public()}
			slices.SortFunc(ch.Members, func(a, b ledger.Member) int { return a.Operator.Compare(b.Operator) })
		}), false, 1, 2, 3))
		for range renewals {
			c.succeed(c.vault.Next(nil), false, 1, 2, 3)
		}
		c.stores = c.stores[2:] // the honest ones

		request := c.ask(ledger.RequestRelease, one)
		c.opine(ledger.Approve, request, 0, 1)
		release := c.vault.Release(request, one.Segments()...)
		id := ident.SumDagCBOR(release)
		consents := []ident.Signed{must(c.consent(0, release))}
		for _, m := range []ledgertest.Member{stranger, first[1]} {
			consents = append(consents, must(ledger.SignConsent(m.Vote, ledger.Consent{
				Vault: c.id(), Charter: c.vault.Charter.CID(), Release: id, Operator: m.Operator.Public(), Clock: 1,
			})))
		}
		cert, _, err := ledger.NewReleaseCertificate(release, consents, c.vault.Charter)
		mustNot(t, err)
		c.tell(cert)

		for _, s := range c.stores {
			if _, err := s.Undo(c.id(), c.vault.Undo(ledgertest.GuardianKey(2), id)); err != nil {
				t.Errorf("an undo at once: %v", err)
			}
		}
		c.wait(7 * day)
		for i, s := range c.stores {
			signed := must(s.Standing(c.id(), [16]byte{}, []ident.CID{id}))
			a := must(ledger.VerifyStanding(signed, c.vault.Charter, first[2+i].Listed(), [16]byte{}, []ident.CID{id}))
			if st := a.States[0]; st.State != ledger.ReleaseUndone {
				t.Errorf("with the two liars, holders erase on state %d, %d ms past its time", st.State, a.Clock-st.Until)
			}
		}
	}
}

// The same against a member that has lost its votes after the stranger came in. No charter since has a
// time that the liars could not choose.
func TestWordsDateNoReleaseBeforeALoss(t *testing.T) {
	t.Parallel()
	for _, withheld := range []bool{false, true} {
		c := newCourt(t, atOnce)
		one := c.add("one", 1)
		first, stranger := slices.Clone(c.vault.Members), ledgertest.NewMember("newcomer")
		c.vault.Others = []ledgertest.Member{stranger}
		c.adopt(1, c.succeed(c.vault.Next(func(ch *ledger.Charter) {
			ch.Members[0], ch.Admitted = stranger.Listed(), []ident.PublicKey{first[0].Operator.Public()}
			slices.SortFunc(ch.Members, func(a, b ledger.Member) int { return a.Operator.Compare(b.Operator) })
		}), false, 1, 2, 3))

		c.wait(day)
		mustNot(t, c.stores[3].Close())
		must(member.Rebuild(c.config(3)))
		c.stores[3] = open(t, c.config(3))
		c.wait(day)
		renew := func() {
			c.vault.Members = first
			fresh := c.fresh(3)
			next := c.vault.Next(func(ch *ledger.Charter) {
				ch.Members[slices.IndexFunc(ch.Members, func(m ledger.Member) bool { return m.Operator == fresh.Operator })] = fresh
			})
			c.vault.Members = []ledgertest.Member{stranger, first[1], first[2]}
			slices.SortFunc(c.vault.Members, func(a, b ledgertest.Member) int { return a.Operator.Public().Compare(b.Operator.Public()) })
			step := c.owner.Succession(ledger.CharterBody{Charter: next, Freezes: c.vault.Freezes(c.lane, c.owner)})
			link := c.vault.Final(step)
			c.owner.Advance(step)
			c.vault.Charter = must(ledger.VerifyNextCharter(next, c.vault.Charter))
			for _, s := range c.stores[2:] {
				mustNot(t, s.Adopt(c.id(), ident.PublicKey{}, link))
			}
		}
		renew()
		all := c.stores
		c.stores = all[2:] // the honest ones

		request := c.ask(ledger.RequestRelease, one)
		c.opine(ledger.Approve, request, 0, 1)
		release := c.vault.Release(request, one.Segments()...)
		id := ident.SumDagCBOR(release)
		consents := []ident.Signed{must(c.consent(0, release))}
		for _, m := range []ledgertest.Member{stranger, first[1]} {
			consents = append(consents, must(ledger.SignConsent(m.Vote, ledger.Consent{
				Vault: c.id(), Charter: c.vault.Charter.CID(), Release: id, Operator: m.Operator.Public(), Clock: 1,
			})))
		}
		cert, _, err := ledger.NewReleaseCertificate(release, consents, c.vault.Charter)
		mustNot(t, err)
		if withheld {
			c.stores = all
			renew()
			c.stores = all[2:]
		}
		c.tell(cert)

		for _, s := range c.stores {
			if _, err := s.Undo(c.id(), c.vault.Undo(ledgertest.GuardianKey(2), id)); err != nil {
				t.Errorf("an undo at once: %v", err)
			}
		}
		c.wait(7 * day)
		for i, s := range c.stores {
			m, _ := c.vault.Charter.Member(first[2+i].Operator.Public())
			signed := must(s.Standing(c.id(), [16]byte{}, []ident.CID{id}))
			a := must(ledger.VerifyStanding(signed, c.vault.Charter, m, [16]byte{}, []ident.CID{id}))
			if st := a.States[0]; st.State != ledger.ReleaseUndone {
				t.Errorf("with the two liars, holders erase on state %d, %d ms past its time", st.State, a.Clock-st.Until)
			}
		}
	}
}
