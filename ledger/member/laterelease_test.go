package member_test

import (
	"bytes"
	"errors"
	"slices"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
)

// Law: those who were a quorum once release nothing that came after them, and nothing that was to be
// kept under their own charter. A vault begins with few members: later they are fewer than may lie.
func TestFormerMembersReleaseNothingOfToday(t *testing.T) {
	c := newCourt(t)
	old := c.add("old", 2)
	former := *c.vault
	c.renew()
	late := c.add("late", 2)
	for _, target := range []ledgertest.Step{old, late} {
		r := former.DraftRequest(ledger.RequestRelease, target.Entry.CID())
		request := must(ledger.SignRequest(c.lane.Key, r))
		for _, segments := range [][]ident.CID{target.Segments(), nil} {
			release := former.Release(request.CID(), segments...)
			cert, _, err := ledger.NewReleaseCertificate(release, former.Consents(release, 3), former.Charter)
			mustNot(t, err)
			for _, s := range c.stores {
				mustNot(t, s.Request(c.id(), request, ident.Signed{}))
				wantErr(t, s.Release(c.id(), cert), ledger.ErrNotFree)
			}
		}
	}
}

// The same holds for a snapshot whose name they know before the members have it.
func TestFormerMembersReleaseNothingAhead(t *testing.T) {
	c := newCourt(t, atOnce)
	old := c.add("old", 1)
	former := *c.vault
	c.renew()
	late := c.snapshot(c.lane, "late", 1)
	request := must(ledger.SignRequest(c.lane.Key, former.DraftRequest(ledger.RequestRelease, old.Entry.CID(), late.Entry.CID())))
	cert, release := c.forge(&former, request.CID()), ident.SumDagCBOR(former.Release(request.CID()))
	for _, s := range c.stores {
		mustNot(t, errors.Join(s.Request(c.id(), request, ident.Signed{}), s.Release(c.id(), cert)))
	}
	c.run(c.lane, late)
	c.wait(100 * day)
	other := c.ask(ledger.RequestRelease, old)
	for i, s := range c.stores {
		wantErr(t, s.Release(c.id(), cert), ledger.ErrNotFree)
		if got := c.standing(i, release).State; got != ledger.ReleaseUnknown {
			t.Errorf("member %d tells holders state %d", i, got)
		}
		if free := c.free(i, other); len(free) != 1 || free[0] != old.Segments()[0] {
			t.Errorf("member %d finds %v free", i, free)
		}
	}
}

// The members lack that snapshot because a rival has replaced it, and the next charter brings it back.
func TestFormerMembersReleaseNoRestoredStart(t *testing.T) {
	c := newCourt(t, atOnce)
	old := c.add("old", 1)
	former := *c.vault
	c.renew()
	start, rival := c.rivals(c.lane, 0, 1, 2, 3)
	next := c.renewal(0, 1, 2, 3)
	final := c.certified(c.candidate(next, false, 0, 1, 2, 3), 0, 1, 2, 3)
	request := must(ledger.SignRequest(c.lane.Key, former.DraftRequest(ledger.RequestRelease, old.Entry.CID(), start.Entry.CID())))
	cert := c.forge(&former, request.CID())
	for i, s := range c.stores {
		c.adopt(i, rival)
		mustNot(t, errors.Join(s.Request(c.id(), request, ident.Signed{}), s.Release(c.id(), cert)))
		c.adopt(i, final)
	}
	c.vault.Charter = must(ledger.VerifyNextCharter(next, c.vault.Charter))
	c.wait(100 * day)
	other := c.ask(ledger.RequestRelease, old)
	c.opine(ledger.Approve, other, 0, 1)
	for i := range c.stores {
		if _, err := c.consent(i, c.vault.Release(other, start.Segments()[0])); !errors.Is(err, ledger.ErrNotFree) {
			t.Errorf("member %d, asked to release a segment of the later snapshot: %v", i, err)
		}
	}
}

