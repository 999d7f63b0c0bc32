//go:build slow

package succession

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
	"holdfast/p2p/rpc/pipenet"
)

var showLogs = flag.Bool("logs", false, "print what the nodes log")

const (
	absentAfter = 150 * time.Minute
	trashTime   = time.Hour
	turn        = 15 * time.Minute
	rotation    = 6 * turn
	day         = 24 * time.Hour
)

// street is a network of shops with vaults that follow them, in virtual time.
type street struct {
	t       *testing.T
	log     *slog.Logger
	net     *pipenet.Network
	ahead   atomic.Int64 // of the timers' clock
	traffic atomic.Int64 // bytes

	mu    sync.Mutex
	shops []*shop

	owner   ident.PrivateKey
	vault   ident.CID   // the one that stories are about
	written []ident.CID // its owner's entries that are final
	device  *ledgertest.Lane

	afterPass func() // may be nil
}

// onStreet runs a story with some founders, and a vault of theirs.
func onStreet(t *testing.T, founders int, story func(*street)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := newStreet(t, founders)
		defer s.close()
		s.vault = s.found("vault", absentAfter)
		s.write()
		story(s)
		s.checkChains()
	})
}

func newStreet(t *testing.T, founders int) *street {
	s := &street{t: t, log: slog.New(slog.DiscardHandler), net: pipenet.New(), owner: ledgertest.Key("owner")}
	if *showLogs {
		s.log = slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelDebug}))
	}
	s.ahead.Store(int64(time.Until(ledgertest.Start())))
	for range founders {
		s.join()
	}
	return s
}

func (s *street) close() {
	for _, shop := range s.running() {
		shop.stop()
	}
	for _, shop := range s.shops {
		shop.host.Close()
	}
}

func (s *street) now() time.Time { return time.Now().Add(time.Duration(s.ahead.Load())) }

// pass lets time go by, in which all loops run.
func (s *street) pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
	if s.afterPass != nil {
		s.afterPass()
	}
}

// jump sets all clocks on. No loop runs in between.
func (s *street) jump(d time.Duration) {
	s.ahead.Add(int64(d))
	for _, shop := range s.running() {
		shop.changes.Report()
	}
}

// await lets time pass until a condition holds, and fails the test if that takes longer than a limit.
func (s *street) await(what string, limit time.Duration, holds func() bool) {
	s.t.Helper()
	for left := limit; !holds(); left -= turn / 3 {
		if left < 0 {
			s.t.Fatalf("not after %v: %s; %s", limit, what, s.describe())
		}
		s.pass(turn / 3)
	}
}

// stays fails the test if the vault gets a charter within some time.
func (s *street) stays(why string, d time.Duration) {
	s.t.Helper()
	before := s.charter().Number
	s.pass(d)
	if s.charter().Number != before {
		s.t.Fatalf("a charter was made, although %s; %s", why, s.describe())
	}
}

func (s *street) describe() string {
	ch := s.charter()
	text := fmt.Sprintf("charter %d (%s) has the members", ch.Number, ch.Mandate.Step.Kind)
	for _, m := range ch.Members {
		text += " " + m.Name
	}
	text += ", and the candidates"
	for _, c := range ch.Candidates {
		text += " " + c.Name
	}
	return text
}

// join starts the node of a new operator.
func (s *street) join() *shop {
	n := &shop{Member: ledgertest.NewMember(fmt.Sprint("shop-", len(s.shops))), street: s}
	n.host = s.net.Host(n.Node.Public())
	n.install()
	s.mu.Lock()
	s.shops = append(s.shops, n)
	s.mu.Unlock()
	n.start()
	return n
}

// welcome starts a new operator's node, which all that run admit.
func (s *street) welcome() *shop {
	n := s.join()
	s.admit(n, s.running())
	return n
}

func (s *street) admit(n *shop, by []*shop) {
	for _, shop := range by {
		if shop != n {
			shop.admit(n.server())
		}
	}
}

