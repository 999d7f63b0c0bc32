//go:build slow

package requests_test

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p/poll"
	"holdfast/p2p/rpc"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/deletion/requeststest"
)

// TestReleaseWaits: a request waits for approvals, for the cooling-off, and for the
// retention; then exactly what no other snapshot needs is released, at every member.
func TestReleaseWaits(t *testing.T) {
	b := requeststest.NewChamber(t, 4, 3)
	old, oldSegments := b.Snapshot("old", 5)
	b.Snapshot("new", 2, 1, 3) // needs two of the old segments
	b.Request(b.Lane.Key, []ident.CID{old})
	b.WantState(ledger.StateRequested)
	b.Approve(1)
	k := b.WantState(ledger.StateRequested)
	if k.Why != "1 of 2 approvals" || len(k.Approvals) != 1 || k.Approvals[0].Name != "guardian 0" || k.Approvals[0].Kept != 4 {
		t.Errorf("one approval: %q, %+v", k.Why, k.Approvals)
	}
	if _, err := requests.CarryOut(t.Context(), b.Council, k); !errors.Is(err, ledger.ErrNotPassed) {
		t.Errorf("carried out without approvals: %v", err)
	}
	b.Now = b.Now.Add(10 * requeststest.Day)
	b.Approve(2)
	k = b.WantState(ledger.StateCooling)
	if until, ok := k.CoolsUntil(b.Vault.Charter); !ok || !until.Equal(b.Now.Add(14*requeststest.Day)) {
		t.Errorf("cooling off until %v, %v", until, ok)
	}
	b.Now = b.Now.Add(15 * requeststest.Day)
	k = b.WantState(ledger.StateRetained)
	if _, err := requests.CarryOut(t.Context(), b.Council, k); !errors.Is(err, ledger.ErrRetention) {
		t.Errorf("carried out within the retention: %v", err)
	}
	b.Now = b.Now.Add(6 * requeststest.Day)
	done, err := requests.CarryOut(t.Context(), b.Council, b.WantState(ledger.StatePassed))
	b.Must(err)
	if done.Segments != 3 || len(done.Releases) != 1 || done.Kept != 0 {
		t.Errorf("carried out: %+v", done)
	}
	for i := range b.Stores {
		got, _ := b.Released(i)
		if want := []ident.CID{oldSegments[0], oldSegments[2], oldSegments[4]}; !requeststest.SameSet(got, want) {
			t.Errorf("member %d has released %d segments", i, len(got))
		}
	}
	if again, err := requests.CarryOut(t.Context(), b.Council, b.WantState(ledger.StateCertified)); err != nil || len(again.Releases) != 0 {
		t.Errorf("carried out once more: %+v, %v", again, err)
	}
}

// TestReleaseOfNothing forgets a snapshot all of whose segments another one needs.
func TestReleaseOfNothing(t *testing.T) {
	b := requeststest.NewChamber(t, 4, 0)
	old, _ := b.Snapshot("old", 2)
	b.Snapshot("new", 1, 0, 1)
	b.Request(b.Vault.Owner, []ident.CID{old})
	b.Now = b.Now.Add(31 * requeststest.Day)
	done, err := requests.CarryOut(t.Context(), b.Council, b.WantState(ledger.StatePassed))
	if err != nil || len(done.Releases) != 1 || done.Segments != 0 {
		t.Fatalf("carried out: %+v, %v", done, err)
	}
	b.WantState(ledger.StateCertified)
}

// TestVeto: one guardian ends a request, whoever has approved, and a veto that only one
// member has heard is spread by the next who looks.
func TestVeto(t *testing.T) {
	b := requeststest.NewChamber(t, 4, 3)
	old, _ := b.Snapshot("old", 2)
	b.Snapshot("new", 1)
	signed := b.Request(b.Lane.Key, []ident.CID{old})
	b.Approve(2)
	b.Now = b.Now.Add(40 * requeststest.Day)
	b.WantState(ledger.StatePassed)
	veto, err := ledger.SignOpinion(b.Guardians[2], ledger.Veto, ledger.Opinion{
		Vault: b.Vault.ID(), Charter: b.Vault.Charter.CID(), Request: signed.CID(), Clock: ledger.Millis(b.Now),
	})
	b.Must(err)
	b.Must(b.Stores[1].Opine(b.Vault.ID(), ledger.Veto, veto))
	k := b.Unspread()
	if k.State != ledger.StateVetoed || k.Vetoes[0].Kept != 1 || k.Why != "vetoed by guardian 2" {
		t.Errorf("vetoes: %+v, %q", k.Vetoes, k.Why)
	}
	b.WantState(ledger.StateVetoed)
	if k = b.WantState(ledger.StateVetoed); k.Vetoes[0].Kept != 4 {
		t.Errorf("%d members have heard the veto", k.Vetoes[0].Kept)
	}
	if _, err := requests.CarryOut(t.Context(), b.Council, k); !errors.Is(err, ledger.ErrVetoed) {
		t.Errorf("carried out after a veto: %v", err)
	}
}