// A stolen device withholds that snapshot until holders have erased the release's shards. Writers
// must still not build on them.
func TestLateTargetReopensNoErasedRelease(t *testing.T) {
	c := newCourt(t, atOnce)
	old := c.add("old", 1)
	former := *c.vault
	c.renew()
	late := c.snapshot(c.lane, "late", 1)
	for i := range c.stores {
		must(c.propose(i, late))
	}
	request := must(ledger.SignRequest(c.lane.Key, former.DraftRequest(ledger.RequestRelease, old.Entry.CID(), late.Entry.CID())))
	cert := c.forge(&former, request.CID(), old.Segments()...)
	release := ident.SumDagCBOR(former.Release(request.CID(), old.Segments()...))
	for _, s := range c.stores {
		mustNot(t, errors.Join(s.Request(c.id(), request, ident.Signed{}), s.Release(c.id(), cert)))
	}
	c.wait(100 * day)
	for i := range c.stores {
		if got := c.standing(i, release); got.State != ledger.ReleaseCertified || got.Until > ledger.Millis(c.now()) {
			t.Fatalf("member %d tells holders %+v", i, got)
		}
	}
	c.run(c.lane, late)
	other, again := c.ask(ledger.RequestRelease, old), c.snapshot(c.lane, "again", 1, 0)
	for i := range c.stores {
		if _, err := c.propose(i, again); !errors.Is(err, ledger.ErrClosing) {
			t.Errorf("member %d, asked to vote for an erased segment: %v", i, err)
		}
		if slices.Contains(c.free(i, other), late.Segments()[0]) {
			t.Errorf("member %d finds the later snapshot's segment free", i)
		}
	}
}

// Law: they take no release back, either, that came after them: one alone could keep everything that
// is deleted for ever, where a vault began with him.
func TestFormerMembersUndoNothingOfToday(t *testing.T) {
	c := newCourt(t, atOnce)
	former := *c.vault
	c.renew()
	one := c.add("one", 1)
	c.add("kept", 1)
	request := c.ask(ledger.RequestRelease, one)
	c.opine(ledger.Approve, request, 0, 1)
	release := c.release(request, c.free(0, request)...)
	for _, v := range []*ledgertest.Vault{&former, c.vault} {
		cert, _, err := ledger.NewUndoCertificate(release, v.Undone(release, 3), v.Charter)
		mustNot(t, err)
		for _, s := range c.stores {
			if err := s.Undone(c.id(), cert); errors.Is(err, ledger.ErrTooLate) != (v == &former) || err != nil && v != &former {
				t.Errorf("charter %d: %v", v.Charter.Number, err)
			}
		}
	}
}

// Law: they give what is old no other time, by which its retention would be over.
func TestFormerMembersDateNothingAnew(t *testing.T) {
	c := newCourt(t)
	old := c.add("old", 1)
	former := *c.vault
	c.renew()
	for _, s := range c.stores {
		before, err := s.Links(c.id(), c.lane.Key.Public(), old.Entry.Height, 1)
		mustNot(t, err)
		mustNot(t, s.Adopt(c.id(), ident.PublicKey{}, former.LinkOf(old, 1, 0, 1, 2)))
		after, err := s.Links(c.id(), c.lane.Key.Public(), old.Entry.Height, 1)
		mustNot(t, err)
		if len(before) != 1 || len(after) != 1 || !bytes.Equal(before[0], after[0]) {
			t.Error("another certificate has taken the place of the first")
		}
	}
}

// Nor can they date it back at members that come later, who would take their release within its retention.
func TestFormerMembersDateNothingBackAtNewOnes(t *testing.T) {
	c := newCourt(t)
	retention := c.vault.Charter.Terms().Retention
	c.wait(2 * retention)
	old := c.add("old", 1)
	former := *c.vault
	c.renew()
	c.wait(day)
	c.replaceDisks(0, 1)
	for _, s := range c.stores[:2] {
		follow(t, c.id(), c.stores[3], s, c.owner.Key.Public())
		mustNot(t, s.Adopt(c.id(), ident.PublicKey{}, former.LinkOf(old, 0, 0, 1, 2))) // its votes have the vault's first day
		follow(t, c.id(), c.stores[3], s, c.lane.Key.Public())
	}
	request := must(ledger.SignRequest(c.lane.Key, former.DraftRequest(ledger.RequestRelease, old.Entry.CID())))
	cert := c.forge(&former, request.CID(), old.Segments()...)
	release := ident.SumDagCBOR(former.Release(request.CID(), old.Segments()...))
	for i, s := range c.stores {
		mustNot(t, s.Request(c.id(), request, ident.Signed{}))
		if err := s.Release(c.id(), cert); !errors.Is(err, ledger.ErrNotFree) {
			t.Errorf("member %d: %v; it tells holders state %d", i, err, c.standing(i, release).State)
		}
	}
	c.wait(retention - day)
	for _, s := range c.stores {
		mustNot(t, s.Release(c.id(), cert))
	}
}