// rebuild replaces a shop's server by one that is made from its saved keys.
func (s *street) rebuild(n *shop) {
	if n.isUp() {
		n.stop()
	}
	s.mu.Lock()
	n.Vote = ledgertest.Key("rebuilt in " + n.dir)
	s.mu.Unlock()
	n.install()
	n.start()
}

func (s *street) running() []*shop {
	return slices.DeleteFunc(slices.Clone(s.shops), func(n *shop) bool { return !n.isUp() })
}

// voters returns the shops that run and have a vote.
func (s *street) voters() []*shop {
	ch := s.charter()
	return slices.DeleteFunc(s.running(), func(n *shop) bool {
		return !slices.ContainsFunc(ch.Members, func(m ledger.Member) bool { return m.Server().Same(n.server()) })
	})
}

func (s *street) votes(n *shop) bool {
	m, _ := s.charter().Member(n.Operator.Public())
	return m.Server().Same(n.server())
}

func (s *street) isCandidate(n *shop) bool {
	c, _ := s.charter().Candidate(n.Operator.Public())
	return c.Same(n.server())
}

func (s *street) shopOf(node ident.PublicKey) *shop {
	s.mu.Lock()
	defer s.mu.Unlock()
	if i := slices.IndexFunc(s.shops, func(n *shop) bool { return n.Node.Public() == node }); i >= 0 {
		return s.shops[i]
	}
	return nil
}

func (s *street) operatorOf(_ context.Context, node ident.PublicKey) ident.PublicKey {
	return s.shopOf(node).Operator.Public()
}

// Certificate implements Directory.
func (s *street) Certificate(_ context.Context, server ledger.Server) (ident.Signed, error) {
	n := s.shopOf(server.Node)
	s.mu.Lock()
	defer s.mu.Unlock()
	if !n.server().Same(server) {
		return ident.Signed{}, errors.New("another server")
	}
	return n.certificate(), nil
}

// Spaces implements Directory. Later shops have more room.
func (s *street) Spaces() map[ident.PublicKey]int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	spaces := map[ident.PublicKey]int64{}
	for i, n := range s.shops {
		spaces[n.Node.Public()] = int64(i)
	}
	return spaces
}

// found creates a vault of all shops. With no time of absence it does not follow them.
func (s *street) found(name string, absent time.Duration) ident.CID {
	v := &ledgertest.Vault{Owner: s.owner}
	for _, n := range s.shops {
		v.Members = append(v.Members, n.Member)
	}
	slices.SortFunc(v.Members, func(a, b ledgertest.Member) int { return a.Operator.Public().Compare(b.Operator.Public()) })
	first := v.Draft(name)
	first.V = ledger.CharterV3
	first.Follow.AbsentAfter = int64(absent / time.Second)
	first.Retention = 0
	first.Cooling = 0
	first.Trash = int64(trashTime / time.Second)
	nonce := ledger.KeyNonce(ident.SumRaw([]byte(name)))
	for i, m := range first.Members {
		n := s.shopOf(m.Node)
		word := must(read(n, func(store *member.Store) (ident.Signed, error) { return store.Key(ident.CID{}, nonce, "") }))
		first.Members[i].Vote = must(ledger.VerifyMemberKey(word, n.Describe(), ident.CID{}, nonce)).Vote
		first.Members[i].Certified = n.Vote.Public()
	}
	signed := must(ledger.SignCharter(s.owner, first))
	for _, n := range s.shops {
		must(n.manager.At(n.Node.Public()).Accept(s.t.Context(), signed))
	}
	return signed.CID()
}

// chainOf returns the longest chain of a vault that a running shop has.
func (s *street) chainOf(vault ident.CID) (longest ledger.Chain) {
	for _, n := range s.running() {
		if chain, err := n.manager.chain(s.t.Context(), vault); err == nil && chain.Len() > longest.Len() {
			longest = chain
		}
	}
	return longest
}

func (s *street) charter() ledger.Charter { return s.chainOf(s.vault).Current() }

// driveOf returns a drive of a shop that has called the roll.
func (s *street) driveOf(n *shop) (*drive, error) {
	chain := must(n.manager.chain(s.t.Context(), s.vault))
	d := &drive{Manager: n.manager, chain: chain, charter: chain.Current(), turn: chain.Current().Turn(n.now())}
	return d, d.callRoll(s.t.Context())
}

