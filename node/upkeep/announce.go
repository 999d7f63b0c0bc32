package upkeep

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/members"
	"holdfast/node/peers"
	"holdfast/node/volume"
	"holdfast/p2p"
)

// publisher is what an announcer needs of the network.
type publisher interface {
	ProvideVault(ctx context.Context, vault ident.CID) error
	ProvideOwner(ctx context.Context, owner [ident.HashSize]byte) error
	PutHint(ctx context.Context, hint ident.Signed) (held int, err error)
	Node(ctx context.Context, key ident.PublicKey) (p2p.Node, error)
	Addrs() []string
	Told(addrs []string) []string
}

// Announcer tells the DHT of which vaults this node is a member, so that they are
// found by their ID or by their owner. What was said once the network says again by
// itself; a hint is signed anew now and then, because addresses change.
type Announcer struct {
	volume  *volume.Volume
	network publisher
	key     ident.PrivateKey
	vaults  func(ctx context.Context) ([]ident.Signed, error) // first charters
	now     func() time.Time
	log     *slog.Logger
	loop    *bg.Loop

	networks *members.Scheduler

	mu    sync.Mutex
	said  map[ident.CID]time.Time // when it was last said, to somebody who heard it
	since map[ident.CID]time.Time // since when it is to be said, and nobody has heard it
}

const (
	announceEvery = 12 * time.Hour
	announceRetry = 30 * time.Second
	announceLimit = 30 * time.Second // for one vault
	announceLate  = 15 * time.Minute // after which it is overdue: the vault is hard to find
)

// NewAnnouncer returns an Announcer that is idle until Run is called.
func NewAnnouncer(network publisher, key ident.PrivateKey, v *volume.Volume, now func() time.Time, log *slog.Logger) *Announcer {
	a := &Announcer{network: network, key: key, volume: v, now: now, log: log, networks: members.NewScheduler(v, log), said: map[ident.CID]time.Time{}, since: map[ident.CID]time.Time{}}
	a.vaults = a.memberships
	a.loop = bg.NewLoop("announce vaults", announceRetry, a.runOnce, bg.AtOnce(), bg.Log(log))
	return a
}

// Run announces vaults until ctx ends.
func (a *Announcer) Run(ctx context.Context) error { return a.networks.Within(a.loop.Run)(ctx) }

// Hurry announces the vaults that are due without waiting for the next run.
func (a *Announcer) Hurry() { a.loop.Trigger() }

// runOnce announces the vaults whose turn it is, of several networks side by side: strangers may have
// brought thousands, and after a restart each is announced anew.
func (a *Announcer) runOnce(ctx context.Context) error {
	charters, err := a.vaults(ctx)
	if err != nil {
		return nil // a paused volume: its vaults are known when it is back
	}
	ids, byID := make([]ident.CID, len(charters)), map[ident.CID]ident.Signed{}
	for i, c := range charters {
		ids[i], byID[c.CID()] = c.CID(), c
	}
	a.forgetOthers(byID)
	ids = slices.DeleteFunc(ids, func(vault ident.CID) bool { return !a.due(vault) })
	return volume.IgnorePaused(a.networks.Each(ctx, ids, func(ctx context.Context, vault ident.CID) error {
		if !a.due(vault) {
			return nil
		}
		err := a.announce(ctx, byID[vault])
		if err == nil {
			a.done(vault)
		} else if errors.Is(err, p2p.ErrUnreachable) || errors.Is(err, context.DeadlineExceeded) {
			return nil // the next run tries again, and Waiting counts what is overdue
		}
		return err
	}))
}

func (a *Announcer) due(vault ident.CID) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	t, ok := a.said[vault]
	if ok && a.now().Sub(t) < announceEvery {
		return false
	}
	if a.since[vault].IsZero() {
		a.since[vault] = a.now()
	}
	return true
}

// forgetOthers drops the vaults of which this node is a member no more.
func (a *Announcer) forgetOthers(charters map[ident.CID]ident.Signed) {
	a.mu.Lock()
	defer a.mu.Unlock()
	maps.DeleteFunc(a.since, func(vault ident.CID, _ time.Time) bool {
		_, member := charters[vault]
		return !member
	})
}

// Waiting counts the vaults that are to be announced, and those that nobody has heard of
// for too long.
func (a *Announcer) Waiting() (due, overdue int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, since := range a.since {
		if a.now().Sub(since) >= announceLate {
			overdue++
		}
	}
	return len(a.since), overdue
}

func (a *Announcer) done(vault ident.CID) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.said[vault] = a.now()
	delete(a.since, vault)
}

// announce says that this node is a member of a vault, and where the others are.
func (a *Announcer) announce(ctx context.Context, signed ident.Signed) error {
	charter, err := ledger.VerifyFirstCharter(signed)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, announceLimit)
	defer cancel()
	vault := charter.ID()
	errs := []error{a.network.ProvideVault(ctx, vault), a.network.ProvideOwner(ctx, charter.Owner.ID())}
	if _, founder := charter.MemberByNode(a.key.Public()); !founder {
		return errors.Join(errs...) // nobody would take its hint: the first charter does not name it
	}
	hint, err := ledger.SignVaultHint(a.key, ledger.VaultHint{
		Charter: signed, Members: a.members(ctx, charter), Seq: ledger.Millis(a.now()),
	})
	if err != nil {
		return err
	}
	held, err := a.network.PutHint(ctx, hint)
	a.log.Debug("vault announced", "vault", vault.String(), "hint_held_by", held)
	return errors.Join(append(errs, err)...)
}

// members says where the members' nodes are, as far as that is known.
func (a *Announcer) members(ctx context.Context, charter ledger.Charter) []ledger.HintMember {
	found := map[ident.PublicKey][]string{a.key.Public(): peers.BareAddrs(a.network.Addrs())}
	for _, m := range charter.Members {
		if _, ok := found[m.Node]; ok {
			continue
		}
		if n, err := a.network.Node(ctx, m.Node); err == nil && len(n.Addrs) > 0 {
			found[m.Node] = a.network.Told(n.Addrs)
		}
	}
	var members []ledger.HintMember
	for _, node := range slices.SortedFunc(maps.Keys(found), ident.PublicKey.Compare) {
		addrs := found[node]
		members = append(members, ledger.HintMember{Node: node, Addrs: addrs[:min(len(addrs), ledger.MaxAddrs)]})
	}
	return members
}

// memberships returns the first charters of the vaults of which this node is a member.
func (a *Announcer) memberships(ctx context.Context) (out []ident.Signed, err error) {
	err = a.volume.Use(ctx, func(p *volume.Stores) error {
		for _, one := range p.Member.All() {
			chain, err := p.Member.Chain(one)
			if err != nil {
				return err
			}
			if _, member := chain.Current().MemberByNode(a.key.Public()); member {
				out = append(out, chain.Charters()[0])
			}
		}
		return nil
	})
	return out, err
}
