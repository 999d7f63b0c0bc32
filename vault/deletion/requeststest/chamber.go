package requeststest

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
	"holdfast/p2p/poll"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/replica/releases"
)

// Chamber is a vault's members with their stores, a full device, three guardians of
// whom two approve, and one clock that a test moves.
type Chamber struct {
	T         *testing.T
	Vault     *ledgertest.Vault
	Stores    []*member.Store
	Owner     *ledgertest.Lane
	Lane      *ledgertest.Lane // the device's
	Grant     ledger.Grant
	Guardians []ident.PrivateKey
	Now       time.Time
	Council   poll.Council
	Seats     map[ident.PublicKey]poll.Seat // by the members' nodes
}

// Day is the unit of the waiting times.
const Day = 24 * time.Hour

// NewChamber has the default waiting times.
func NewChamber(t *testing.T, members, guardians int) *Chamber {
	t.Helper()
	return NewChamberOf(t, members, guardians, func(*ledger.Charter) {})
}

// NewQuickChamber has no retention and no cooling-off: its clock can stand still.
func NewQuickChamber(t *testing.T, members int) *Chamber {
	t.Helper()
	return NewChamberOf(t, members, 0, func(c *ledger.Charter) { c.Retention, c.Cooling = 0, 0 })
}

// NewChamberOf lets terms change the charter before it is signed.
func NewChamberOf(t *testing.T, members, guardians int, terms func(*ledger.Charter)) *Chamber {
	t.Helper()
	b := &Chamber{T: t, Vault: ledgertest.NewVault("chamber", members), Now: ledgertest.Start(), Seats: map[ident.PublicKey]poll.Seat{}}
	b.charter(guardians, terms)
	b.Owner = b.Vault.OwnerLane()
	b.Lane = b.Vault.Lane(ledgertest.Key("chamber device"))
	for _, m := range b.Vault.Members {
		s, err := member.Open(member.Config{
			Dir: t.TempDir(), Operator: m.Operator.Public(), Node: m.Node.Public(), Vote: m.Vote, Now: func() time.Time { return b.Now },
		})
		b.Must(err)
		t.Cleanup(func() { s.Close() })
		_, err = s.Accept(b.Vault.Signed)
		b.Must(err)
		b.Stores = append(b.Stores, s)
		b.Seats[m.Node.Public()] = StoreSeat{s}
	}
	signed := b.Vault.Grant(b.Lane.Key, ledger.Full)
	b.Run(b.Owner, b.Owner.Enrol(signed))
	var err error
	b.Grant, err = ledger.VerifyGrant(signed, b.Vault.Charter.Owner, b.Vault.ID())
	b.Must(err)
	b.Council = poll.Council{
		InForce: b.Vault.Charter, Now: func() time.Time { return b.Now },
		Grants: func(d ident.PublicKey) (ledger.Grant, bool, bool) { return b.Grant, d == b.Grant.Device, false },
		Member: func(m ledger.Member) poll.Seat { return b.Seats[m.Node] },
	}
	return b
}

// charter gives the vault's charter its guardians.
func (b *Chamber) charter(guardians int, terms func(*ledger.Charter)) {
	c := b.Vault.Draft("chamber")
	terms(&c)
	for i := range guardians {
		key := ledgertest.Key(fmt.Sprint("guardian ", i))
		b.Guardians = append(b.Guardians, key)
		c.Guardians = append(c.Guardians, ledger.Guardian{Name: fmt.Sprint("guardian ", i), Key: key.Public(), Envelope: []byte{1}, Share: [32]byte{byte(i + 1)}})
	}
	if guardians > 0 {
		c.Threshold = 2
	}
	var err error
	b.Vault.Signed, err = ledger.SignCharter(b.Vault.Owner, c)
	b.Must(err)
	b.Vault.Charter, err = ledger.VerifyFirstCharter(b.Vault.Signed)
	b.Must(err)
}

// Must ends the test on an error.
func (b *Chamber) Must(err error) {
	b.T.Helper()
	if err != nil {
		b.T.Fatal(err)
	}
}

// Run takes a step through all members.
func (b *Chamber) Run(l *ledgertest.Lane, s ledgertest.Step) ident.CID {
	b.T.Helper()
	var votes []ident.Signed
	for _, m := range b.Stores {
		v, err := m.Propose(b.Vault.ID(), s.Proposal, s.Signed, s.Body)
		b.Must(err)
		votes = append(votes, v)
	}
	cert, err := ledger.NewCertificate(votes, b.Vault.Charter)
	b.Must(err)
	for _, m := range b.Stores {
		_, err := m.Certify(b.Vault.ID(), cert)
		b.Must(err)
	}
	l.Advance(s)
	return s.Entry.CID()
}

