package catchup

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/member"
	"holdfast/node/findings"
	"holdfast/node/members"
	"holdfast/node/volume"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/rpc"
)

// Peer is another member of a vault, from whom one that was away catches up.
type Peer interface {
	Heads(ctx context.Context, vault ident.CID, nonce [16]byte) (ident.Signed, error)
	Links(ctx context.Context, vault ident.CID, lane ident.PublicKey, from int64, limit int) ([][]byte, error)
	Body(ctx context.Context, vault, body ident.CID) ([]byte, error)
	Released(ctx context.Context, vault ident.CID, from int64, limit int) ([][]byte, error)
	Cases(ctx context.Context, vault, after ident.CID) ([][]byte, error)
	Moves(ctx context.Context, vault ident.CID, from ledger.MovesCursor) ([]ledgerrpc.Placement, ledger.MovesCursor, error)
	Placements(ctx context.Context, vault ident.CID, segments []ident.CID) ([]ledgerrpc.Placement, error)
	Drills(ctx context.Context, vault ident.CID) ([]ident.Signed, error)
	confirmer
	undoer
}

// keeper is this node's own ledgers, which verify whatever they are given.
type keeper interface {
	Adopt(ctx context.Context, vault ident.CID, link, body []byte) error
	Release(ctx context.Context, vault ident.CID, certificate []byte) error
	Undone(ctx context.Context, vault ident.CID, certificate []byte) error
}

var _ Peer = (*ledgerrpc.Member)(nil)

// Puller catches up with the other members of this node's vaults: lanes with their
// bodies, the owner's first because charters and devices are in it, then releases,
// then cases, then what guardians confirm, then where shards have moved. It is how a member that was away, a new one, and one that misses a
// message come to the same state as the others. It needs no vote and gives none; it
// believes nobody, because everything that it takes proves itself.
type Puller struct {
	PullerConfig
	loop *bg.Loop

	networks *members.Scheduler
	limit    time.Duration // pullLimit, but for tests

	mu      sync.Mutex
	hurried bool                     // something is missing here
	ended   time.Time                // the last run
	due     time.Time                // when the next one begins without hurry
	cursors map[pullCursor]pullPlace // in members' releases
	ledgers *member.Store            // that the cursors are of: another one, after a change of disks, may know less
	waits   map[pullCursor]int       // runs in which a member's moves could not be taken in yet
	reviews map[pullCursor]review    // of members' moves that do not count
	late    retryQueue               // undos
	refused retryQueue               // releases

	contacts map[ident.CID]contact // by vault
}

// PullerConfig holds the dependencies of a Puller.
type PullerConfig struct {
	Volume   *volume.Volume
	Own      keeper
	Takeover *findings.Takeover
	Unread   ledgerrpc.Unread                // this node's own
	Node     ident.PublicKey                 // this one
	At       func(node ident.PublicKey) Peer // over the network
	Now      func() time.Time
	Log      *slog.Logger
	Lost     *members.LostVotes // told how members answer
}

type pullCursor struct {
	vault    ident.CID
	operator ident.PublicKey
}

// When it is done, and the bounds of one run. What is left comes with the next, which
// then begins soon.
const (
	pullLook    = time.Second // how often the loop asks whether it is time
	pullEvery   = 10 * time.Minute
	pullJitter  = 2 * time.Minute
	pullSoonest = 5 * time.Second // between two runs, whoever is in a hurry
	pullEntries = 8192            // of one vault
	pullPage    = 256
	pullCases   = 4               // pages of one member
	pullLimit   = 5 * time.Minute // for one member of a vault: what has come by then stays
)

// NewPuller returns a Puller that is idle until Run is called.
func NewPuller(config PullerConfig) *Puller {
	u := &Puller{PullerConfig: config, contacts: map[ident.CID]contact{}, reviews: map[pullCursor]review{}}
	u.cursors, u.waits = map[pullCursor]pullPlace{}, map[pullCursor]int{}
	u.networks, u.limit = members.NewScheduler(u.Volume, u.Log), pullLimit
	u.loop = bg.NewLoop("catch up", pullLook, u.tick, bg.AtOnce(), bg.Log(u.Log))
	return u
}

// Run catches up with the other members until ctx ends.
func (u *Puller) Run(ctx context.Context) error { return u.networks.Within(u.loop.Run)(ctx) }

// Hurry has the next run begin soon: this node was shown something that it cannot
// follow without what it misses.
func (u *Puller) Hurry() {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.hurried = true
}

