//go:build slow

package succession

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"holdfast/internal/bg"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
	"holdfast/node/admission"
	"holdfast/node/audit"
	"holdfast/node/catchup"
	"holdfast/node/findings"
	"holdfast/node/identity"
	"holdfast/node/ledgerserver"
	"holdfast/node/members"
	"holdfast/node/metrics"
	"holdfast/node/nodeconfig"
	"holdfast/node/volume"
	"holdfast/p2p/followrpc"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/rpc"
	"holdfast/p2p/rpc/pipenet"
	"holdfast/store/disk"
)

// shop is one operator's node: a real volume, ledger server, puller and manager, without shards.
type shop struct {
	ledgertest.Member
	street *street
	dir    string
	host   *pipenet.Host

	book           atomic.Pointer[admission.Book]
	skew, side     atomic.Int64 // of its clock; of a split
	full, draining atomic.Bool

	changes bg.Changes
	manager *Manager // nil while it is down
	stop    func()
}

func (s *shop) now() time.Time { return s.street.now().Add(time.Duration(s.skew.Load())) }

// install gives the shop an empty folder.
func (s *shop) install() {
	s.dir = s.street.t.TempDir()
	s.book.Store(&admission.Book{})
	check(os.Mkdir(filepath.Join(s.dir, "run"), 0o700))
	marker := disk.Marker{Volume: disk.VolumeID{1}, Node: s.Node.Public(), Vote: s.Vote.Public(), Created: 1}
	check(disk.Create(filepath.Join(s.dir, nodeconfig.VolumeName), marker))
}

func (s *shop) server() ledger.Server { return s.Describe().Server() }

// certificate returns one that is valid now, as after each yearly renewal.
func (s *shop) certificate() ident.Signed {
	c := s.Describe()
	c.Issued = ledger.Millis(s.street.now().AddDate(0, -1, 0))
	c.Expires = ledger.Millis(s.street.now().AddDate(0, 6, 0))
	return must(ledger.SignNodeCertificate(s.Operator, c))
}

func (s *shop) openVolume(meters *metrics.Meters, log *slog.Logger) *volume.Volume {
	return must(volume.Open(s.street.t.Context(), volume.Config{
		Dir: s.dir, Keys: identity.Keyring{Node: s.Node, Vote: s.Vote, Cert: s.Describe(), Signed: s.certificate()},
		Volumes: nodeconfig.NewVolumeList(s.dir, nodeconfig.Config{Capacity: 4 << 30}),
		Audits:  audit.Rules{Every: audit.DefaultEvery, RepairAfter: audit.DefaultRepair, Vetting: audit.RealVetting, Now: s.now},
		Allowed: func(ident.CID) (int64, bool) { return 0, true },
		Doubt:   func() error { return nil }, Meters: meters, Now: s.now, Log: log,
	}))
}

