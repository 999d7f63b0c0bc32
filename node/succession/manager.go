package succession

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/member"
	"holdfast/node/admission"
	"holdfast/node/findings"
	"holdfast/node/members"
	"holdfast/node/volume"
	"holdfast/p2p/driver"
	"holdfast/p2p/followrpc"
	"holdfast/p2p/ledgerrpc"
)

// Manager does this node's part in the successions of all its vaults. It is safe for concurrent use.
type Manager struct {
	Config

	presences *presences
	support   supportCache
	due       dueBook
	untold    atomic.Bool // the settings have changed, and the drivers do not know yet

	samples, turns *agenda
}

// Config holds the dependencies of a Manager.
type Config struct {
	Dir       string        // the node's folder
	Self      ledger.Server // this node
	Volume    *volume.Volume
	At        func(node ident.PublicKey) Peer // this node too
	Nodes     Nodes
	Directory Directory
	Puller    Puller
	Summaries *members.Summaries
	Lost      *members.LostVotes

	Book    func() admission.Book       // as it is now
	Leaving func() bool                 // the node drains
	Willing func(vault ident.CID) error // why the node takes no vote in a vault; nil if it does

	Changes *bg.Changes // wakes the loops; with nil they never rest
	Now     func() time.Time
	Log     *slog.Logger
}

// Peer is a node's ledgers.
type Peer interface {
	driver.Peer
	ledgerrpc.Successor
	ledgerrpc.Endorser
}

// Nodes is the other nodes, as package followrpc asks them.
type Nodes interface {
	Admissions(ctx context.Context, node ident.PublicKey, circles bool) (followrpc.Admissions, error)
	Prepare(ctx context.Context, node ident.PublicKey, p followrpc.Progress) error
	Changed(ctx context.Context, node ident.PublicKey) error
	Leave(ctx context.Context, node ident.PublicKey, vault ident.CID, request ident.Signed) error
}

// Directory is what nodes, this one too, say of themselves.
type Directory interface {
	// Certificate returns a certificate of exactly that server.
	Certificate(ctx context.Context, s ledger.Server) (ident.Signed, error)
	// Spaces returns the free bytes that nodes have last announced.
	Spaces() map[ident.PublicKey]int64
}

// Puller catches up with other members: see catchup.Puller.
type Puller interface {
	HurryVault(vault ident.CID)
	Rush(vault ident.CID)
	PullLanes(ctx context.Context, vault ident.CID, from []ledger.Member) error
	Informed(p *volume.Stores, vault ident.CID) (findings.Contact, bool)
}

// New returns a Manager that only answers until its loops run.
func New(config Config) *Manager {
	m := &Manager{Config: config, presences: loadPresences(config.Dir, config.Log)}
	m.due.vaults = map[ident.CID]dueInVault{}
	m.samples = m.newAgenda("observe absences", m.observeAll)
	m.turns = m.newAgenda("drive successions", m.driveAll)
	return m
}

// RunObserver counts absences until ctx ends.
func (m *Manager) RunObserver(ctx context.Context) error { return m.samples.run(ctx) }

// RunDriver takes this node's turns until ctx ends.
func (m *Manager) RunDriver(ctx context.Context) error { return m.turns.run(ctx) }

// Hurry says that a vault has another charter. With the zero value it says that there is another vault.
func (m *Manager) Hurry(vault ident.CID) {
	m.samples.hurry(vault)
	m.turns.hurry(vault)
}

// fromStore returns what a function reads from the member's store.
func fromStore[T any](ctx context.Context, v *volume.Volume, read func(*member.Store) (T, error)) (value T, err error) {
	err = v.Use(ctx, func(p *volume.Stores) error {
		value, err = read(p.Member)
		return err
	})
	return value, err
}

func (m *Manager) chain(ctx context.Context, vault ident.CID) (ledger.Chain, error) {
	return fromStore(ctx, m.Volume, func(s *member.Store) (ledger.Chain, error) { return s.Chain(vault) })
}

// votesIn reports whether a charter follows its operators, and gives this server a vote.
func (m *Manager) votesIn(ch ledger.Charter) bool {
	own, _ := ch.Member(m.Self.Operator)
	return ch.Follows() && own.Server().Same(m.Self)
}