// A former quorum dates an entry far ahead at a new member. Operators still get their turns at a shard
// that the backup has left without a holder.
func TestFormerMembersStopNoTurns(t *testing.T) {
	c := newCourt(t)
	old := c.lane.Finish(spare(c.lane, "old", 1))
	c.run(c.lane, old)
	var votes []ident.Signed
	for _, m := range c.vault.Members {
		votes = append(votes, m.VoteFor(old, c.now().Add(10000*day)))
	}
	ahead := c.vault.Link(old)
	ahead.Cert = must(ledger.NewCertificate(votes, c.vault.Charter))
	c.replaceDisks(0)
	follow(t, c.id(), c.stores[3], c.stores[0], c.owner.Key.Public())
	mustNot(t, c.stores[0].Adopt(c.id(), ident.PublicKey{}, ahead))
	c.wait(2 * day)
	secondTurn := func(_ custody.Segment, _ ident.PublicKey, certified time.Time) []int {
		if c.now().Sub(certified) < day {
			return nil
		}
		return []int{3}
	}
	m, now := c.vault.Members[3], ledger.Millis(c.now())
	receipt := must(ledger.SignReceipt(m.Vote, ledger.Receipt{
		Vault: c.id(), Charter: c.vault.Charter.CID(), Device: c.lane.Key.Public(), Node: m.Node.Public(),
		Shards: []ledger.ReceiptShard{shard(old, 0, 3)}, Time: now, Until: now + 8*day.Milliseconds(),
	}))
	mustNot(t, c.stores[0].AdoptPlacement(c.id(), ledger.Placement{V: 1, Receipt: receipt, Cert: m.Certificate}, ident.PublicKey{}, secondTurn))
}

// A device's clock that is far ahead keeps no release from a member that comes later.
func TestPostdatedEntryBlocksNoPastRelease(t *testing.T) {
	c := newCourt(t, atOnce)
	k := c.lane.Commit("ahead", 1)
	k.Clock = ledger.Millis(c.now().Add(1000 * day))
	ahead := c.lane.Finish(k)
	c.run(c.lane, ahead)
	request := c.ask(ledger.RequestRelease, ahead)
	c.opine(ledger.Approve, request, 0, 1)
	c.release(request, ahead.Segments()...)
	c.replaceDisks(0)
	follow(t, c.id(), c.stores[3], c.stores[0], c.owner.Key.Public(), c.lane.Key.Public())
}

// replaceDisks gives members empty stores, and the others a charter that names their new keys.
func (c *court) replaceDisks(members ...int) {
	c.t.Helper()
	c.vault.Others = nil
	for _, i := range members {
		m := c.vault.Members[i]
		m.Vote = ledgertest.Key(m.Name + " after the loss")
		c.vault.Others = append(c.vault.Others, m)
		cfg := c.config(i)
		cfg.Dir, cfg.Vote = c.t.TempDir(), m.Vote
		c.stores[i] = open(c.t, cfg)
		must(c.stores[i].Key(c.id(), [16]byte{9}, ""))
	}
	next := c.vault.Next(func(ch *ledger.Charter) {
		for j, i := range members {
			ch.Members[i] = c.vault.Others[j].Listed()
		}
	})
	link := c.vault.Succeed(c.owner, next, false, c.lane)
	for i, s := range c.stores {
		if slices.Contains(members, i) {
			must(s.Accept(c.vault.Signed))
		} else {
			mustNot(c.t, s.Adopt(c.id(), ident.PublicKey{}, link))
		}
	}
}

// forge makes the certificate of a release with the vote keys of an earlier charter.
func (c *court) forge(former *ledgertest.Vault, request ident.CID, segments ...ident.CID) []byte {
	c.t.Helper()
	release := former.Release(request, segments...)
	cert, _, err := ledger.NewReleaseCertificate(release, former.Consents(release, 3), former.Charter)
	mustNot(c.t, err)
	return cert
}

