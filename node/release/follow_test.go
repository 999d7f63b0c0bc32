//go:build slow

package release

import (
	"bytes"
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node/members"
	"holdfast/node/nodetest"
	"holdfast/p2p/shardrpc"
	"holdfast/store"
	"holdfast/store/storetest"
)

// release certifies a release of segments. The members stop taking it back after the
// charter's trash time.
func release(c *nodetest.Quorum, segments ...ident.CID) ledger.Release {
	c.B.T.Helper()
	return c.ReleaseOf(ident.SumDagCBOR([]byte("request")), segments...)
}

// follower follows the releases of the court.
func follower(c *nodetest.Quorum) *Follower {
	newest := &members.Charters{Volume: c.B.Volume, Witnesses: c, Log: c.B.Log}
	return NewFollower(FollowerConfig{
		Volume: c.B.Volume, Charters: newest, Witnesses: c, Doubt: func() error { return nil }, Now: c.B.Clock.Now, Meters: c.B.Meters, Log: c.B.Log,
	})
}

// look has a follower look at the vault now. That nothing could be done is no failure.
func look(c *nodetest.Quorum, f *Follower) {
	c.B.T.Helper()
	if _, err := f.look(c.B.T.Context(), c.B.Vault.ID()); err != nil {
		c.B.T.Logf("look: %v", err)
	}
}

// where says where a shard is.
func where(b *nodetest.Bench, k store.Key) string {
	b.T.Helper()
	p := b.Stores()
	on := b.Has(k)
	_, err := p.Shelf.Discarded(b.T.Context(), k)
	_, buried, tombErr := p.Book.Tombstone(k)
	must(b.T, tombErr)
	switch {
	case on && err == nil:
		return "both"
	case on:
		return "shelf"
	case err == nil:
		return "trash"
	case buried:
		return "erased"
	}
	return "nowhere"
}

// certifiedShard puts a shard that a certified entry names.
func certifiedShard(b *nodetest.Bench, seed uint64) (storetest.Segment, store.Key) {
	b.T.Helper()
	s, g := b.Session(), nodetest.Segment(b.T, 10_000, seed)
	k := b.MustPut(s, g, 0)
	must(b.T, b.Stores().Book.MarkCertified(b.Vault.ID(), []ident.CID{g.CID}))
	return g, k
}

// One row for each way in which members can answer before a shard goes to the trash,
// and the same again before it is erased. There are 4: f = 1, q = 3, and n-q+f+1 = 3
// must confirm.
func TestWhatAReleaseNeeds(t *testing.T) {
	t.Parallel()
	all := []ledger.ReleaseState{rCertified, rCertified, rCertified, rCertified}
	for name, c := range map[string]struct {
		says []ledger.ReleaseState
		edit func(c *nodetest.Quorum, f *Follower, first *nodetest.Voter)
		goes bool
		only string // what alone is forbidden: "erase"
	}{
		"all confirm":                    {says: all, goes: true},
		"enough confirm":                 {says: all[:3], goes: true},
		"one lies that it is undone":     {says: []ledger.ReleaseState{rUndone, rCertified, rCertified, rCertified}, goes: true},
		"one lies that it knows nothing": {says: []ledger.ReleaseState{rUnknown, rCertified, rCertified, rCertified}, goes: true},
		"too few answer":                 {says: all[:2]},
		"nobody answers":                 {},
		"too few have the certificate":   {says: []ledger.ReleaseState{rCertified, rCertified, rConsented, rUnknown}},
		"two say it is undone":           {says: []ledger.ReleaseState{rCertified, rCertified, rUndone, rUndone}},
		"one is under a newer charter": {says: all[:3], edit: func(_ *nodetest.Quorum, _ *Follower, first *nodetest.Voter) {
			first.Charter = ident.SumDagCBOR([]byte("a newer one"))
		}},
		"one lies about the charter": {says: all, goes: true, edit: func(_ *nodetest.Quorum, _ *Follower, first *nodetest.Voter) {
			first.Charter = ident.SumDagCBOR([]byte("none"))
		}},
		"one signs with another key": {says: all[:3], edit: func(_ *nodetest.Quorum, _ *Follower, first *nodetest.Voter) { first.Vote = ledgertest.Key("x") }},
		"one repeats an old answer":  {says: all[:3], edit: func(_ *nodetest.Quorum, _ *Follower, first *nodetest.Voter) { first.Nonce = &[16]byte{1} }},
		"the holder's clock is wrong": {says: all, edit: func(_ *nodetest.Quorum, f *Follower, _ *nodetest.Voter) {
			f.Doubt = func() error { return ledger.ErrClockDoubt }
		}},
		"a member's clock is behind": {says: all[:3], only: "erase", edit: func(_ *nodetest.Quorum, _ *Follower, first *nodetest.Voter) {
			first.Clock = -time.Hour
		}},
		"a member would still take it back": {says: all[:3], only: "erase", edit: func(_ *nodetest.Quorum, _ *Follower, first *nodetest.Voter) {
			first.Until = ledger.Time(ledger.Never)
		}},
	} {
		for _, step := range []string{"trash", "erase"} {
			b := nodetest.NewBench(t, 4)
			_, k := certifiedShard(b, 1)
			court := b.Quorum()
			release(court, k.Segment)
			f := follower(court)
			want := "trash"
			if step == "erase" {
				look(court, f)
				b.Clock.Advance(b.Vault.Charter.Terms().Trash)
				want = "erased"
			}
			court.Say(c.says...)
			if c.edit != nil {
				c.edit(court, f, court.Voters[b.Vault.Members[0].Node.Public()])
			}
			if forbidden := !c.goes && c.only == "" || c.only == step; forbidden {
				want = map[string]string{"trash": "shelf", "erase": "trash"}[step]
			}
			look(court, f)
			if got := where(b, k); got != want {
				t.Errorf("%s, before the %s: the shard is %s, not %s", name, step, got, want)
			}
		}
	}
}

