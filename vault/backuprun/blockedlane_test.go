//go:build slow

package backuprun

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p/ledgerrpc"
	"holdfast/vault"
	"holdfast/vault/charters"
	"holdfast/vault/replica"
	"holdfast/vault/sessiontest"
	"holdfast/vault/status"
)

// A change is killed when three of four members have frozen. The next entry of the owner's lane
// gets the fourth member's vote, and can never be finished. It must not block the successor.
func TestLockOfARefusedEntryBlocksNoChange(t *testing.T) {
	race.Skip(t, race.Sequential)
	o := newOwnerMachine(t, 4)
	s, ctx, key := o.open(), t.Context(), o.kit.Entropy.OwnerKey()
	must(t, s.Charters.BeginOwner(ctx, o.kit.Entropy))
	p, err := s.Charters.Prepare(ctx, o.kit.Entropy, charters.Change{Renew: true})
	must(t, err)
	members := s.Replica.Charter().Members
	for _, m := range members[1:] {
		_, err := s.Replica.Member(m).Freeze(ctx, s.Replica.Vault(), p.Signed)
		must(t, err)
	}
	body, err := ledger.RevokeBody{Device: ledgertest.Key("device").Public()}.Encode()
	must(t, err)
	signed, err := s.Replica.Sign(key, ledger.Entry{Kind: ledger.KindRevoke}, body)
	must(t, err)
	e, err := ledger.VerifyEntry(signed)
	must(t, err)
	proposal, err := ledger.SignProposal(key, ledger.Proposal{Place: sessiontest.PlaceOf(s, e, 0), Entry: e.CID()})
	must(t, err)
	_, err = s.Replica.Member(members[0]).Propose(ctx, s.Replica.Vault(), proposal, signed, body)
	must(t, err)
	s.Close()
	o.renew(o.open())
	if got := status.Evidence(ctx, o.begin(t).Replica); len(got) > 0 {
		t.Errorf("the owner is accused: %+v", got)
	}
}

// refusesVotes is a member that answers every proposal with one refusal.
type refusesVotes struct {
	*ledgerrpc.Member
	refusal error
}

func (r refusesVotes) Propose(context.Context, ident.CID, ident.Signed, ident.Signed, []byte) (ident.Signed, error) {
	return ident.Signed{}, r.refusal
}

// spoilDraft has members refuse the draft for good unless they have voted for it, as they do
// when its receipts have run out.
func spoilDraft(t *testing.T, s *vault.Session, signed ident.Signed) {
	t.Helper()
	must(t, s.Replica.KeepDraft(replica.Draft{V: 1, Entry: signed, Body: []byte("another body")}))
	s.Close()
}

// backupWith makes a backup in a new session, in which one member may be another.
func (m interrupted) backupWith(t *testing.T, member ledger.Member, other func(*ledgerrpc.Member, ident.PrivateKey) everythingOf) {
	t.Helper()
	s, err := vault.Open(t.Context(), m.home, "shop", m.opts)
	must(t, err)
	defer s.Close()
	m.meets(t, s, member, other)
	_, err = s.Begin(t.Context())
	must(t, err)
	_, err = Run(t.Context(), s, Backup{Name: "g", Stream: strings.NewReader("more"), Program: "test"})
	must(t, err)
}

func TestLiarKeepsNoRefusedDraftAlive(t *testing.T) {
	effort.Slow(t)
	for name, refusal := range map[string]func(now int64) error{
		"locked":    func(int64) error { return ledgerrpc.ErrLocked },
		"undecided": func(int64) error { return ledger.ErrUndecided },
		"floor": func(now int64) error {
			return &ledgerrpc.HeadError{Err: ledger.ErrAttempt, Floor: now + ledger.ClockSkew.Milliseconds()/2}
		},
	} {
		t.Run(name, func(t *testing.T) { dropDraftBesideLiar(t, refusal) })
	}
}