// A later snapshot in the trash keeps its own segments, and the older ones that it refers to.
func TestFormerMembersEmptyNoTrashOfToday(t *testing.T) {
	c := newCourt(t, atOnce)
	old := c.add("old", 1)
	former := *c.vault
	c.renew()
	late := c.add("late", 1, 0)
	request := c.ask(ledger.RequestRelease, old, late)
	c.opine(ledger.Approve, request, 0, 1)
	release := c.release(request, c.free(0, request)...)
	forged := must(ledger.SignRequest(c.lane.Key, former.DraftRequest(ledger.RequestRelease, old.Entry.CID())))
	s := c.stores[0]
	mustNot(t, s.Request(c.id(), forged, ident.Signed{}))
	for _, of := range []ledgertest.Step{old, late} {
		wantErr(t, s.Release(c.id(), c.forge(&former, forged.CID(), of.Segments()...)), ledger.ErrNotFree)
	}
	must(s.Undo(c.id(), c.vault.Undo(c.vault.Owner, release)))
}

// A release would hide an open request from the guardians, and its undo would end the request.
func TestFormerMembersSettleNoRequestOfToday(t *testing.T) {
	c := newCourt(t, atOnce)
	old := c.add("old", 1)
	former := *c.vault
	c.renew()
	request := c.ask(ledger.RequestRelease, old)
	wantErr(t, c.stores[0].Release(c.id(), c.forge(&former, request)), ledger.ErrNotFree)
	c.wantState(request, ledger.StateRequested)
}

// A request has two releases, and the second certificate appears after the first was undone.
func TestUndoCoversAWithheldRelease(t *testing.T) {
	c := newCourt(t, atOnce)
	one := c.add("one", 2)
	request := c.ask(ledger.RequestRelease, one)
	c.opine(ledger.Approve, request, 0, 1)
	second := c.vault.Release(request, one.Segments()[1])
	withheld := c.certify(second, 0, 1, 2)
	first := c.release(request, one.Segments()[0])
	for _, s := range c.stores[:3] {
		must(s.Undo(c.id(), c.vault.Undo(c.vault.Owner, first)))
	}
	c.tell(withheld)
	c.wait(30 * day)
	for i, s := range c.stores[:3] {
		if got := c.standing(i, ident.SumDagCBOR(second)).State; got != ledger.ReleaseUndone {
			t.Errorf("member %d tells holders state %d", i, got)
		}
		must(s.Undo(c.id(), c.vault.Undo(c.vault.Owner, ident.SumDagCBOR(second))))
	}
}

// A node that is to become a member knows only the first charter, and takes it to be in force.
func TestFormerMembersPrimeNoNewMember(t *testing.T) {
	c := newCourt(t)
	former := *c.vault
	c.renew()
	forged := must(ledger.SignRequest(c.lane.Key, former.DraftRequest(ledger.RequestRelease, c.add("late", 1).Entry.CID())))
	cfg := config(t.TempDir(), c.vault, 0)
	cfg.Node = ledgertest.Key("new node").Public()
	s := open(t, cfg)
	must(s.Key(c.id(), [16]byte{1}, ""))
	must(s.Accept(former.Signed))
	wantErr(t, s.Release(c.id(), c.forge(&former, forged.CID())), ledger.ErrBehind)
}

