package nodetest

import (
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/shardrpc"
	"holdfast/store"
	"holdfast/store/storetest"
)

// Edited is the vault's charter with a change, signed by the owner: another vault.
func (b *Bench) Edited(edit func(*ledger.Charter)) ident.Signed {
	c := b.Vault.Draft("bench")
	edit(&c)
	return b.Signed(b.Vault.Owner, c)
}

// Signed signs a charter.
func (b *Bench) Signed(owner ident.PrivateKey, c ledger.Charter) ident.Signed {
	b.T.Helper()
	s, err := ledger.SignCharter(owner, c)
	if err != nil {
		b.T.Fatal(err)
	}
	return s
}

// Grant makes a grant of a vault that a charter begins.
func (b *Bench) Grant(owner ident.PrivateKey, charter ident.Signed, device ident.PublicKey, edit func(*ledger.Grant)) ident.Signed {
	b.T.Helper()
	g := ledger.Grant{
		Vault: charter.CID(), Device: device, Name: "device", Rights: ledger.Full, Index: ledgertest.Recipient(), Issued: ledger.Millis(ledgertest.Start()),
	}
	if edit != nil {
		edit(&g)
	}
	s, err := ledger.SignGrant(owner, g)
	if err != nil {
		b.T.Fatal(err)
	}
	return s
}

// Certify has the member vote for a step and certify it.
func (b *Bench) Certify(l *ledgertest.Lane, s ledgertest.Step) {
	b.T.Helper()
	if _, err := b.Ledgers.Propose(b.T.Context(), b.Vault.ID(), s.Proposal, s.Signed, s.Body); err != nil {
		b.T.Fatal(err)
	}
	if _, err := b.Ledgers.Certify(b.T.Context(), b.Vault.ID(), b.Vault.Certificate(s)); err != nil {
		b.T.Fatal(err)
	}
	l.Advance(s)
}

// Reduced makes the grant that follows a device's full one.
func (b *Bench) Reduced(device ident.PublicKey, edit func(*ledger.Grant)) ident.Signed {
	return b.Grant(b.Vault.Owner, b.Vault.Signed, device, func(g *ledger.Grant) {
		g.Issued = ledger.Millis(ledgertest.Start().Add(time.Second))
		edit(g)
	})
}

// Stocked is a node with one shard that a certified entry names, and one that none does yet.
type Stocked struct {
	*Bench
	Owner     *ledgertest.Lane
	Lane      *ledgertest.Lane // of the device with full rights
	Snapshot  ledgertest.Step
	Certified storetest.Segment
	Loose     storetest.Segment
	Kept      map[store.Key][]byte // the payloads of both
}

// NewStocked returns the last of four members, with its devices enrolled and both shards stored.
func NewStocked(t *testing.T) *Stocked {
	// The first 3 of 4 members have voted for everything; this node was told of it.
	v := ledgertest.NewVault("bench", 4)
	s := &Stocked{Bench: NewBenchOf(t, t.TempDir(), v, 3), Owner: v.OwnerLane()}
	if _, err := s.Ledgers.Accept(t.Context(), v.Signed); err != nil {
		t.Fatal(err)
	}
	s.fill()
	return s
}

// fill enrols devices and puts the shards.
func (s *Stocked) fill() {
	t := s.T
	device := ledgertest.Key("full")
	s.adopt(s.Owner, s.Owner.Enrol(s.Vault.Grant(device, ledger.Full)))
	for _, d := range []struct {
		name   string
		rights ledger.Rights
	}{{"append", ledger.Append}, {"read", ledger.Read}} {
		s.adopt(s.Owner, s.Owner.Enrol(s.Vault.Grant(ledgertest.Key(d.name), d.rights)))
	}
	s.Certified, s.Loose = Segment(t, 40_000, 1), Segment(t, 40_000, 2)
	session, err := s.Open(device.Public(), shardrpc.Credential{Charter: s.Vault.Signed, Grant: s.Vault.Grant(device, ledger.Full)})
	must(t, err)
	s.Kept = map[store.Key][]byte{}
	for _, g := range []storetest.Segment{s.Certified, s.Loose} {
		s.Kept[s.MustPut(session, g, 3)] = g.Rows[3]
	}
	s.Lane = s.Vault.Lane(device)
	c := s.Lane.Commit("one", 1)
	c.Body.Segments[0].Descriptor = s.Certified.Descriptor
	c.Promise(s.Lane)
	s.Snapshot = s.Lane.Finish(c)
	s.adopt(s.Lane, s.Snapshot)
	if r, _ := s.Record(s.Certified.Key(s.Vault.ID(), 3)); !r.Certified {
		t.Fatal("the shard is not certified")
	}
}