// refusesFirst is a liar whose refusal lets the others answer.
type refusesFirst struct {
	refusesVotes
	answered func()
}

func (r refusesFirst) Propose(context.Context, ident.CID, ident.Signed, ident.Signed, []byte) (ident.Signed, error) {
	defer r.answered()
	return ident.Signed{}, r.refusal
}

// votesLate is an honest member that judges no proposal before its turn has come.
type votesLate struct {
	*ledgerrpc.Member
	turn context.Context
}

func (v votesLate) Propose(ctx context.Context, vault ident.CID, proposal, entry ident.Signed, body []byte) (ident.Signed, error) {
	select {
	case <-v.turn.Done():
		return v.Member.Propose(ctx, vault, proposal, entry, body)
	case <-ctx.Done():
		return ident.Signed{}, ctx.Err()
	}
}

// dropDraftBesideLiar makes a backup after a spoilt draft, with a liar who answers before the others. Their refusals can
// still overtake his inside the writer, so TestHopelessEntryIsGivenUpWhateverALiarSays in p2p/driver fixes that order.
func dropDraftBesideLiar(t *testing.T, refusal func(now int64) error) {
	t.Helper()
	m := newInterrupted(t)
	s := m.begin(t)
	signed, _ := m.prepareEntry(t, s, "one")
	spoilDraft(t, s, signed)
	members := s.Replica.Charter().Members
	var isGivenUp atomic.Bool
	m.opts.Warn = func(text string) {
		t.Log("warning:", text)
		if strings.Contains(text, replica.ErrGivenUp.Error()) {
			isGivenUp.Store(true)
		}
	}
	s, err := vault.Open(t.Context(), m.home, "shop", m.opts)
	must(t, err)
	defer s.Close()
	turn, answered := context.WithCancel(t.Context())
	defer answered()
	m.meetsWith(t, s, members, func(i int, truth *ledgerrpc.Member) everythingOf {
		if i == 0 {
			return refusesFirst{refusesVotes{truth, refusal(ledger.Millis(s.Replica.Options.Now()))}, answered}
		}
		return votesLate{truth, turn}
	})
	_, err = s.Begin(t.Context())
	must(t, err)
	_, err = Run(t.Context(), s, Backup{Name: "g", Stream: strings.NewReader("more"), Program: "test"})
	must(t, err)
	if !isGivenUp.Load() {
		t.Error("no warning says that the draft is given up")
	}
}

// Two members repeat their votes, one refuses for good, and one is gone.
func TestOldVotesKeepNoRefusedDraftAlive(t *testing.T) {
	race.Skip(t, race.Sequential)
	m := newInterrupted(t)
	s := m.begin(t)
	signed, body := m.prepareEntry(t, s, "one")
	voteOfSome(t, s, 2, signed, body)
	spoilDraft(t, s, signed)
	m.backupWith(t, s.Replica.Charter().Members[3], func(truth *ledgerrpc.Member, _ ident.PrivateKey) everythingOf {
		return refusesVotes{truth, ledgerrpc.ErrPaused}
	})
}

// hidesEntry is a member that reports a certificate which it alone has, and hands out no entry.
type hidesEntry struct {
	*ledgerrpc.Member
	key      ident.PrivateKey
	operator ident.PublicKey
	cert     []byte
	asked    func() // for the entry
}

func (h hidesEntry) Report(_ context.Context, _ ident.CID, attempt ident.Signed) (ident.Signed, error) {
	a, err := ledger.VerifyAttempt(attempt)
	if err != nil {
		return ident.Signed{}, err
	}
	return ledger.SignReport(h.key, ledger.Report{Place: a.Place, Operator: h.operator, Highest: h.cert})
}

func (h hidesEntry) Entry(context.Context, ident.CID, ident.CID) ([]byte, error) {
	h.asked()
	return nil, ledgerrpc.ErrNotFound
}

// reportsLate is an honest member that is in no quorum of reports before its turn has come.
type reportsLate struct {
	*ledgerrpc.Member
	turn context.Context
}