// A visitor knows no devices and cannot verify their veto. It believes the members once no quorum
// can do without an honest one that has the veto.
func TestVisitorSeesTheVetoOfADevice(t *testing.T) {
	b := requeststest.NewChamber(t, 4, 0)
	old, _ := b.Snapshot("old", 2)
	signed := b.Request(b.Vault.Owner, []ident.CID{old})
	veto, err := ledger.SignOpinion(b.Lane.Key, ledger.Veto, ledger.Opinion{
		Vault: b.Vault.ID(), Charter: b.Vault.Charter.CID(), Request: signed.CID(), Clock: ledger.Millis(b.Now),
	})
	b.Must(err)
	b.Council.Grants = func(ident.PublicKey) (g ledger.Grant, enrolled, revoked bool) { return }
	for i, s := range b.Stores {
		b.Must(s.Opine(b.Vault.ID(), ledger.Veto, veto))
		if k := b.Unspread(); (k.State == ledger.StateVetoed) != (i >= 2) {
			t.Errorf("%d members have the veto: %s", i+1, k.State)
		}
	}
}

// TestSpread: a request and its approvals that one member has heard all come to know.
func TestSpread(t *testing.T) {
	b := requeststest.NewChamber(t, 4, 3)
	old, _ := b.Snapshot("old", 2)
	signed := b.Request(b.Lane.Key, []ident.CID{old}, 2)
	approval, err := ledger.SignOpinion(b.Guardians[0], ledger.Approve, ledger.Opinion{
		Vault: b.Vault.ID(), Charter: b.Vault.Charter.CID(), Request: signed.CID(), Clock: ledger.Millis(b.Now),
	})
	b.Must(err)
	b.Must(b.Stores[2].Opine(b.Vault.ID(), ledger.Approve, approval))
	k := b.Unspread()
	if len(k.Views) != 1 || k.Approvals[0].Kept != 1 {
		t.Fatalf("before: %+v", k)
	}
	b.Only()
	if k = b.Only(); len(k.Views) != 4 || k.Approvals[0].Kept != 4 {
		t.Errorf("after: %d members know it, %+v", len(k.Views), k.Approvals)
	}
}

// TestWhoHasASay: without guardians only the owner asks, nobody approves, and a full
// device can veto; with guardians nobody else has a say.
func TestWhoHasASay(t *testing.T) {
	b := requeststest.NewChamber(t, 4, 0)
	old, _ := b.Snapshot("old", 1)
	b.Snapshot("new", 1)
	b.Request(b.Vault.Owner, []ident.CID{old})
	k := b.Only()
	stranger := ledgertest.Key("stranger")
	for stance, keys := range map[ledger.Stance][]ident.PrivateKey{ledger.Approve: {b.Vault.Owner, b.Lane.Key, stranger}, ledger.Veto: {stranger}} {
		for _, key := range keys {
			if _, err := requests.Opine(t.Context(), b.Council, k, stance, key); !errors.Is(err, requests.ErrNoSay) {
				t.Errorf("%s by a key without a say: %v", stance, err)
			}
		}
	}
	if _, err := requests.Opine(t.Context(), b.Council, k, ledger.Veto, b.Lane.Key); err != nil {
		t.Errorf("a veto of a full device: %v", err)
	}
	b.WantState(ledger.StateVetoed)

	b = requeststest.NewChamber(t, 4, 3)
	old, _ = b.Snapshot("old", 1)
	b.Request(b.Lane.Key, []ident.CID{old})
	for _, key := range []ident.PrivateKey{b.Vault.Owner, b.Lane.Key} {
		if _, err := requests.Opine(t.Context(), b.Council, b.Only(), ledger.Veto, key); !errors.Is(err, requests.ErrNoSay) {
			t.Errorf("a veto beside the guardians: %v", err)
		}
	}
}

