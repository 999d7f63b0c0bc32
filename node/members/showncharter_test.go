//go:build slow

package members_test

import (
	"errors"
	"slices"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node/members"
	"holdfast/node/nodetest"
	"holdfast/node/shardserver"
)

// Law: those who were a vault's members once keep no holder under the charter of then, where their
// old keys could release everything. It hears of the charter in force from the members of the one
// that devices show, and from its own ledger if it has one.
func TestFormerMembersHideNoCharterFromHolders(t *testing.T) {
	t.Parallel()
	for _, member := range []bool{false, true} {
		v := ledgertest.NewVault("bench", 4)
		b := nodetest.NewBenchOf(t, t.TempDir(), v, 3)
		if member {
			_, err := b.Ledgers.Accept(t.Context(), v.Signed)
			must(t, err)
		}
		late := ledgertest.NewMember("late")
		v.Others = []ledgertest.Member{late}
		next := v.Next(func(c *ledger.Charter) {
			c.Members = append(c.Members, late.Listed())
			slices.SortFunc(c.Members, func(a, b ledger.Member) int { return a.Operator.Compare(b.Operator) })
		})
		link := v.Succeed(v.OwnerLane(), next, false)
		encoded, err := link.Encode()
		must(t, err)
		who := &nodetest.CharterWitnesses{Node: late.Node.Public(), Links: func(int64) [][]byte { return [][]byte{encoded} }}
		newest := &members.Charters{Volume: b.Volume, Witnesses: who, Log: b.Log}
		b.Shelf.Learner = &shardserver.CharterLearner{Charters: newest, Now: b.Clock.Now}
		if member {
			who.Node = b.Me.Node.Public() // nobody else tells
			who.Links = func(int64) [][]byte { return nil }
			must(t, b.Stores().Member.Adopt(v.ID(), ident.PublicKey{}, link))
		}
		key, shown := b.Device("device", ledger.Full)
		if !member {
			shown.Successors = append(shown.Successors, next)
		}
		s, err := b.Open(key.Public(), shown)
		must(t, err)
		b.MustPut(s, nodetest.Segment(t, 1000, 1), 0)
		chain, err := newest.Newest(t.Context(), v.ID())
		if err != nil || chain.Current().CID() != v.Charter.CID() {
			t.Errorf("member: %v: %d charters are known, %v", member, chain.Len(), err)
		}
	}
}

// Law: a holder without room for a charter never goes back to the members of the one before.
func TestFullHolderObeysNoFormerMembers(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	v, book := b.Vault, b.Stores().Book
	must(t, book.KeepCharter(v.ID(), v.Signed, "198.51.100.0/24"))
	encoded, err := v.Succeed(v.OwnerLane(), v.Next(func(c *ledger.Charter) { c.Trash++ }), false).Encode()
	must(t, err)
	must(t, book.AddLink(v.ID(), 2, make([]byte, 1<<20))) // damaged, and asked for again
	must(t, book.AddLink(v.ID(), 3, make([]byte, 1<<20)))
	must(t, book.AddLink(v.ID(), 2, []byte{0}))
	book.Room.Free = func() int64 { return 0 }
	links := [][]byte{encoded}
	who := &nodetest.CharterWitnesses{Node: v.Charter.Members[0].Node, Links: func(int64) [][]byte { return links }}
	newest := func() (ledger.Chain, error) {
		return (&members.Charters{Volume: b.Volume, Witnesses: who, Log: b.Log}).Newest(t.Context(), v.ID())
	}
	if chain, err := newest(); err != nil || chain.Len() != 2 {
		t.Errorf("while a member tells: %d charters, %v", chain.Len(), err)
	}
	links = nil
	if chain, err := newest(); err == nil {
		t.Errorf("while the former members hide it: %d charters pass for all", chain.Len())
	}
	links, book.Room.Free = [][]byte{encoded}, func() int64 { return 1 << 40 }
	_, err = newest()
	must(t, err)
	links = nil
	if chain, err := newest(); err != nil || chain.Len() != 2 {
		t.Errorf("once there was room: %d charters, %v", chain.Len(), err)
	}
}