// A release that two of four members take back, and the others not any more, erases nothing. A
// new one erases what it names, also where the first has put that into the trash, after a time
// of its own.
func TestReleasedOnceMore(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	_, k := certifiedShard(b, 1)
	c := b.Quorum()
	half := release(c, k.Segment)
	f := follower(c)
	look(c, f)
	for _, m := range b.Vault.Members[:2] {
		c.Voters[m.Node.Public()].Takes = half.CID()
	}
	trash := b.Vault.Charter.Terms().Trash
	b.Clock.Advance(trash)
	look(c, f)
	if got := where(b, k); got != "trash" {
		t.Fatalf("half taken back: %s", got)
	}
	c.ReleaseOf(ident.SumDagCBOR([]byte("asked again")), k.Segment)
	b.Clock.Advance(trash - time.Second)
	for _, j := range c.Voters {
		j.Until = b.Clock.Now()
	}
	look(c, f) // learns of it
	b.Clock.Advance(trash - time.Second)
	look(c, f)
	if got := where(b, k); got != "trash" {
		t.Fatalf("before the new one's time: %s", got)
	}
	b.Clock.Advance(time.Second)
	look(c, f)
	if got := where(b, k); got != "erased" {
		t.Errorf("released once more: %s", got)
	}
}

// The whole way: trash, the charter's time, erase, tombstone, credit; and another
// segment of the same vault stays.
func TestReleaseOfAShard(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	g, k := certifiedShard(b, 1)
	_, other := certifiedShard(b, 2)
	s := b.Session()
	before := b.Stores().Book.Used(b.Vault.ID(), s.Peer)
	c := b.Quorum()
	r := release(c, g.CID)
	f := follower(c)
	look(c, f)
	if where(b, k) != "trash" || where(b, other) != "shelf" {
		t.Fatalf("%s, %s", where(b, k), where(b, other))
	}
	if u := b.Stores().Book.Used(b.Vault.ID(), s.Peer); u != before {
		t.Errorf("%+v while it is in the trash, %+v before", u, before)
	}
	has, err := s.Has(t.Context(), []shardrpc.Ref{nodetest.Ref(g, 0)})
	if err != nil || has[0] {
		t.Errorf("a shard in the trash is shown: %v, %v", has, err)
	}
	b.Clock.Advance(b.Vault.Charter.Terms().Trash - time.Second)
	look(c, f)
	if where(b, k) != "trash" {
		t.Fatalf("too early: %s", where(b, k))
	}
	b.Clock.Advance(time.Second)
	look(c, f)
	if where(b, k) != "erased" || where(b, other) != "shelf" {
		t.Fatalf("%s, %s", where(b, k), where(b, other))
	}
	tomb, _, err := b.Stores().Book.Tombstone(k)
	if err != nil || tomb.Release != r.CID() || tomb.Time != ledger.Millis(b.Clock.Now()) || tomb.Bytes < 5000 {
		t.Errorf("tombstone %+v, %v", tomb, err)
	}
	if u := b.Stores().Book.Used(b.Vault.ID(), s.Peer); u.Shards != before.Shards-1 {
		t.Errorf("%+v after erasing, %+v before", u, before)
	}
	if left, err := b.Stores().Book.Releases(b.Vault.ID(), false); err != nil || len(left) != 0 {
		t.Errorf("still followed: %v, %v", left, err)
	}
	if err := nodetest.Put(t.Context(), s, nodetest.Nonce, g, 0); !errors.Is(err, shardrpc.ErrReleased) {
		t.Errorf("put again: %v", err)
	}
}