// TestUndo takes a release back: then it counts nowhere, and carrying out the request
// once more is refused.
func TestUndo(t *testing.T) {
	b := requeststest.NewChamber(t, 4, 3)
	old, _ := b.Snapshot("old", 3)
	b.Snapshot("new", 1)
	b.Request(b.Lane.Key, []ident.CID{old})
	b.Approve(2)
	b.Now = b.Now.Add(40 * requeststest.Day)
	if _, err := requests.Undo(t.Context(), b.Council, b.Only(), b.Guardians[2]); !errors.Is(err, requests.ErrNothingReleased) {
		t.Errorf("taken back before it was released: %v", err)
	}
	_, err := requests.CarryOut(t.Context(), b.Council, b.WantState(ledger.StatePassed))
	b.Must(err)
	k := b.WantState(ledger.StateCertified)
	if _, err := requests.Undo(t.Context(), b.Council, k, ledgertest.Key("stranger")); !errors.Is(err, requests.ErrNoSay) {
		t.Errorf("a stranger takes a release back: %v", err)
	}
	if n, err := requests.Undo(t.Context(), b.Council, k, b.Guardians[2]); err != nil || n != 1 {
		t.Fatalf("taken back: %d, %v", n, err)
	}
	for i := range b.Stores {
		if segments, undone := b.Released(i); len(segments) != 0 || undone == 0 {
			t.Errorf("member %d: %d segments are still released", i, len(segments))
		}
	}
	k = b.WantState(ledger.StateUndone)
	if _, err := requests.CarryOut(t.Context(), b.Council, k); err == nil {
		t.Error("a request was carried out whose release was taken back")
	}
}

// TestUndoTooLate: after the trash time the members take nothing back.
func TestUndoTooLate(t *testing.T) {
	b := requeststest.NewChamber(t, 4, 0)
	old, _ := b.Snapshot("old", 3)
	b.Snapshot("new", 1)
	b.Request(b.Vault.Owner, []ident.CID{old})
	b.Now = b.Now.Add(40 * requeststest.Day)
	_, err := requests.CarryOut(t.Context(), b.Council, b.WantState(ledger.StatePassed))
	b.Must(err)
	b.Now = b.Now.Add(8 * requeststest.Day)
	if _, err := requests.Undo(t.Context(), b.Council, b.Only(), b.Vault.Owner); !errors.Is(err, ledger.ErrTooLate) {
		t.Errorf("taken back after the trash time: %v", err)
	}
}

// errCut is what a cut connection says.
var errCut = errors.New("cut")

// dying is a client that is killed after so many calls to members.
type dying struct {
	poll.Seat
	left   *int
	killed context.CancelCauseFunc
}

func (d dying) spend() error {
	if *d.left--; *d.left < 0 {
		d.killed(errCut)
		return errCut
	}
	return nil
}

func (d dying) Consent(ctx context.Context, vault ident.CID, release []byte) (ident.Signed, error) {
	if err := d.spend(); err != nil {
		return ident.Signed{}, err
	}
	return d.Seat.Consent(ctx, vault, release)
}

func (d dying) Release(ctx context.Context, vault ident.CID, cert []byte) error {
	if err := d.spend(); err != nil {
		return err
	}
	return d.Seat.Release(ctx, vault, cert)
}

// TestCarryOutKilled: a client that is killed after any call leaves the next one to go
// on, and in the end every member has released the same.
func TestCarryOutKilled(t *testing.T) {
	effort.Slow(t)
	for calls := 0; ; calls++ {
		b := requeststest.NewQuickChamber(t, 4)
		old, segments := b.Snapshot("old", 4)
		b.Snapshot("new", 1)
		b.Request(b.Vault.Owner, []ident.CID{old})
		left := calls
		ctx, killed := context.WithCancelCause(t.Context())
		doomed := b.Council
		atOnce := make(chan struct{}, 1) // gather asks all at once: here one after the other
		doomed.Member = func(m ledger.Member) poll.Seat {
			return inTurn{dying{b.Seats[m.Node], &left, killed}, atOnce}
		}
		_, err := requests.CarryOut(ctx, doomed, b.WantState(ledger.StatePassed))
		killed(nil)
		if left >= 0 {
			b.Must(err)
			t.Logf("%d calls carry a release out", calls-left)
			return
		}
		if _, err := requests.CarryOut(t.Context(), b.Council, b.Only()); err != nil {
			t.Fatalf("killed after %d calls: %v", calls, err)
		}
		for i := range b.Stores {
			got, _ := b.Released(i)
			if !requeststest.SameSet(got, segments) {
				t.Errorf("killed after %d calls: member %d has released %d segments", calls, i, len(got))
			}
		}
	}
}