// start wires the parts as package node does, and runs their loops.
func (s *shop) start() {
	log, meters := s.street.log.With("shop", s.Name), metrics.New(prometheus.NewRegistry(), "test")
	self, client := s.Node.Public(), ledgerrpc.NewClient(s, ledgerrpc.Limits{})
	other := func(node ident.PublicKey) *ledgerrpc.Member { return client.Member(node, ident.Signed{}) }
	l := &ledgerserver.Server{
		Volume: s.openVolume(meters, log), Now: s.now, Meters: meters, Log: log, OnRelease: func(ident.CID) {},
		Operator: s.street.operatorOf, Source: func(ident.PublicKey) string { return "" },
		Takeover: findings.NewTakeover(audit.DefaultRepair, s.now, func(*volume.Stores, ident.CID) (findings.Contact, bool) { return findings.Contact{}, true }),
	}
	summaries, lost := &members.Summaries{Now: s.now}, &members.LostVotes{}
	summaries.At = func(node ident.PublicKey) members.Summarizer {
		if node == self {
			return ownSummaries{l, self}
		}
		return other(node)
	}
	puller := catchup.NewPuller(catchup.PullerConfig{
		Volume: l.Volume, Own: l, Takeover: l.Takeover, Lost: lost, Node: self, Now: s.now, Log: log, Summaries: summaries, Changes: &s.changes,
		At: func(node ident.PublicKey) catchup.Peer { return other(node) },
	})
	m := New(Config{
		Dir: s.dir, Self: s.server(), Volume: l.Volume, Nodes: followrpc.Client{Opener: s}, Directory: s.street, Puller: puller,
		Summaries: summaries, Lost: lost, Leaving: s.draining.Load, Willing: s.willing, Changes: &s.changes, Now: s.now, Log: log,
		Book: func() admission.Book { return *s.book.Load() },
		At: func(node ident.PublicKey) Peer {
			if node == self {
				return l
			}
			return other(node)
		},
	})
	l.Steps, l.OnCharter, l.OnBehindIn = m, m.Hurry, puller.HurryVault
	l.OnAccept = func() { m.Hurry(ident.CID{}) }
	ledgerrpc.Serve(s.host, ledgerrpc.Config{
		Reader: l, Voter: l, Witness: l, Placer: l, Successor: l, Endorser: l, Docket: l, Releaser: l, Undoer: l, DrillBook: l, Changes: l, Admit: l.Admit,
	})
	followrpc.Serve(s.host, teller{m})
	s.host.Plug()
	ctx, cancel := context.WithCancel(context.Background())
	var loops sync.WaitGroup
	for _, run := range []func(context.Context) error{puller.Run, m.RunObserver, m.RunDriver} {
		loops.Go(func() { _ = run(ctx) }) // it returns the context's error
	}
	s.manager = m
	s.stop = func() {
		cancel()
		s.host.Unplug()
		loops.Wait()
		client.Close()
		check(l.Volume.Close())
		s.manager = nil
	}
}

func (s *shop) isUp() bool { return s.manager != nil }

func (s *shop) willing(ident.CID) error {
	if s.full.Load() || s.draining.Load() {
		return errors.New("it takes nothing new")
	}
	return nil
}

func (s *shop) admit(server ledger.Server) {
	s.book.Store(new(s.book.Load().With(server, s.now())))
	s.manager.NoteSettings()
}

func (s *shop) drain() {
	s.draining.Store(true)
	s.manager.NoteSettings()
}

func (s *shop) expel(o *shop) {
	s.book.Store(new(s.book.Load().Expelling(o.Operator.Public(), s.now())))
	s.manager.NoteSettings()
}

// read returns what a function reads from the shop's store.
func read[T any](s *shop, f func(*member.Store) (T, error)) (T, error) {
	return fromStore(s.street.t.Context(), s.manager.Volume, f)
}

// Open implements rpc.Opener.
func (s *shop) Open(ctx context.Context, node ident.PublicKey, protocol string) (rpc.Stream, error) {
	to := s.street.shopOf(node)
	if to == nil || to.side.Load() != s.side.Load() {
		return nil, pipenet.ErrUnreachable
	}
	stream, err := s.host.Open(ctx, node, protocol)
	if err != nil {
		return nil, err
	}
	return line{stream, s, to}, nil
}

// line is a stream that a split breaks, and whose bytes are counted.
type line struct {
	rpc.Stream
	from, to *shop
}

func (l line) Write(p []byte) (int, error) {
	if l.from.side.Load() != l.to.side.Load() {
		return 0, pipenet.ErrReset
	}
	l.from.street.traffic.Add(int64(len(p)))
	return l.Stream.Write(p)
}

func (l line) Read(p []byte) (int, error) {
	n, err := l.Stream.Read(p)
	l.from.street.traffic.Add(int64(n))
	return n, err
}

type teller struct{ *Manager }

func (t teller) Admissions(context.Context, bool) followrpc.Admissions {
	return t.Book().Told()
}

type ownSummaries struct {
	ledgers *ledgerserver.Server
	node    ident.PublicKey
}

func (o ownSummaries) Summaries(ctx context.Context, _ ledger.Summaries) (ledger.Summaries, error) {
	return o.ledgers.SharedWith(ctx, o.node)
}