// ownersDrive lends the owner a member's ledger and connections.
func (s *street) ownersDrive() (*drive, error) {
	voters := s.voters()
	return s.driveOf(voters[slices.IndexFunc(voters, func(n *shop) bool { return n.side.Load() == 0 })])
}

func deviceKey(i int) ident.PrivateKey { return ledgertest.Key(fmt.Sprint("device ", i)) }

// tryWrite has the owner enrol a device.
func (s *street) tryWrite() error {
	d, err := s.ownersDrive()
	if err != nil {
		return err
	}
	v := &ledgertest.Vault{Owner: s.owner, Charter: d.charter}
	lane := v.OwnerLane()
	lane.Height = d.heads[d.charter.Owner].Height
	lane.Head = d.heads[d.charter.Owner].Entry
	step := lane.Enrol(v.Grant(deviceKey(len(s.written)), ledger.Full))
	link := ledger.Link{V: 1, Entry: step.Signed, Body: step.Body}
	decision, err := d.driver().Offer(ledger.LaneWriter(s.owner), step.Entry, link).Run(s.t.Context())
	if err == nil {
		s.written = append(s.written, decision.Entry().CID())
	}
	return err
}

func (s *street) write() {
	s.t.Helper()
	if err := s.tryWrite(); err != nil {
		s.t.Fatalf("the owner cannot write: %v; %s", err, s.describe())
	}
}

// checkChains checks that all shops have one chain, and that a quorum has every entry that was final.
func (s *street) checkChains() {
	s.t.Helper()
	longest := s.chainOf(s.vault)
	for _, n := range s.running() {
		chain, err := n.manager.chain(s.t.Context(), s.vault)
		if err != nil {
			continue
		}
		if _, ok := longest.At(chain.Current().CID()); !ok {
			s.t.Fatalf("%s has another charter %d", n.Name, chain.Len())
		}
	}
	for i, entry := range s.written {
		holders := slices.DeleteFunc(s.voters(), func(n *shop) bool {
			link, err := read(n, func(store *member.Store) (ledger.Link, error) { return store.Link(s.vault, entry) })
			return err != nil || link.Cert.IsZero()
		})
		if len(holders) < longest.Current().Quorum() {
			s.t.Fatalf("only %d members have entry %d; %s", len(holders), i, s.describe())
		}
	}
}

// mayDrive reports whether the driver of a turn runs, and no member has barred it.
func (s *street) mayDrive(t ledger.Turn) bool {
	bars := func(n *shop) bool {
		return n.do(func(store *member.Store) error {
			return store.CheckDriver(s.vault, t.Driver.Node, ledger.Draft{Created: ledger.Millis(t.Start)})
		}) != nil
	}
	return slices.Contains(s.voters(), s.shopOf(t.Driver.Node)) && !slices.ContainsFunc(s.voters(), bars)
}

// mandateFor has the next driver get a mandate for a newcomer's admission, before its own loop does anything.
func (s *street) mandateFor(newcomer *shop) (*drive, ident.Signed) {
	s.t.Helper()
	next := s.charter().Turn(s.now().Add(turn))
	for !s.mayDrive(next) {
		next = s.charter().Turn(next.End)
	}
	s.pass(next.Start.Sub(s.now()))
	n := s.shopOf(next.Driver.Node)
	d := must(s.driveOf(n))
	d.key = must(read(n, func(store *member.Store) (member.Driving, error) { return store.TakeTurn(s.vault) })).Key
	s.admit(newcomer, s.running())
	step := ledger.Step{Kind: ledger.StepAdmit, Servers: []ledger.Server{newcomer.server()}}
	return d, must(d.mandate(s.t.Context(), planned{Wanted: member.Wanted{Step: step}}, nil))
}

// freeze shows a mandate to some shops.
func (s *street) freeze(shops []*shop, successor ident.Signed) {
	for _, n := range shops {
		must(read(n, func(store *member.Store) (ident.Signed, error) { return store.FreezeFor(s.vault, successor) }))
	}
}