// inTurn lets one call through at a time.
type inTurn struct {
	dying
	turn chan struct{}
}

func (s inTurn) Consent(ctx context.Context, vault ident.CID, release []byte) (ident.Signed, error) {
	s.turn <- struct{}{}
	defer func() { <-s.turn }()
	return s.dying.Consent(ctx, vault, release)
}

func (s inTurn) Release(ctx context.Context, vault ident.CID, cert []byte) error {
	s.turn <- struct{}{}
	defer func() { <-s.turn }()
	return s.dying.Release(ctx, vault, cert)
}

// TestPartialRefusal: a segment for which some members have voted meanwhile is kept,
// and the others go.
func TestPartialRefusal(t *testing.T) {
	b := requeststest.NewQuickChamber(t, 4)
	old, segments := b.Snapshot("old", 4)
	b.Snapshot("new", 1)
	b.Request(b.Vault.Owner, []ident.CID{old})
	k := b.WantState(ledger.StatePassed)
	free, err := requests.Free(t.Context(), b.Council, k.Request.CID(), nil)
	if err != nil || !requeststest.SameSet(free, segments) {
		t.Fatalf("%d of 4 segments are free: %v", len(free), err)
	}
	// Between the question and the proposal two members vote for an entry that needs
	// segment 2.
	step, _ := b.Draft("late", 1, 2)
	for _, s := range b.Stores[:2] {
		_, err := s.Propose(b.Vault.ID(), step.Proposal, step.Signed, step.Body)
		b.Must(err)
	}
	out, kept := requests.Carried{}, map[ident.CID]bool{}
	b.Must(requests.ReleaseSegments(t.Context(), b.Council, k, free, kept, &out))
	if out.Segments != 3 || !kept[segments[2]] || len(kept) != 1 {
		t.Errorf("released %d, kept %d", out.Segments, len(kept))
	}
	// The others have consented to the first proposal, and tell the writer what to send
	// again.
	for _, m := range b.Stores[2:] {
		_, err := m.Propose(b.Vault.ID(), step.Proposal, step.Signed, step.Body)
		if named := poll.NamedBy(err, ledger.ErrClosing); !slices.Equal(named, segments[2:3]) {
			t.Errorf("a vote after the consent: %v, %v", named, err)
		}
	}
}

// liar is a member that says whatever harms.
type liar struct {
	poll.Seat
	free  []ident.CID
	state ledger.CaseState // of every request; "" for expired
}

func (l liar) Free(context.Context, ident.CID, ident.CID, ident.CID) ([]ident.CID, bool, error) {
	return l.free, true, nil
}

func (l liar) Consent(_ context.Context, _ ident.CID, release []byte) (ident.Signed, error) {
	r, err := ledger.ParseRelease(release)
	if err != nil {
		return ident.Signed{}, err
	}
	return ident.Signed{}, &rpc.PeerError{Err: &ledger.SegmentsError{Err: ledger.ErrNotFree, Segments: r.Segments}}
}

func (l liar) Cases(ctx context.Context, vault, after ident.CID) ([][]byte, error) {
	pages, err := l.Seat.Cases(ctx, vault, after)
	for i, p := range pages {
		k, err := ledger.ParseCase(p)
		if err != nil {
			return nil, err
		}
		k.State, k.Why, k.Approvals = cmp.Or(l.state, ledger.StateExpired), "says the liar", nil
		k.Successor.Signature[0] ^= 1
		if pages[i], err = k.Encode(); err != nil {
			return nil, err
		}
	}
	return pages, err
}