// The certificate is withheld until the members that signed the undo are replaced. The others
// hold only the undo certificate. New members get the two certificates in either order.
func TestUndoCertificateCoversAWithheldRelease(t *testing.T) {
	c := newCourt(t, atOnce)
	one := c.add("one", 2)
	request := c.ask(ledger.RequestRelease, one)
	c.opine(ledger.Approve, request, 0, 1)
	second := c.vault.Release(request, one.Segments()[1])
	withheld, id := c.certify(second, 0, 1, 2), ident.SumDagCBOR(second)
	first := c.release(request, one.Segments()...)
	undo, _, err := ledger.NewUndoCertificate(first, c.vault.Undone(first, 3), c.vault.Charter)
	mustNot(t, err)
	absent := c.stores[3]
	mustNot(t, absent.Undone(c.id(), undo))
	c.wait(100 * day)

	c.vault.Others = []ledgertest.Member{c.vault.Members[0], c.vault.Members[1]}
	for i := range c.vault.Others { // their disks are replaced
		c.vault.Others[i].Vote = ledgertest.Key(c.vault.Others[i].Name + " after the loss")
		cfg := c.config(i)
		cfg.Dir, cfg.Vote = t.TempDir(), c.vault.Others[i].Vote
		c.stores[i] = open(t, cfg)
		must(c.stores[i].Key(c.id(), [16]byte{9}, ""))
		must(c.stores[i].Accept(c.vault.Signed))
	}
	next := c.vault.Next(func(ch *ledger.Charter) {
		ch.Members[0], ch.Members[1] = c.vault.Others[0].Listed(), c.vault.Others[1].Listed()
	})
	mustNot(t, absent.Adopt(c.id(), ident.PublicKey{}, c.vault.Succeed(c.owner, next, false, c.lane)))
	for _, s := range c.stores[:2] {
		follow(t, c.id(), absent, s, c.owner.Key.Public(), c.lane.Key.Public())
	}
	// The two releases share a segment. Neither may keep the other one, and its undo, out.
	if err := c.stores[0].Release(c.id(), withheld); err != nil {
		t.Error(err)
	}
	for _, i := range []int{0, 1, 3} {
		mustNot(t, errors.Join(c.stores[i].Undone(c.id(), undo), c.stores[i].Release(c.id(), withheld)))
	}
	c.wait(30 * day)
	for _, i := range []int{0, 1, 3} {
		if got := c.standing(i, id).State; got != ledger.ReleaseUndone {
			t.Errorf("member %d tells holders state %d", i, got)
		}
		// A new member cannot know whether the shards were erased long ago, and signs no undo.
		if _, err := c.stores[i].Undo(c.id(), c.vault.Undo(c.vault.Owner, id)); errors.Is(err, ledger.ErrTooLate) != (i != 3) {
			t.Errorf("undo at member %d: %v", i, err)
		}
	}
}

// A later snapshot uses the undone release's segment again, so that release is no longer free.
func TestRebuildKeepsTheUndoOfAReusedRelease(t *testing.T) {
	c := newCourt(t, atOnce)
	one := c.add("one", 2)
	request := c.ask(ledger.RequestRelease, one)
	c.opine(ledger.Approve, request, 0, 1)
	first, second := c.release(request, one.Segments()[0]), c.release(request, one.Segments()[1])
	undo, _, err := ledger.NewUndoCertificate(first, c.vault.Undone(first, 3), c.vault.Charter)
	mustNot(t, err)
	for _, s := range c.stores {
		mustNot(t, s.Undone(c.id(), undo))
	}
	c.add("uses it again", 1, 0)
	c.renew()
	mustNot(t, c.stores[0].Close())
	found := must(member.Rebuild(c.config(0)))
	c.stores[0] = open(t, c.config(0))
	if held := must(c.stores[0].Undoing(c.id())); len(held) != 1 || held[0].Release != second {
		t.Errorf("held back: %v; skipped: %v", held, found.Skipped)
	}
}

// Only its own undo lets a release in that is not free, and a former quorum gains nothing by it.
func TestKeepUndoneRefuses(t *testing.T) {
	c := newCourt(t, atOnce)
	old := c.add("old", 1)
	former := *c.vault
	c.renew()
	late := c.add("late", 1, 0)
	s := c.stores[0]
	for _, one := range []struct {
		target ledgertest.Step
		own    bool
		want   error
	}{{old, false, ledger.ErrMismatch}, {late, true, ledger.ErrNotFree}, {old, true, nil}} {
		request := must(ledger.SignRequest(c.lane.Key, former.DraftRequest(ledger.RequestRelease, one.target.Entry.CID())))
		mustNot(t, s.Request(c.id(), request, ident.Signed{}))
		id := ident.SumDagCBOR(former.Release(request.CID()))
		if one.own {
			id = ident.SumDagCBOR(former.Release(request.CID(), old.Segments()...))
		}
		undo, _, err := ledger.NewUndoCertificate(id, former.Undone(id, 3), former.Charter)
		mustNot(t, err)
		if err := s.KeepUndone(c.id(), c.forge(&former, request.CID(), old.Segments()...), undo); !errors.Is(err, one.want) {
			t.Errorf("%v; want %v", err, one.want)
		}
	}
	if _, kept := must(s.Custody(c.id())).Find(old.Segments()[0]); !kept {
		t.Error("the segment has left custody")
	}
	c.add("uses it again", 1, 0)
}
