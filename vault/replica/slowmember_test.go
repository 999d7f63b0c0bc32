//go:build slow

package replica

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/poll"
	"holdfast/p2p/rpc/pipenet"
	"holdfast/vault/local"
)

// drip is how long the wire lets the largest answer take.
const drip = 4 * time.Hour

// slowVault is four members with an owner's lane and some lanes of one entry. The second is slow.
type slowVault struct {
	*Replica
	links  map[ident.PublicKey][][]byte
	bodies map[ident.CID][]byte
	heads  ledger.Heads

	linksTake, restTakes time.Duration // at the slow member
	othersTake           time.Duration
	entries              map[ident.CID][]byte

	answered atomic.Int64 // requests, by all members
}

const slowLanes = 22

// slowSeat is one member of a slowVault.
type slowSeat struct {
	ledgerrpc.Reader
	ledgerrpc.Voter
	v    *slowVault
	slow bool
}

func (s slowSeat) tarry(ctx context.Context, d time.Duration) {
	if !s.slow {
		d = max(s.v.othersTake, time.Millisecond)
	}
	bg.Sleep(ctx, d)
}

func (s slowSeat) Links(ctx context.Context, _ ident.CID, lane ident.PublicKey, from int64, limit int) ([][]byte, error) {
	s.tarry(ctx, s.v.linksTake)
	links := s.v.links[lane][from-1:]
	return links[:min(limit, len(links))], nil
}

func (s slowSeat) Body(ctx context.Context, _, body ident.CID) ([]byte, error) {
	s.tarry(ctx, s.v.restTakes)
	return s.v.bodies[body], nil
}

func (s slowSeat) Entry(ctx context.Context, _, entry ident.CID) ([]byte, error) {
	s.tarry(ctx, s.v.linksTake)
	return s.v.entries[entry], nil
}

func (s slowSeat) Adopt(ctx context.Context, _ ident.CID, _, _ []byte) error {
	s.tarry(ctx, s.v.restTakes)
	return nil
}

func newSlowVault(t *testing.T) *slowVault {
	v, key := ledgertest.NewVault("slow", 4), ledgertest.Key("device")
	chain, err := ledger.NewChain(v.Signed)
	if err != nil {
		t.Fatal(err)
	}
	p := local.Profile{Name: "shop", Vault: v.ID(), Charter: v.Signed, Grant: v.Grant(key, ledger.Full), Device: key}
	s := &slowVault{links: map[ident.PublicKey][][]byte{}, bodies: map[ident.CID][]byte{}, entries: map[ident.CID][]byte{}}
	s.Replica = New(local.Home{Dir: t.TempDir(), Cache: t.TempDir()}, p, chain, local.Options{})
	add := func(lane ident.PublicKey, l ledger.Link) {
		s.bodies[ident.SumDagCBOR(l.Body)], l.Body = l.Body, nil
		p, err := l.Encode()
		if err != nil {
			t.Fatal(err)
		}
		s.links[lane], s.entries[l.Entry.CID()] = append(s.links[lane], p), p
		s.heads.Lanes = slices.DeleteFunc(s.heads.Lanes, func(h ledger.LaneHead) bool { return h.Lane == lane })
		s.heads.Lanes = append(s.heads.Lanes, ledger.LaneHead{Lane: lane, Height: int64(len(s.links[lane])), Entry: l.Entry.CID()})
	}
	owner := v.OwnerLane()
	for i := range slowLanes {
		key := ledgertest.Key(fmt.Sprint("device ", i))
		step := owner.Enrol(v.Grant(key, ledger.Full))
		add(v.Charter.Owner, v.Link(step))
		owner.Advance(step)
		add(key.Public(), v.Link(v.Lane(key).Snapshot(fmt.Sprint("first ", i), 1)))
	}
	slices.SortFunc(s.heads.Lanes, func(a, b ledger.LaneHead) int { return a.Lane.Compare(b.Lane) })
	inside := pipenet.New()
	for i, m := range v.Charter.Members {
		at, seat := inside.Host(m.Node), slowSeat{v: s, slow: i == 1}
		t.Cleanup(at.Close)
		count := ledgerrpc.Limits{Answered: func(string, uint64, time.Duration) { s.answered.Add(1) }}
		ledgerrpc.Serve(at, ledgerrpc.Config{Reader: seat, Voter: seat, Limits: count, Admit: func(context.Context, ledgerrpc.Request) error { return nil }})
	}
	s.LedgerClient = ledgerrpc.NewClient(inside.Host(key.Public()), ledgerrpc.Limits{Answer: 2 * drip})
	t.Cleanup(s.LedgerClient.Close)
	return s
}

// answers returns the true heads of all members, but the slow one's as lie changes them.
func (s *slowVault) answers(lie func(*ledger.LaneHead)) (out []poll.Answer[ledger.Heads]) {
	for _, m := range s.charter.Members {
		out = append(out, poll.Answer[ledger.Heads]{Member: m, Value: ledger.Heads{Lanes: slices.Clone(s.heads.Lanes)}})
	}
	for i := range out[1].Value.Lanes {
		lie(&out[1].Value.Lanes[i])
	}
	return out
}