// What was taken back while it was in the trash is served again, and stays.
func TestUndoBringsShardsBack(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	g, k := certifiedShard(b, 1)
	c := b.Quorum()
	r := release(c, g.CID)
	f := follower(c)
	look(c, f)
	c.Undo(r)
	look(c, f)
	if where(b, k) != "shelf" {
		t.Fatal(where(b, k))
	}
	if p, err := nodetest.ReadAll(b.Session(), g, 0); err != nil || string(p) != string(g.Rows[0]) {
		t.Errorf("%d bytes, %v", len(p), err)
	}
	if rec, _ := b.Record(k); !rec.Certified || rec.Trashed {
		t.Errorf("%+v", rec)
	}
	// A member that still shows the certificate alone changes nothing.
	c.Say(rCertified, rCertified, rCertified, rCertified)
	c.Serves = c.Serves[:1]
	must(t, b.Stores().Book.SetCursor(b.Vault.ID(), b.Vault.Members[0].Operator.Public(), 1))
	for range 2 {
		b.Clock.Advance(b.Vault.Charter.Terms().Trash)
		look(c, f)
	}
	if where(b, k) != "shelf" {
		t.Error(where(b, k))
	}
}

// A holder that follows so many releases that it takes in no more of what members show brings back
// what a quorum takes back, as these say when it asks about that release.
func TestUndoThatIsNotShown(t *testing.T) {
	t.Parallel()
	for undone := range 5 {
		b := nodetest.NewBench(t, 4)
		g, k := certifiedShard(b, 1)
		c := b.Quorum()
		release(c, g.CID)
		f := follower(c)
		look(c, f)
		c.Say(slices.Concat(slices.Repeat([]ledger.ReleaseState{rUndone}, undone), slices.Repeat([]ledger.ReleaseState{rCertified}, 4-undone))...)
		look(c, f)
		look(c, f)
		want := "trash"
		if undone >= 3 {
			want = "shelf"
		}
		if where(b, k) != want {
			t.Errorf("%d of 4 take it back: the shard is in the %s, not in the %s", undone, where(b, k), want)
		}
	}
}

// An undo that is certified after the holder has asked, and before it asks again.
func TestUndoneInBetween(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	g, k := certifiedShard(b, 1)
	c := b.Quorum()
	r := release(c, g.CID)
	f := follower(c)
	look(c, f)
	b.Clock.Advance(b.Vault.Charter.Terms().Trash)
	undone := false
	c.Say(rUndone, rUndone, rUndone, rCertified)
	c.During = func() {
		if !undone {
			undone = true
			c.Undo(r)
		}
	}
	look(c, f) // learns of no undo, and is told of it when it asks
	if where(b, k) != "trash" {
		t.Fatal(where(b, k))
	}
	c.During = nil
	look(c, f)
	if where(b, k) != "shelf" {
		t.Error(where(b, k))
	}
}