// Law: once a successor is proved, the members before it have no say, even if its body never comes.
func TestProvedSuccessorEndsFormerMembersSay(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	v := b.Vault
	must(t, b.Stores().Book.KeepCharter(v.ID(), v.Signed, ""))
	link := v.Succeed(v.OwnerLane(), v.Next(func(c *ledger.Charter) { c.Trash++ }), false)
	whole, err := link.Encode()
	must(t, err)
	link.Body = nil
	proof, err := link.Encode()
	must(t, err)
	newest := func(links ...[]byte) (ledger.Chain, error) {
		who := &nodetest.CharterWitnesses{Node: v.Charter.Members[0].Node, Links: func(int64) [][]byte { return links }}
		return (&members.Charters{Volume: b.Volume, Witnesses: who, Log: b.Log}).Newest(t.Context(), v.ID())
	}
	if _, err := newest(proof); !errors.Is(err, members.ErrOldCharter) {
		t.Errorf("with the proof alone: %v", err)
	}
	if _, err := newest(); !errors.Is(err, members.ErrOldCharter) {
		t.Errorf("while the former members hide it: %v", err)
	}
	if chain, err := newest(whole); err != nil || chain.Len() != 2 {
		t.Errorf("once it has come: %d charters, %v", chain.Len(), err)
	}
}

// Law: however many vaults strangers show, a holder still asks the members that a device has shown.
func TestInventedVaultsHideNoShownCharter(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	v, late := b.Vault, ledgertest.NewMember("late")
	key, shown := b.Device("device", ledger.Full)
	v.Others = []ledgertest.Member{late}
	next := v.Next(func(c *ledger.Charter) {
		c.Members = append(c.Members, late.Listed())
		slices.SortFunc(c.Members, func(a, b ledger.Member) int { return a.Operator.Compare(b.Operator) })
	})
	encoded, err := v.Succeed(v.OwnerLane(), next, false).Encode()
	must(t, err)
	who := &nodetest.CharterWitnesses{Node: late.Node.Public(), Links: func(int64) [][]byte { return [][]byte{encoded} }}
	charters := &members.Charters{Volume: b.Volume, Witnesses: who, Log: b.Log}
	b.Shelf.Learner = &shardserver.CharterLearner{Charters: charters, Now: b.Clock.Now}
	flood := func(round byte) {
		for i := range 25_000 {
			invented := ledger.Charter{Number: 2, Vault: ident.SumDagCBOR([]byte{round, byte(i), byte(i >> 8)})}
			charters.Shown.Note(invented, b.Stores().Book.HasShards)
		}
	}
	shown.Successors = append(shown.Successors, next)
	s, err := b.Open(key.Public(), shown)
	must(t, err)
	flood(1)
	b.MustPut(s, nodetest.Segment(t, 1000, 1), 0)
	flood(2)
	if chain, err := charters.Newest(t.Context(), v.ID()); err != nil || chain.Len() != 2 {
		t.Errorf("%d charters are known, %v", chain.Len(), err)
	}
}

// Law: a holder asks the members that it was shown also after a restart, and whichever successor the owner
// has abandoned before.
func TestShownMembersAreNotForgotten(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ restart, abandoned, readOnly bool }{
		"restart": {restart: true}, "abandoned": {abandoned: true}, "both, and no put": {true, true, true},
	} {
		b := nodetest.NewBench(t, 4)
		v, late, never := b.Vault, ledgertest.NewMember("late"), ledgertest.NewMember("never")
		key, shown := b.Device("device", ledger.Full)
		v.Others = []ledgertest.Member{late, never}
		with := func(m ledgertest.Member) ident.Signed {
			return v.Next(func(c *ledger.Charter) {
				c.Members = append(slices.Clone(c.Members), m.Listed())
				slices.SortFunc(c.Members, func(a, b ledger.Member) int { return a.Operator.Compare(b.Operator) })
			})
		}
		abandoned, next := with(never), with(late)
		encoded, err := v.Succeed(v.OwnerLane(), next, false).Encode()
		must(t, err)
		who := &nodetest.CharterWitnesses{Node: late.Node.Public(), Links: func(int64) [][]byte { return [][]byte{encoded} }}
		charters := &members.Charters{Volume: b.Volume, Witnesses: who, Log: b.Log}
		b.Shelf.Learner = &shardserver.CharterLearner{Charters: charters, Now: b.Clock.Now}
		show := func(successor ident.Signed, put bool, seed uint64) {
			shown.Successors = []ident.Signed{successor}
			s, err := b.Open(key.Public(), shown)
			if must(t, err); put {
				b.MustPut(s, nodetest.Segment(t, 1000, seed), 0)
			}
		}
		if c.abandoned {
			show(abandoned, true, 1)
		}
		if show(next, !c.readOnly, 2); c.restart {
			charters = &members.Charters{Volume: b.Volume, Witnesses: who, Log: b.Log}
		}
		if chain, err := charters.Newest(t.Context(), v.ID()); err != nil || chain.Len() != 2 {
			t.Errorf("%s: %d charters are known, %v", name, chain.Len(), err)
		}
	}
}