func (r reportsLate) Report(ctx context.Context, vault ident.CID, attempt ident.Signed) (ident.Signed, error) {
	if r.turn.Err() == nil {
		return ident.Signed{}, ledgerrpc.ErrPaused
	}
	return r.Member.Report(ctx, vault, attempt)
}

func TestReportedEntryThatIsWithheldBlocksNoLane(t *testing.T) {
	race.Skip(t, race.Sequential)
	m := newInterrupted(t)
	s := m.begin(t)
	one, body := m.prepareEntry(t, s, "one")
	cert, err := ledger.NewCertificate(voteOfSome(t, s, 3, one, body), s.Replica.Charter())
	must(t, err)
	m.secondEntry(t, s, "two")
	s.Close()
	s, err = vault.Open(t.Context(), m.home, "shop", m.opts)
	must(t, err)
	defer s.Close()
	liar := s.Replica.Charter().Members[0]
	turn, asked := context.WithCancel(t.Context())
	defer asked()
	m.meetsAll(t, s, s.Replica.Charter().Members[:2], func(i int, truth *ledgerrpc.Member, key ident.PrivateKey) everythingOf {
		if i == 0 {
			return hidesEntry{truth, key, liar.Operator, cert, asked}
		}
		return reportsLate{truth, turn}
	})
	_, err = s.Begin(t.Context())
	must(t, err)
	_, err = Run(t.Context(), s, Backup{Name: "g", Stream: strings.NewReader("more"), Program: "test"})
	must(t, err)
	if turn.Err() == nil {
		t.Error("the liar was never asked for its entry")
	}
}

// namesLock is a member that says it has voted for an entry, and hands that out.
type namesLock struct {
	falseMember
	link ledger.Link
}

func (n namesLock) Entry(context.Context, ident.CID, ident.CID) ([]byte, error) {
	return ledger.Link{V: 1, Entry: n.link.Entry}.Encode()
}

func (n namesLock) Body(ctx context.Context, vault, body ident.CID) ([]byte, error) {
	if body == ident.SumDagCBOR(n.link.Body) {
		return n.link.Body, nil
	}
	return n.Member.Body(ctx, vault, body)
}

// A thief of the words signs an entry far above the head, and a liar names it. Honest members neither vote
// nor report there, so it could be neither finished nor given up.
func TestLockAboveAGapBlocksNoChange(t *testing.T) {
	t.Parallel()
	o := newOwnerMachine(t, 4)
	s, key := o.open(), o.kit.Entropy.OwnerKey()
	defer s.Close()
	body, err := ledger.RevokeBody{Device: s.Replica.Device()}.Encode()
	must(t, err)
	signed, err := ledger.SignEntry(key, ledger.Entry{
		Vault: s.Replica.Vault(), Charter: s.Replica.Charter().CID(), Kind: ledger.KindRevoke,
		Height: 1000, Prev: ident.SumDagCBOR(nil), Body: ident.SumDagCBOR(body), Clock: ledger.Millis(s.Replica.Options.Now()),
	})
	must(t, err)
	o.meets(t, s, s.Replica.Charter().Members[0], func(truth *ledgerrpc.Member, vote ident.PrivateKey) everythingOf {
		lie := func(h *ledger.Heads) {
			for i := range h.Lanes {
				if h.Lanes[i].Lane == key.Public() {
					h.Lanes[i].Lock = ledger.Lock{Height: h.Lanes[i].Height + 1, Entry: signed.CID()}
				}
			}
		}
		return namesLock{falseMember{Member: truth, key: vote, heads: lie}, ledger.Link{Entry: signed, Body: body}}
	})
	// The liar goes on signing with its old key, which is reported once the charter is in force.
	if out, err := s.Charters.Change(t.Context(), o.kit.Entropy, charters.Change{Renew: true}); !out.Done {
		t.Fatal(err)
	}
}