// What a lying member makes up is not followed, and does not keep the others' releases
// from being learnt.
func TestForgedReleases(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	g, k := certifiedShard(b, 1)
	c := b.Quorum()
	r := release(c, g.CID)
	good, err := ledger.ParseReleased(c.Serves[0])
	must(t, err)
	real, err := ledger.VerifyReleaseCertificate(good.Cert, b.Vault.Charter)
	must(t, err)
	for name, forge := range map[string]func(p *ledger.ReleaseCertificate){
		"too few consents": func(p *ledger.ReleaseCertificate) { p.Consents = p.Consents[:2] },
		"one twice":        func(p *ledger.ReleaseCertificate) { p.Consents[1] = p.Consents[0] },
		"another's words": func(p *ledger.ReleaseCertificate) {
			s, err := ledger.SignConsent(ledgertest.Key("x"), ledger.Consent{
				Vault: r.Vault, Charter: r.Charter, Release: r.CID(), Operator: b.Vault.Members[0].Operator.Public(), Clock: 1,
			})
			must(t, err)
			p.Consents[0] = s
		},
	} {
		forged := real
		forged.Consents = slices.Clone(real.Consents)
		forge(&forged)
		c.Serves = nil
		c.Serve(ledger.Released{Cert: nodetest.Encode(t, forged)})
		f := follower(c)
		for range 2 {
			look(c, f)
			b.Clock.Advance(b.Vault.Charter.Terms().Trash)
		}
		if where(b, k) != "shelf" {
			t.Errorf("%s: %s", name, where(b, k))
		}
	}
}

// A put of a shard that is in the trash puts it on the shelf, where it is kept as one
// that has just arrived.
func TestPutWhileInTheTrash(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	g, k := certifiedShard(b, 1)
	c := b.Quorum()
	release(c, g.CID)
	f := follower(c)
	look(c, f)
	s := b.Session()
	b.MustPut(s, g, 0)
	if _, err := nodetest.Receipt(t, b, s, nodetest.Nonce, nodetest.Ref(g, 0)); err != nil {
		t.Fatal(err)
	}
	for range 3 {
		look(c, f)
		if where(b, k) != "shelf" {
			t.Fatal(where(b, k))
		}
	}
	if rec, _ := b.Record(k); rec.Certified || rec.Trashed || rec.Device != s.Peer {
		t.Errorf("%+v", rec)
	}
	// Once its members say again that an entry names it, it goes the same way.
	must(t, b.Stores().Book.MarkCertified(b.Vault.ID(), []ident.CID{g.CID}))
	look(c, f)
	if where(b, k) != "trash" {
		t.Error(where(b, k))
	}
}

// A shard goes into the trash while it is put again: it comes back before the put is
// answered.
func TestTrashedWhilePutting(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	g, k := certifiedShard(b, 1)
	c := b.Quorum()
	release(c, g.CID)
	f := follower(c)
	row, looked := bytes.NewReader(g.Rows[0]), false
	err := b.Session().Put(t.Context(), nodetest.Nonce, 0, g.Descriptor, nodetest.ReaderFunc(func(p []byte) (int, error) {
		if !looked {
			looked = true
			look(c, f)
			if where(b, k) != "trash" {
				t.Error(where(b, k))
			}
		}
		return row.Read(p)
	}))
	if err != nil || where(b, k) != "shelf" {
		t.Errorf("%v, %s", err, where(b, k))
	}
}

// Of a vault that nothing was released in, nothing is asked but that; and each vault
// is looked at again after a part of its trash time.
func TestWhenVaultsAreLookedAt(t *testing.T) {
	t.Parallel()
	for trash, want := range map[time.Duration]time.Duration{
		0: time.Second, 5 * time.Second: time.Second, 80 * time.Second: 10 * time.Second, 7 * 24 * time.Hour: time.Hour,
	} {
		if got := lookAgainIn(trash); got != want {
			t.Errorf("trash time %v: again in %v, not %v", trash, got, want)
		}
	}
	b := nodetest.NewBench(t, 4)
	certifiedShard(b, 1)
	c := b.Quorum()
	c.Say(rUnknown, rUnknown, rUnknown, rUnknown)
	f := follower(c)
	must(t, f.runOnce(t.Context()))
	due, err := f.dueVaults(t.Context())
	if err != nil || len(due) != 0 {
		t.Errorf("due at once: %v, %v", due, err)
	}
	busy := f.untilDue()
	must(t, f.runOnce(t.Context()))
	if rest, want := f.untilDue(), f.due[b.Vault.ID()].Sub(b.Clock.Now()); busy != 0 || rest != want {
		t.Errorf("it rests for %v after a look, and then for %v, not %v", busy, rest, want)
	}
	f.Hurry(b.Vault.ID())
	if due, _ := f.dueVaults(t.Context()); len(due) != 1 {
		t.Errorf("in a hurry: %v", due)
	}
	must(t, f.runOnce(t.Context()))
	b.Clock.Advance(time.Hour)
	if due, _ := f.dueVaults(t.Context()); len(due) != 1 {
		t.Errorf("an hour later: %v", due)
	}
	b.Wipe()
	must(t, f.runOnce(t.Context()))
}

