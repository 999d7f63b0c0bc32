//go:build slow

package replica

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
	"holdfast/p2p"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/rpc/pipenet"
	"holdfast/p2p/shardrpc"
	"holdfast/vault/index"
	"holdfast/vault/local"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// stage is the real writer and four real member stores, on a network and a clock inside the process.
type stage struct {
	t      *testing.T
	vault  *ledgertest.Vault
	device ident.PrivateKey
	lane   ident.PrivateKey // the device's or the owner's
	home   local.Home
	host   *p2p.Host // knows nobody, and listens nowhere
	wire   *pipenet.Host
	seats  []*seat
	runs   int

	mu     sync.Mutex
	story  []string
	unheld bool // holders deny all shards
	listed int  // requests for moves
}

// seat serves a member's store. What meddles stands between the two.
type seat struct {
	ledgerrpc.Reader
	ledgerrpc.Voter
	ledgerrpc.Witness
	ledgerrpc.Placer
	ledgerrpc.Releaser
	ledgerrpc.Successor
	stage *stage
	i     int
	store *member.Store

	// Guarded by the stage.
	skew, delay time.Duration
	meddle      func(ctx context.Context, q question) (any, error) // nil for none
	successor   []byte                                             // the link that it shows for the second charter
}

// question is what a member is asked.
type question struct {
	verb   ledgerrpc.Verb
	place  ledger.Place // of a proposal, an attempt or a certificate
	entry  ident.CID
	nonce  [16]byte
	link   ledger.Link // as far as the question holds it
	answer func(*member.Store) (any, error)
}

// onStage plays f in a vault with one device. The writer adds to the owner's lane or to the device's.
func onStage(t *testing.T, owners bool, f func(*stage)) {
	s := &stage{vault: ledgertest.NewVault("stage", 4), device: ledgertest.Key("device")}
	if s.lane = s.device; owners {
		s.lane = s.vault.Owner
	}
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(ledgertest.Start()))
		s.host = must(p2p.New(t.Context(), p2p.Config{Key: s.device}))
		t.Cleanup(func() { s.host.Close() })
		s.t, s.home = t, local.Home{Dir: t.TempDir(), Cache: t.TempDir()}
		if err := os.MkdirAll(s.home.VaultDir("shop"), 0o700); err != nil {
			t.Fatal(err)
		}
		inside := pipenet.New()
		s.wire = inside.Host(s.device.Public())
		for i := range s.vault.Members {
			defer s.addSeat(inside, i).Close() // before any store: a liar looks into all
		}
		s.enrol()
		f(s)
		if t.Failed() {
			t.Log(strings.Join(s.story, "\n"))
		}
	})
}

func (s *stage) addSeat(inside *pipenet.Network, i int) *pipenet.Host {
	v, m, c := s.vault, s.vault.Members[i], &seat{stage: s, i: i, delay: time.Duration(1+i) * time.Millisecond}
	c.store = must(member.Open(member.Config{Dir: s.t.TempDir(), Operator: m.Operator.Public(), Node: m.Node.Public(), Vote: m.Vote, Now: c.now}))
	must(c.store.Accept(v.Signed))
	at := inside.Host(m.Node.Public())
	s.t.Cleanup(func() { c.store.Close() })
	ledgerrpc.Serve(at, ledgerrpc.Config{Reader: c, Voter: c, Witness: c, Placer: c, Releaser: c, Successor: c, Admit: func(context.Context, ledgerrpc.Request) error { return nil }})
	shardrpc.Serve(at, shelf{stage: s}, shardrpc.Limits{})
	s.seats = append(s.seats, c)
	return at
}

func (s *stage) enrol() {
	v := s.vault
	step := v.OwnerLane().Enrol(v.Grant(s.device, ledger.Append))
	var votes []ident.Signed
	for _, c := range s.seats {
		votes = append(votes, must(c.store.Propose(v.ID(), step.Proposal, step.Signed, step.Body)))
	}
	cert := must(ledger.NewCertificate(votes, v.Charter))
	for _, c := range s.seats {
		must(c.store.Certify(v.ID(), cert))
	}
}

// locked changes the stage while members may still be answering.
func (s *stage) locked(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
}

func (s *stage) tell(format string, args ...any) {
	s.locked(func() {
		s.story = append(s.story, time.Now().UTC().Format("15:04:05.000 ")+fmt.Sprintf(format, args...))
	})
}

