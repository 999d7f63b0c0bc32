package replica

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/shardrpc"
	"holdfast/p2p/straggler"
	"holdfast/vault/local"
	"holdfast/vault/replica/history"
	"holdfast/vault/replica/releases"
)

// shardStreams is how many requests a holder is sent at once: a little below the 32 that it takes of one peer.
// A snapshot that has grown over many backups lies in as many small segments.
const shardStreams = 30

// spareStreams is how many idle streams are kept to a holder. Reads come in bursts, and a new stream costs the
// holder as much as a small read.
const spareStreams = 16

// Open opens the vault that this machine calls name. It speaks to nobody yet but the
// bootstrap addresses; Sync does.
func Open(ctx context.Context, h local.Home, name string, o local.Options) (*Replica, error) {
	return open(ctx, h, name, o, handover{})
}

func open(ctx context.Context, h local.Home, name string, o local.Options, last handover) (*Replica, error) {
	p, err := h.Reload(name, last.profile)
	if err != nil {
		return nil, err
	}
	var unlock func()
	if o.Adds {
		if unlock, err = h.Lock(ctx, name, o); err != nil {
			return nil, err
		}
	}
	rep, err := connect(ctx, h, p, o, last)
	if err != nil {
		if unlock != nil {
			unlock()
		}
		return nil, fmt.Errorf("open vault %s: %w", name, err)
	}
	rep.unlock = unlock
	return rep, nil
}

// New returns an empty replica of the vault that a chain of charters describes. It has no network
// and no index; Connect adds both.
func New(h local.Home, p local.Profile, chain ledger.Chain, o local.Options) *Replica {
	rep := &Replica{
		Home: h, Profile: p, Options: o.WithDefaults(), chain: chain, charter: chain.Current(), vault: chain.ID(),
		overdue: map[ident.PublicKey]time.Duration{},
	}
	rep.clock = newClock(rep.Options.Now)
	rep.Options.Now = rep.clock.now
	rep.History, rep.Releases = history.New(h.CacheDir(rep.vault)), releases.New(h.CacheDir(rep.vault))
	return rep
}

// Connect makes the host and the clients, and reads the cache.
func Connect(ctx context.Context, h local.Home, p local.Profile, o local.Options) (*Replica, error) {
	return connect(ctx, h, p, o, handover{})
}

func connect(ctx context.Context, h local.Home, p local.Profile, o local.Options, last handover) (*Replica, error) {
	first, err := p.FirstCharter()
	if err != nil {
		return nil, err
	}
	chain, err := readChain(h.CacheDir(first.ID()), p.Charter)
	if err != nil {
		return nil, err
	}
	rep := New(h, p, chain, o)
	h.SweepPending(rep.Options)
	rep.Contacts = local.ReadContacts(h.ContactsPath(rep.vault))
	nodes := rep.Contacts.Keys()
	for _, m := range rep.charter.Members {
		nodes = append(nodes, m.Node)
	}
	err = rep.openHost(ctx, p2p.Config{
		Book: h.WithBook(o).Book, Nodes: nodes,
		Key: p.Device, Network: rep.charter.Network, Bootstrap: append(o.Bootstrap, p.Bootstrap...), Reached: rep.Contacts.Reached(),
		Now: rep.clock.own, Log: rep.Options.Log, Rates: o.Rates, Expects: []string{ledgerrpc.Protocol, shardrpc.Protocol},
	})
	if err != nil {
		return nil, err
	}
	rep.Line = &Line{host: rep.Host, serves: o.Serves, before: rep.Host.Received()}
	rep.Stragglers = straggler.New(rep.Host, o.Grace)
	rep.takeClients(last)
	rep.Releases.Key = rep.CacheKey(releasesContext)
	rep.Releases.Load(rep.CharterNamed)
	rep.Index = rep.openIndex()
	local.TagCache(h.CacheDir(rep.vault))
	rep.takeHistory(last)
	rep.learnHolders()
	return rep, nil
}

func (rep *Replica) openHost(ctx context.Context, cfg p2p.Config) (err error) {
	if err := p2p.StartOnDemand(ctx, cfg.Network); err != nil {
		return err
	}
	if shared := rep.Options.Shared; shared != nil {
		rep.Host, rep.releaseHost, err = shared.Use(ctx, cfg)
		rep.joined = true
		return err
	}
	rep.Host, err = p2p.New(ctx, cfg)
	return err
}

// join starts the host, once. If all members can be dialled they are asked beside the hellos, and joined
// waits for the first of those.
func (rep *Replica) join(ctx context.Context) (joined func()) {
	if rep.joined {
		return func() {}
	}
	rep.joined = true
	var group sync.WaitGroup
	group.Go(func() {
		if err := rep.Host.Start(ctx); err != nil { // it keeps trying; the answers decide
			rep.Options.Log.Debug("no bootstrap node answers yet", "error", err)
		}
	})
	if slices.ContainsFunc(rep.charter.Members, func(m ledger.Member) bool { return !rep.Host.HasAddress(m.Node) }) {
		group.Wait()
	}
	return group.Wait
}

// AnsweringAddrs returns where this machine reaches the members that have answered, or their relays.
func (rep *Replica) AnsweringAddrs() (addrs []string) {
	for _, a := range rep.Heard() {
		if at := rep.Host.At(a.Member.Node); a.Err == nil && at != "" {
			addrs = append(addrs, at)
		}
	}
	return p2p.Portable(addrs)
}

// ClaimLane makes the session the only one on this machine that writes to the vault.
func (rep *Replica) ClaimLane(ctx context.Context) error {
	if rep.unlock != nil {
		return nil
	}
	unlock, err := rep.Home.Lock(ctx, rep.Profile.Name, rep.Options)
	rep.unlock = unlock
	return err
}

// Close writes the caches, gives back the writer's lock and leaves the network.
func (rep *Replica) Close() error {
	rep.Flush()
	if rep.History.Unwritten >= history.SummaryEvery {
		rep.History.Shed(rep.Releases.IsForgotten, rep.Releases.Segments)
		rep.writeSummary()
	}
	err := rep.giveBack()
	rep.handOn()
	if rep.Copy != nil {
		return err
	}
	if rep.releaseHost != nil {
		rep.releaseHost()
		return err
	}
	return errors.Join(err, rep.Host.Close())
}

// giveBack gives the local index back, which may take a while, and then the lane: a writer that
// waits for the lane needs both.
func (rep *Replica) giveBack() (err error) {
	if rep.Index != nil {
		if why := rep.Index.Spilled(); why != nil {
			rep.Warn("the local index could not be written, and will be read from the nodes again: %v", why)
		}
		err = rep.Index.Close()
	}
	if rep.unlock != nil {
		rep.unlock()
	}
	return err
}