// Draft makes the step of a snapshot with new segments, which refers to them and to
// some numbers of the lane, and returns their names.
func (b *Chamber) Draft(tag string, segments int, refers ...int64) (ledgertest.Step, []ident.CID) {
	c := b.Lane.Commit(tag, segments)
	c.Source, c.Clock = [16]byte{1}, ledger.Millis(b.Now)
	for i := range c.Receipts {
		c.Receipts[i].Time, c.Receipts[i].Until = ledger.Millis(b.Now), ledger.Millis(b.Now.Add(8*Day))
	}
	for i := range segments {
		refers = append(refers, b.Lane.Count+int64(i))
	}
	c.Refs = ledger.Set{Lane: b.Lane.Key.Public()}.With(b.Lane.Key.Public(), ident.CID{}, ledger.NewSpans(refers...)).Full()
	var ids []ident.CID
	for _, s := range c.Body.Segments {
		ids = append(ids, ident.SumDagCBOR(s.Descriptor))
	}
	return b.Lane.Finish(c), ids
}

// Snapshot certifies a Draft at all members.
func (b *Chamber) Snapshot(tag string, segments int, refers ...int64) (entry ident.CID, ids []ident.CID) {
	b.T.Helper()
	step, ids := b.Draft(tag, segments, refers...)
	return b.Run(b.Lane, step), ids
}

// Request makes a request by a key and gives it to some members, all if none is named.
func (b *Chamber) Request(key ident.PrivateKey, targets []ident.CID, members ...int) ident.Signed {
	b.T.Helper()
	signed, err := ledger.SignRequest(key, ledger.Request{
		Vault: b.Vault.ID(), Charter: b.Vault.Charter.CID(), Kind: ledger.RequestRelease,
		Targets: slices.SortedFunc(slices.Values(targets), ident.CID.Compare), Clock: ledger.Millis(b.Now),
	})
	b.Must(err)
	for i, m := range b.Stores {
		if len(members) == 0 || slices.Contains(members, i) {
			b.Must(m.Request(b.Vault.ID(), signed, ident.Signed{}))
		}
	}
	return signed
}

// Only returns the one case that there is, as a session sees it that begins now.
func (b *Chamber) Only() requests.Case {
	b.T.Helper()
	r := releases.New(b.T.TempDir())
	for i := range b.Stores {
		b.Take(r, i)
	}
	cases, _, err := requests.Docket(b.T.Context(), b.Council, r)
	b.Must(err)
	if len(cases) != 1 {
		b.T.Fatalf("%d cases", len(cases))
	}
	return cases[0]
}

// Unspread returns the one case, and lets nobody know more of it.
func (b *Chamber) Unspread() requests.Case {
	b.T.Helper()
	cases, _, err := requests.Collect(b.T.Context(), b.Council)
	b.Must(err)
	if len(cases) != 1 {
		b.T.Fatalf("%d cases", len(cases))
	}
	return cases[0]
}

// WantState returns the only case, which must be in a state.
func (b *Chamber) WantState(want ledger.CaseState) requests.Case {
	b.T.Helper()
	k := b.Only()
	if k.State != want {
		b.T.Fatalf("the request is %s (%s), not %s", k.State, k.Why, want)
	}
	return k
}

// Approve lets so many guardians approve.
func (b *Chamber) Approve(count int) {
	b.T.Helper()
	for _, g := range b.Guardians[:count] {
		if kept, err := requests.Opine(b.T.Context(), b.Council, b.Only(), ledger.Approve, g); err != nil || kept != len(b.Stores) {
			b.T.Fatalf("%d members keep the approval: %v", kept, err)
		}
	}
}

// Released returns what a member has certified, by its releases in order.
func (b *Chamber) Released(i int) (segments []ident.CID, undone int) {
	b.T.Helper()
	r := releases.New(b.T.TempDir())
	b.Take(r, i)
	r.Conclude()
	for id := range r.Segments {
		segments = append(segments, id)
	}
	for _, c := range r.Certs {
		if c.Undo != nil {
			undone++
		}
	}
	return segments, undone
}

// Take takes in what a member shows of releases.
func (b *Chamber) Take(r *releases.Set, i int) {
	b.T.Helper()
	list, _, err := releases.Fetch(b.T.Context(), StoreSeat{b.Stores[i]}, b.Vault.ID(), 0)
	b.Must(err)
	for _, one := range list {
		_, err := r.Add(one.Cert, one.Undo, func(id ident.CID) (ledger.Charter, bool) { return b.Vault.Charter, id == b.Vault.Charter.CID() })
		b.Must(err)
	}
}

// SameSet compares two lists without regard to order.
func SameSet(a, b []ident.CID) bool {
	sort := func(list []ident.CID) []ident.CID { return slices.SortedFunc(slices.Values(list), ident.CID.Compare) }
	return slices.Equal(sort(a), sort(b))
}

// Charters finds the charter of the chamber, and no other.
func (b *Chamber) Charters() releases.CharterBy {
	return func(id ident.CID) (ledger.Charter, bool) { return b.Vault.Charter, id == b.Vault.Charter.CID() }
}