// replica begins a command.
func (s *stage) replica() *Replica {
	v := s.vault
	p := local.Profile{Name: "shop", Vault: v.ID(), Charter: v.Signed, Grant: v.Grant(s.device, ledger.Append), Device: s.device}
	rep := New(s.home, p, must(ledger.NewChain(v.Signed)), local.Options{})
	rep.Host, rep.joined, rep.Index = s.host, true, index.Mem(s.device.Public())
	rep.LedgerClient, rep.ShardClient = ledgerrpc.NewClient(s.wire, ledgerrpc.Limits{}), shardrpc.NewClient(s.wire, shardrpc.Limits{})
	rep.readHistory()
	return rep
}

func (*stage) close(rep *Replica) {
	rep.Flush()
	rep.LedgerClient.Close()
	rep.ShardClient.Close()
	rep.Index.Close()
}

// run is one command that appends: a backup, or an enrolment.
func (s *stage) run(ctx context.Context) (err error) {
	s.runs++
	defer func() { s.tell("== run %d: %v", s.runs, err) }()
	v := s.vault
	rep := s.replica()
	defer s.close(rep)
	if _, err := rep.Sync(ctx); err != nil {
		return err
	}
	if err := errors.Join(rep.CheckGrant(), rep.WarnLost(ctx)); err != nil {
		return err
	}
	if err := rep.ResumeLane(ctx, s.lane); err != nil {
		return err
	}
	head, _ := rep.History.Head(s.lane.Public())
	lane, tag := v.Lane(s.lane), fmt.Sprint("run ", s.runs)
	lane.Height, lane.Head, lane.Count = head.Entry.Height, head.CID, head.Entry.Height
	step := lane.Enrol(v.Grant(ledgertest.Key(tag), ledger.Append))
	if s.lane.Public() != v.Charter.Owner {
		step = lane.Snapshot(tag, 1)
	}
	final, err := rep.Append(ctx, s.lane, ledger.Entry{Kind: step.Entry.Kind, Source: step.Entry.Source}, step.Body)
	if err == nil {
		s.checkFinal(final.Link.CID)
	}
	return err
}

// checkFinal fails unless enough members have what was acknowledged, whichever of them lies.
func (s *stage) checkFinal(entry ident.CID) {
	have := 0
	for _, c := range s.seats {
		if _, err := c.store.Link(s.vault.ID(), entry); err == nil {
			have++
		}
	}
	if have < 2 {
		s.t.Errorf("%d members have the acknowledged entry", have)
	}
}

func (c *seat) now() (now time.Time) {
	c.stage.locked(func() { now = time.Now().Add(c.skew) })
	return now
}

// refusal says what a store refuses as a node does.
func refusal(err error) error {
	var at *member.StateError
	switch {
	case errors.As(err, &at):
		return &ledgerrpc.HeadError{Err: refusal(at.Err), Height: at.Head.Height, Entry: at.Head.Entry, Lock: at.Head.Lock, Floor: at.Head.Floor}
	case errors.Is(err, member.ErrLocked):
		return ledgerrpc.ErrLocked
	case errors.Is(err, member.ErrUnknownEntry):
		return ledgerrpc.ErrUnknownEntry
	}
	return err
}

func ask[T any](ctx context.Context, c *seat, q question, answer func(*member.Store) (T, error)) (T, error) {
	q.answer = func(s *member.Store) (any, error) {
		v, err := answer(s)
		return v, refusal(err)
	}
	var now seat
	c.stage.locked(func() { now = *c })
	if now.meddle == nil {
		now.meddle = func(_ context.Context, q question) (any, error) { return q.answer(c.store) }
	}
	var v any
	err := ledgerrpc.ErrPaused
	if bg.Sleep(ctx, now.delay) {
		v, err = now.meddle(ctx, q)
	}
	var at *ledgerrpc.HeadError
	if errors.As(err, &at) {
		c.stage.tell("%d: %s %d/%d %.6s: %v, floor %d", c.i, q.verb, q.place.Height, q.place.Attempt, q.entry.Hex(), at.Err, at.Floor)
	} else {
		c.stage.tell("%d: %s %d/%d %.6s: %v", c.i, q.verb, q.place.Height, q.place.Attempt, q.entry.Hex(), err)
	}
	out, _ := v.(T)
	return out, err
}