func (s *Stocked) adopt(l *ledgertest.Lane, step ledgertest.Step) {
	s.T.Helper()
	link, err := s.Vault.Link(step).Encode()
	must(s.T, err)
	must(s.T, s.Ledgers.Adopt(s.T.Context(), s.Vault.ID(), link, step.Body))
	l.Advance(step)
}

// MemberPair is two members of a vault: one has everything, and the other was away.
type MemberPair struct {
	T           *testing.T
	There, Away *Bench
	Owner, Lane *ledgertest.Lane
}

// NewMemberPair makes a pair in a vault without retention.
func NewMemberPair(t *testing.T) *MemberPair {
	return NewMemberPairOf(t, ledgertest.NewVault("bench", 7).Change("bench", func(c *ledger.Charter) { c.Retention = 0 }))
}

// NewMemberPairOf makes a pair of a vault with seven members. The first 5 have voted for
// everything; these two were told of it.
func NewMemberPairOf(t *testing.T, v *ledgertest.Vault) *MemberPair {
	c := &MemberPair{T: t, There: NewBenchOf(t, t.TempDir(), v, 5), Away: NewBenchOf(t, t.TempDir(), v, 6)}
	for _, b := range []*Bench{c.There, c.Away} {
		if _, err := b.Ledgers.Accept(t.Context(), v.Signed); err != nil {
			t.Fatal(err)
		}
	}
	device, cred := c.There.Device("device", ledger.Full)
	c.Owner, c.Lane = v.OwnerLane(), v.Lane(device)
	c.Adopt(c.There, c.Owner, c.Owner.Enrol(cred.Grant))
	return c
}

// Adopt gives a certified step to a member.
func (c *MemberPair) Adopt(b *Bench, l *ledgertest.Lane, s ledgertest.Step) {
	c.T.Helper()
	link, err := b.Vault.Link(s).Encode()
	must(c.T, err)
	must(c.T, b.Ledgers.Adopt(c.T.Context(), b.Vault.ID(), link, s.Body))
	l.Advance(s)
}

// MoveOf is a later receipt of a member for one shard of every segment of a snapshot.
func (c *MemberPair) MoveOf(s ledgertest.Step, m, row int) ledgerrpc.Placement {
	c.T.Helper()
	effect, err := ledger.ReadEffect(c.There.Vault.Charter, s.Entry, s.Body)
	must(c.T, err)
	holder, when := c.There.Vault.Members[m], c.There.Clock.Now()
	r := ledger.Receipt{
		Vault: c.There.Vault.ID(), Charter: c.There.Vault.ID(), Device: holder.Node.Public(), Node: holder.Node.Public(),
		Time: ledger.Millis(when), Until: ledger.Millis(when.Add(8 * 24 * time.Hour)),
	}
	for _, seg := range effect.Segments {
		r.Shards = append(r.Shards, ledger.ReceiptShard{Segment: seg.CID, Index: int64(row), Shard: seg.Descriptor.Shards[row]})
	}
	receipt, err := ledger.SignReceipt(holder.Vote, r)
	must(c.T, err)
	return ledgerrpc.Placement{Receipt: receipt, Certificate: holder.Certificate}
}

// Commit has the node learn of an entry of so many segments, whose shards the members
// hold, one each.
func (b *Bench) Commit(segments int) []ident.CID {
	b.T.Helper()
	device := ledgertest.Key("device")
	owner, lane := b.Vault.OwnerLane(), b.Vault.Lane(device)
	adopt := func(l *ledgertest.Lane, step ledgertest.Step) {
		link, err := b.Vault.Link(step).Encode()
		must(b.T, err)
		must(b.T, b.Ledgers.Adopt(b.T.Context(), b.Vault.ID(), link, step.Body))
		l.Advance(step)
	}
	adopt(owner, owner.Enrol(b.Vault.Grant(device, ledger.Full)))
	step := lane.Snapshot("one", segments)
	adopt(lane, step)
	return step.Segments()
}

// ShardOf finds the shard of a segment that a node holds.
func ShardOf(t *testing.T, m *custody.Map, segment ident.CID, node ident.PublicKey) custody.Shard {
	t.Helper()
	s, known := m.Find(segment)
	for i, h := range s.Held {
		if known && h != custody.Nowhere && m.Holders()[h].Node == node {
			return custody.Shard{Segment: segment, Index: i}
		}
	}
	t.Fatalf("node %v holds nothing of segment %v", node, segment)
	return custody.Shard{}
}