// One of four members shows the successor that a request names with a false signature, and
// calls the request vetoed when all others override that. Who looks goes on with the request
// nevertheless, instead of asking anew.
func TestLiarHidesNoSuccessor(t *testing.T) {
	b := requeststest.NewChamber(t, 4, 3)
	first := b.Vault.Charter.Members[0].Node
	b.Seats[first] = liar{Seat: b.Seats[first]}
	next := b.Vault.Next(func(c *ledger.Charter) { c.Guardians = c.Guardians[:2] })
	signed, err := ledger.SignRequest(b.Vault.Owner, ledger.Request{
		Vault: b.Vault.ID(), Charter: b.Vault.Charter.CID(), Kind: ledger.RequestCharter, Successor: next.CID(), Clock: ledger.Millis(b.Now),
	})
	b.Must(err)
	for _, m := range b.Stores {
		b.Must(m.Request(b.Vault.ID(), signed, next))
	}
	if _, err := ledger.VerifyNextCharter(b.Unspread().Papers.Successor, b.Vault.Charter); err != nil {
		t.Error(err)
	}
	b.Seats[first] = liar{Seat: b.Seats[first].(liar).Seat, state: ledger.StateVetoed}
	_, err = requests.Opine(t.Context(), b.Council, b.Only(), ledger.Veto, b.Guardians[2])
	b.Must(err)
	b.WantState(ledger.StateVetoed)
	b.Approve(1)
	b.WantState(ledger.StateVetoed)
	b.Approve(2)
	b.Now = b.Now.Add(89 * requeststest.Day)
	if until, _ := b.WantState(ledger.StateCooling).CoolsUntil(b.Vault.Charter); !until.Equal(b.Now.Add(requeststest.Day)) {
		t.Errorf("it cools off until %v", until)
	}
	b.Now = b.Now.Add(requeststest.Day)
	b.WantState(ledger.StatePassed)
}

// TestLiar: one of four members can neither stop a release nor have it take what is
// needed, nor change what a request seems to be.
func TestLiar(t *testing.T) {
	b := requeststest.NewChamber(t, 4, 3)
	old, segments := b.Snapshot("old", 3)
	_, needed := b.Snapshot("new", 2)
	first := b.Vault.Charter.Members[0].Node
	b.Seats[first] = liar{Seat: b.Seats[first], free: append(slices.Clone(needed), segments[0])}
	b.Request(b.Lane.Key, []ident.CID{old})
	b.WantState(ledger.StateRequested)
	b.Approve(2)
	if k := b.WantState(ledger.StateCooling); len(k.Approvals) != 2 || k.Approvals[0].Kept != 3 {
		t.Errorf("approvals: %+v", k.Approvals)
	}
	b.Now = b.Now.Add(40 * requeststest.Day)
	done, err := requests.CarryOut(t.Context(), b.Council, b.WantState(ledger.StatePassed))
	b.Must(err)
	if got, _ := b.Released(1); !requeststest.SameSet(got, segments) || done.Segments != len(segments) {
		t.Errorf("%d segments were released: %+v", len(got), done)
	}
	b.WantState(ledger.StateCertified)
}

// A request that was reported as void gets no reminder, so it must not pass when its device has
// full rights again.
func TestVoidRequestStaysVoid(t *testing.T) {
	effort.Slow(t)
	for name, between := range map[string]func(*requeststest.Chamber) ident.Signed{
		"lowered": func(b *requeststest.Chamber) ident.Signed { return b.Vault.Grant(b.Lane.Key, ledger.Append) },
		"expired": func(b *requeststest.Chamber) ident.Signed {
			g := b.Grant
			g.Expires = ledger.Millis(b.Now.Add(time.Hour))
			signed, err := ledger.SignGrant(b.Vault.Owner, g)
			b.Must(err)
			return signed
		},
	} {
		t.Run(name, func(t *testing.T) {
			b := requeststest.NewChamberOf(t, 4, 3, func(c *ledger.Charter) { c.Retention, c.Cooling = 0, int64(14*requeststest.Day/time.Second) })
			old, _ := b.Snapshot("old", 1)
			b.Request(b.Lane.Key, []ident.CID{old})
			b.Approve(2)
			b.Run(b.Owner, b.Owner.Enrol(b.Vault.Grant(b.Lane.Key, ledger.Full)))
			b.WantState(ledger.StateCooling)
			b.Run(b.Owner, b.Owner.Enrol(between(b)))
			b.Now = b.Now.Add(15 * requeststest.Day)
			b.WantState(ledger.StateVoid)
			b.Run(b.Owner, b.Owner.Enrol(b.Vault.Grant(b.Lane.Key, ledger.Full)))
			b.WantState(ledger.StateVoid)
		})
	}
}