func (c *seat) Heads(ctx context.Context, vault ident.CID, nonce [16]byte) (ident.Signed, error) {
	return ask(ctx, c, question{verb: ledgerrpc.Heads, nonce: nonce}, func(s *member.Store) (ident.Signed, error) { return s.Heads(vault, nonce) })
}

func (c *seat) Links(ctx context.Context, vault ident.CID, lane ident.PublicKey, from int64, limit int) ([][]byte, error) {
	return ask(ctx, c, question{verb: ledgerrpc.Links, place: ledger.Place{Lane: lane, Height: from}}, func(s *member.Store) ([][]byte, error) {
		return s.Links(vault, lane, from, limit)
	})
}

func (c *seat) Entry(ctx context.Context, vault, entry ident.CID) ([]byte, error) {
	return ask(ctx, c, question{verb: ledgerrpc.Entry, entry: entry}, func(s *member.Store) ([]byte, error) {
		link, err := s.Entry(vault, entry)
		if err != nil {
			return nil, err
		}
		return link.Encode()
	})
}

func (c *seat) Body(ctx context.Context, vault, body ident.CID) ([]byte, error) {
	return ask(ctx, c, question{verb: ledgerrpc.Body, entry: body}, func(s *member.Store) ([]byte, error) { return s.Body(vault, body) })
}

func (c *seat) Propose(ctx context.Context, vault ident.CID, proposal, entry ident.Signed, body []byte) (ident.Signed, error) {
	q := question{verb: ledgerrpc.Propose, place: must(ledger.VerifyProposal(proposal)).Place, entry: entry.CID(), link: ledger.Link{V: 1, Entry: entry, Body: body}}
	return ask(ctx, c, q, func(s *member.Store) (ident.Signed, error) { return s.Propose(vault, proposal, entry, body) })
}

func (c *seat) Report(ctx context.Context, vault ident.CID, attempt ident.Signed) (ident.Signed, error) {
	q := question{verb: ledgerrpc.Report, place: must(ledger.VerifyAttempt(attempt)).Place}
	return ask(ctx, c, q, func(s *member.Store) (ident.Signed, error) { return s.Report(vault, attempt) })
}

func (c *seat) Certify(ctx context.Context, vault ident.CID, cert []byte) (ident.Signed, error) {
	parsed := must(ledger.VerifyCertificate(cert, c.stage.vault.Charter))
	q := question{verb: ledgerrpc.Certify, place: parsed.Place(), entry: parsed.Entry, link: ledger.Link{Cert: cert}}
	return ask(ctx, c, q, func(s *member.Store) (ident.Signed, error) { return s.Certify(vault, cert) })
}

func (c *seat) Adopt(ctx context.Context, vault ident.CID, short, body []byte) error {
	link := must(ledger.ParseLink(short))
	link.Body = body
	_, err := ask(ctx, c, question{verb: ledgerrpc.Adopt, entry: link.Entry.CID()}, func(s *member.Store) (any, error) {
		return nil, s.Adopt(vault, c.stage.device.Public(), link)
	})
	return err
}

func (*seat) Released(context.Context, ident.CID, int64, int) ([][]byte, error) { return nil, nil }

func (c *seat) Successions(_ context.Context, _ ident.CID, from int64) (links [][]byte, _ error) {
	c.stage.locked(func() {
		if from == 2 && c.successor != nil {
			links = [][]byte{c.successor}
		}
	})
	return links, nil
}

func (c *seat) Moves(_ context.Context, vault ident.CID, from ledger.MovesCursor) ([]ledgerrpc.Placement, ledger.MovesCursor, error) {
	c.stage.locked(func() { c.stage.listed++ })
	_, next, err := c.store.Moves(vault, from)
	return nil, next, err
}

// shelf is a holder that has all shards, or none.
type shelf struct {
	shardrpc.Session
	stage *stage
}

func (s shelf) Open(context.Context, ident.PublicKey, ident.CID, shardrpc.Credential) (shardrpc.Session, error) {
	return s, nil
}

func (s shelf) Has(_ context.Context, refs []shardrpc.Ref) (has []bool, _ error) {
	s.stage.locked(func() { has = slices.Repeat([]bool{!s.stage.unheld}, len(refs)) })
	return has, nil
}

func pick[T any](r *rand.Rand, of ...T) T { return of[r.IntN(len(of))] }