// tick runs if it is time.
func (u *Puller) tick(ctx context.Context) error {
	u.mu.Lock()
	now := u.Now()
	wait := u.due
	if u.hurried {
		wait = u.ended.Add(pullSoonest)
	}
	if now.Before(wait) {
		u.mu.Unlock()
		return nil
	}
	u.hurried = false
	u.mu.Unlock()
	err := u.runOnce(ctx)
	u.mu.Lock()
	defer u.mu.Unlock()
	u.ended = u.Now()
	u.due = u.ended.Add(pullEvery + rand.N(pullJitter))
	return err
}

// runOnce catches up in every vault, once.
func (u *Puller) runOnce(ctx context.Context) error {
	vaults, err := u.vaults(ctx)
	if err == nil {
		err = u.networks.Each(ctx, vaults, u.pull)
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err != nil {
		return nil // a paused volume: it is caught up with when it is back
	}
	u.forget(vaults)
	return nil
}

// pull catches up in one vault, and hurries the next run if something is left.
func (u *Puller) pull(ctx context.Context, vault ident.CID) error {
	more, err := u.pullVault(ctx, vault, map[ident.PublicKey]bool{})
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err != nil {
		u.Log.Debug("not caught up", "vault", vault.String(), "reason", err)
	}
	if more {
		u.Hurry()
	}
	return nil
}

func (u *Puller) vaults(ctx context.Context) (all []ident.CID, err error) {
	err = u.Volume.Use(ctx, func(p *volume.Stores) error {
		all = p.Member.All()
		u.mu.Lock()
		defer u.mu.Unlock()
		if u.ledgers != p.Member {
			u.ledgers = p.Member
			clear(u.cursors)
		}
		return nil
	})
	return all, err
}

// pullVault catches up in one vault. It reports whether there was more than fits into
// one run. Nodes that are silent are noted, and not asked again in this run.
func (u *Puller) pullVault(ctx context.Context, vault ident.CID, silent map[ident.PublicKey]bool) (more bool, err error) {
	charter, err := u.charter(ctx, vault)
	if err != nil {
		return false, err
	}
	nonce, err := members.NewNonce()
	if err != nil {
		return false, err
	}
	t := &vaultPull{Puller: u, vault: vault, nonce: nonce, left: pullEntries, silent: silent, took: map[ident.PublicKey]time.Duration{}}
	t.told = map[toldAt]toldPage{}
	whole := ctx
	ctx, cancel := limitOf(ctx, charter, u.limit)
	defer cancel()
	// The owner's lane first: charters come with it, and with them other members.
	for {
		t.fromAll(ctx, charter, func(ctx context.Context, m ledger.Member) error { return t.ownerLane(ctx, charter, m) })
		next, err := u.charter(ctx, vault)
		if err != nil || next.CID() == charter.CID() || t.left <= 0 {
			charter = next
			break
		}
		charter = next
	}
	for _, step := range []func(context.Context, ledger.Charter, ledger.Member) error{t.lanes, t.releases, t.cases, t.confirmations, t.drills} {
		t.fromAll(ctx, charter, func(ctx context.Context, m ledger.Member) error { return step(ctx, charter, m) })
	}
	t.allMoves(ctx, charter)
	t.former(whole) // each has a time of its own
	// Open undos may use up their time in every run, so each of these has its own.
	var late error
	for _, step := range []func(context.Context){
		func(ctx context.Context) { t.undos(ctx, charter) },
		t.retryReleases,
		func(ctx context.Context) { t.followUndos(ctx, charter) },
		func(ctx context.Context) { t.dropKeys(ctx, charter) },
		func(ctx context.Context) { t.leftovers(ctx, charter) },
	} {
		ctx, cancel := context.WithTimeout(whole, u.limit)
		step(ctx)
		late = cmp.Or(late, ctx.Err())
		cancel()
	}
	return t.left <= 0, late
}

func (u *Puller) charter(ctx context.Context, vault ident.CID) (c ledger.Charter, err error) {
	err = u.Volume.Use(ctx, func(p *volume.Stores) error {
		c, err = p.Member.Charter(vault)
		return err
	})
	return c, err
}

// limitOf bounds what is done with the members of a vault, one after another: those that may lie
// can use up their time, and leave another one's to the rest.
func limitOf(ctx context.Context, charter ledger.Charter, each time.Duration) (context.Context, context.CancelFunc) {
	return context.WithTimeout(ctx, each*time.Duration(charter.Faults()+1))
}

// vaultPull is one run through one vault.
type vaultPull struct {
	*Puller
	vault  ident.CID
	nonce  [16]byte                 // of the heads that are asked for
	heads  []ident.Signed           // what members answered
	spoke  []ident.PublicKey        // nodes that answered with heads
	left   int                      // entries that may still be taken
	silent map[ident.PublicKey]bool // nodes that did not answer in this run
	lags   bool                     // former members are asked, and entries of their time are missing here

	took map[ident.PublicKey]time.Duration // how long nodes have been listened to

	formers []ledger.Member // who are still asked
	told    map[toldAt]toldPage
}

// fromAll does a step with each other member that answers. Each has its own time, so that one
// that answers at the last moment, without end, takes none of the others'.
func (t *vaultPull) fromAll(ctx context.Context, charter ledger.Charter, step func(context.Context, ledger.Member) error) {
	for _, m := range charter.Members {
		left := t.limit - t.took[m.Node]
		if m.Node == t.Node || t.silent[m.Node] || left <= 0 || t.left <= 0 || ctx.Err() != nil {
			continue
		}
		began := time.Now()
		limited, cancel := context.WithTimeout(ctx, left)
		err := step(limited, m)
		late := limited.Err() != nil
		cancel()
		t.took[m.Node] += time.Since(began)
		if err != nil {
			// One page may be too large for the line. That must not hide the moves of a member that answers.
			t.silent[m.Node] = !late && errors.Is(err, members.ErrSilent) && !slices.Contains(t.spoke, m.Node)
			t.Log.Debug("not caught up with a member", "member", m.Name, "vault", t.vault.String(), "reason", err)
		}
	}
}

// ask asks a member, within the time that it has.
func ask[T any](ctx context.Context, f func(ctx context.Context) (T, error)) (T, error) {
	ctx, cancel := context.WithTimeout(ctx, members.AskLimit)
	defer cancel()
	a, err := f(ctx)
	return a, orSilent(err)
}

// orSilent marks a failure that is no refusal as members.ErrSilent.
func orSilent(err error) error {
	if err != nil && !refused(err) {
		return errors.Join(members.ErrSilent, err)
	}
	return err
}

// refused reports whether a member has answered, if only with a refusal.
func refused(err error) bool {
	var r *rpc.Refusal
	return errors.As(err, &r)
}

// cases takes the newest cases of a member, with what was said about them.
func (t *vaultPull) cases(ctx context.Context, _ ledger.Charter, m ledger.Member) error {
	var after ident.CID
	for range pullCases {
		page, err := ask(ctx, func(ctx context.Context) ([][]byte, error) { return t.At(m.Node).Cases(ctx, t.vault, after) })
		if err != nil || len(page) == 0 {
			return err
		}
		for _, encoded := range page {
			c, err := ledger.ParseCase(encoded)
			if err != nil {
				return err
			}
			after = c.Request.CID()
			if err := t.takeCase(ctx, c); err != nil {
				t.Log.Debug("request from another member rejected", "vault", t.vault.String(), "request", after.String(), "reason", err)
			}
		}
	}
	return nil
}

func (t *vaultPull) takeCase(ctx context.Context, c ledger.Case) error {
	return t.Volume.Use(ctx, func(p *volume.Stores) error { return p.Member.AdoptCase(t.vault, c) })
}

// dropKeys destroys this node's vote keys of earlier charters, once a quorum of the
// members has the charter in force in force.
func (t *vaultPull) dropKeys(ctx context.Context, charter ledger.Charter) {
	if charter.Number < 2 || len(t.heads) == 0 {
		return
	}
	err := t.Volume.Use(ctx, func(p *volume.Stores) error {
		answers := t.heads
		if own, err := p.Member.Heads(t.vault, t.nonce); err == nil {
			answers = append(slices.Clip(answers), own)
		}
		return p.Member.DropKeys(t.vault, t.nonce, answers)
	})
	if err != nil && !errors.Is(err, ledger.ErrNoQuorum) {
		t.Log.Warn("vote keys of earlier charters not destroyed", "vault", t.vault.String(), "error", err)
	}
}

// forget drops what is remembered of vaults that are not kept any more.
func (u *Puller) forget(vaults []ident.CID) {
	for _, l := range []*retryQueue{&u.late, &u.refused} {
		l.keep(vaults)
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	maps.DeleteFunc(u.cursors, func(c pullCursor, _ pullPlace) bool { return !slices.Contains(vaults, c.vault) })
	maps.DeleteFunc(u.contacts, func(v ident.CID, _ contact) bool { return !slices.Contains(vaults, v) })
	maps.DeleteFunc(u.reviews, func(c pullCursor, _ review) bool { return !slices.Contains(vaults, c.vault) })
	maps.DeleteFunc(u.waits, func(c pullCursor, _ int) bool { return !slices.Contains(vaults, c.vault) })
}