// Law: however n members answer, shards go to the trash only if n-q+f+1 of them,
// under one charter, confirm, and are erased only if so many are past their time.
func TestConfirmations(t *testing.T) {
	t.Parallel()
	newest := ledgertest.NewVault("bench", 4).Charter
	type said struct {
		state ledger.ReleaseState
		here  bool
		past  bool
	}
	all := []said{{rUnknown, true, true}, {rConsented, true, true}, {rCertified, true, true}, {rCertified, true, false}, {rCertified, false, true}, {rUndone, true, true}}
	for n := 1; n <= 5; n++ {
		total := 1
		for range n {
			total *= len(all)
		}
		for mask := range total {
			c := confirmation{members: n}
			confirm, past, rest := 0, 0, mask
			for range n {
				s := all[rest%len(all)]
				rest /= len(all)
				a := ledger.Standing{Charter: newest.CID(), Clock: 10, States: []ledger.ReleaseStanding{{State: s.state, Until: 10}}}
				if !s.here {
					a.Charter = ident.SumDagCBOR([]byte("another"))
				}
				if !s.past {
					a.States[0].Until = 11
				}
				c.count(newest, a, 0)
				if s.here && s.state == rCertified {
					confirm++
					if s.past {
						past++
					}
				}
			}
			need := ledger.Proven(n)
			if c.mayTrash() != (confirm >= need) || c.mayErase() != (past >= need) || c.mayErase() && !c.mayTrash() {
				t.Fatalf("%d members, %d confirm and %d are past: %+v", n, confirm, past, c)
			}
		}
	}
}

// asked is a court that tells when somebody asks it.
type asked struct {
	*nodetest.Quorum
	when func()
}

func (a asked) At(node ident.PublicKey) members.Witness {
	a.when()
	return a.Quorum.At(node)
}

// What happens in a vault while its slow members are asked is not forgotten by the runs that
// do not wait for them.
func TestHurryWhileAVaultIsLookedAt(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	certifiedShard(b, 1)
	c := b.Quorum()
	c.Say(rUnknown, rUnknown, rUnknown, rUnknown)
	f := follower(c)
	f.Charters.Witnesses = asked{c, sync.OnceFunc(func() {
		f.Hurry(b.Vault.ID())
		must(t, f.runOnce(t.Context())) // others' vaults
	})}
	must(t, f.runOnce(t.Context()))
	if due, err := f.dueVaults(t.Context()); err != nil || len(due) != 1 {
		t.Errorf("due after that: %v, %v", due, err)
	}
}

// Shards may go to the trash on answers from before a succession, after the holder has confirmed them
// to a writer. If the members then certify its snapshot, they never take the release, nor undo it.
func TestDisownedReleaseGivesShardsBack(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	_, k := certifiedShard(b, 1)
	c := b.Quorum()
	f := follower(c)
	for _, step := range []struct {
		says []ledger.ReleaseState
		want string
	}{
		{[]ledger.ReleaseState{rCertified, rCertified, rCertified}, "trash"},
		{[]ledger.ReleaseState{rUnknown, rUnknown, rCertified, rCertified}, "trash"},
		{[]ledger.ReleaseState{rUnknown, rUnknown, rUnknown, rCertified}, "shelf"},
		{[]ledger.ReleaseState{rCertified, rCertified, rCertified}, "trash"}, // they had only not heard of it yet
		{[]ledger.ReleaseState{rUnknown, rUnknown, rUndone}, "shelf"},
	} {
		if step.says[0] == rCertified {
			release(c, k.Segment) // a member that gets it shows it under a new number
		}
		c.Say(step.says...)
		look(c, f)
		if got := where(b, k); got != step.want {
			t.Fatalf("members say %v: the shard is in the %s", step.says, got)
		}
	}
}