// pull is what Sync does with the members' heads.
func (s *slowVault) pull(t *testing.T, answers []poll.Answer[ledger.Heads]) {
	t.Helper()
	if err := s.follow(t.Context(), answers); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Pull(t.Context(), answers); err != nil || len(s.History.Lanes) != slowLanes+1 {
		t.Fatalf("%d lanes, %v", len(s.History.Lanes), err)
	}
}

func truthful(*ledger.LaneHead) {}

// Every restore, revocation, veto and undo of a device begins with these steps. A liar must not
// cost a time-out for each lane or entry, nor as long as it can drip.
func TestSlowMemberHoldsNoCommandUp(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	const late = 58 * time.Second
	for name, steps := range map[string]func(*testing.T, *slowVault){
		"it names other heads": func(t *testing.T, s *slowVault) {
			s.pull(t, s.answers(truthful))
			s.linksTake = late
			s.pull(t, s.answers(func(l *ledger.LaneHead) { l.Entry = ident.SumDagCBOR(nil) }))
		},
		"it alone shows the heads": func(t *testing.T, s *slowVault) {
			s.linksTake = late
			if _, err := s.Pull(t.Context(), s.answers(truthful)[1:2]); err != nil {
				t.Fatal(err)
			}
		},
		"it drips a page": func(t *testing.T, s *slowVault) {
			s.linksTake = drip
			s.pull(t, s.answers(func(l *ledger.LaneHead) { l.Height++ }))
		},
		"it drips the owner's bodies": func(t *testing.T, s *slowVault) {
			s.restTakes = drip
			s.pull(t, s.answers(func(l *ledger.LaneHead) { l.Height++ }))
		},
		"it has nothing, and another is away": func(t *testing.T, s *slowVault) {
			s.pull(t, s.answers(truthful))
			s.restTakes = late
			s.Spread(t.Context(), s.answers(func(l *ledger.LaneHead) { l.Height, l.Entry = 0, ident.CID{} })[:3])
		},
		"it drips the body of an entry that it reports": func(t *testing.T, s *slowVault) {
			s.restTakes = drip
			l, err := ledger.ParseLink(s.links[s.charter.Owner][0])
			if err != nil {
				t.Fatal(err)
			}
			e, err := ledger.VerifyEntry(l.Entry)
			if err != nil {
				t.Fatal(err)
			}
			liar := ledgertest.NewVault("slow", 4).Members[1]
			at := ledger.Place{Vault: e.Vault, Charter: e.Charter, Lane: e.Lane, Height: e.Height, Attempt: 1}
			signed, err := ledger.SignReport(liar.Vote, ledger.Report{Place: at, Operator: s.charter.Members[1].Operator, Highest: l.Cert})
			if err != nil {
				t.Fatal(err)
			}
			report, err := ledger.VerifyReport(signed, s.charter)
			if err != nil {
				t.Fatal(err)
			}
			reported, _ := report.Certificate()
			link, _, err := s.Driver().FetchReported(t.Context(), s.charter.Members[1], reported)
			if err != nil || ident.SumDagCBOR(link.Body) != e.Body {
				t.Fatalf("no body: %v", err)
			}
		},
		"it drips the body of an entry that it alone has locked": func(t *testing.T, s *slowVault) {
			s.pull(t, s.answers(truthful))
			s.restTakes = drip
			key := ledgertest.Key("device 0")
			signed, err := s.Sign(key, ledger.Entry{Kind: ledger.KindSnapshot}, []byte("lost"))
			if err != nil {
				t.Fatal(err)
			}
			if s.entries[signed.CID()], err = (ledger.Link{V: 1, Entry: signed}).Encode(); err != nil {
				t.Fatal(err)
			}
			s.heard = s.answers(func(l *ledger.LaneHead) { l.Lock = ledger.Lock{Height: l.Height + 1, Entry: signed.CID()} })
			if err := s.ResumeLocked(t.Context(), key); err != nil {
				t.Fatal(err)
			}
		},
		"it drips the snapshots' bodies": func(t *testing.T, s *slowVault) {
			s.pull(t, s.answers(truthful))
			s.restTakes = drip
			links := s.History.Lanes[s.charter.Owner][:0:0]
			for _, lane := range s.DeviceLanes() {
				links = append(links, s.History.Lanes[lane]...)
			}
			s.FetchBodies(t.Context(), links)
			for _, l := range links {
				if _, ok := s.History.CachedBody(l); !ok {
					t.Fatal("a body is missing")
				}
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s, begun := newSlowVault(t), time.Now()
				steps(t, s)
				if took := time.Since(begun); took > 20*time.Minute {
					t.Errorf("it took %v", took)
				}
				time.Sleep(2 * drip) // the members end what they were asked
			})
		})
	}
}

// Where the line is slow, all members are: none of them is given up, and a large body still arrives.
func TestSlowLineLosesNoMember(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSlowVault(t)
		s.linksTake, s.restTakes, s.othersTake = 3*time.Second, 3*time.Second, 3*time.Second
		answers := s.answers(truthful)
		s.pull(t, answers)
		if counted := poll.Succeeded(answers); counted != len(answers) {
			t.Errorf("%d members are counted", counted)
		}
		s.restTakes, s.othersTake = time.Hour, time.Hour
		if _, err := s.Body(t.Context(), s.History.Lanes[s.DeviceLanes()[0]][0]); err != nil {
			t.Error(err)
		}
		time.Sleep(2 * drip) // the members end what they were asked
	})
}
