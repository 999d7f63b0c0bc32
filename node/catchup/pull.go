package catchup

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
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

	mu       sync.Mutex
	hurried  map[ident.CID]bool       // vaults in which something is missing here
	damaged  map[ident.CID]bool       // vaults with a damaged release: true until all are asked for again
	rushed   bool                     // the next run need not wait for the pause
	ended    time.Time                // the last run
	due      time.Time                // when the next one through all vaults begins
	retry    time.Duration            // see pause
	caughtUp map[ident.CID]caughtUp   // by vault
	cursors  map[pullCursor]pullPlace // in members' releases
	waits    map[pullCursor]int       // runs in which a member's moves could not be taken in yet
	reviews  map[pullCursor]review    // of members' moves that do not count
	late     retryQueue               // undos
	refused  retryQueue               // releases

	inherited map[ident.CID]inheritance // by vault

	contacts map[ident.CID]contact                       // by vault
	missed   map[ident.CID]map[ident.PublicKey]time.Time // by vault and node: when a silent member was asked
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

	Summaries *members.Summaries // nil to ask all members about every vault
	Changes   *bg.Changes        // of the clock; with nil the loop never rests
}

type pullCursor struct {
	vault    ident.CID
	operator ident.PublicKey
}

// The bounds of one run. What is left comes with the next.
const (
	pullEntries = 8192 // of one vault
	pullPage    = 256
	pullCases   = 4               // pages of one member
	pullLimit   = 5 * time.Minute // for one member of a vault: what has come by then stays
)

// NewPuller returns a Puller that is idle until Run is called.
func NewPuller(config PullerConfig) *Puller {
	u := &Puller{PullerConfig: config, contacts: map[ident.CID]contact{}, reviews: map[pullCursor]review{}}
	u.cursors, u.waits = map[pullCursor]pullPlace{}, map[pullCursor]int{}
	u.hurried, u.damaged, u.caughtUp = map[ident.CID]bool{}, map[ident.CID]bool{}, map[ident.CID]caughtUp{}
	u.retry, u.missed = pullRetry, map[ident.CID]map[ident.PublicKey]time.Time{}
	u.inherited = map[ident.CID]inheritance{}
	u.networks, u.limit = members.NewScheduler(u.Volume, u.Log), pullLimit
	u.loop = bg.NewLoop("catch up", pullLook, u.tick, bg.AtOnce(), bg.RestsFor(u.Changes, u.untilDue), bg.Log(u.Log))
	return u
}

// pullVault catches up in one vault. It reports whether there was more than fits into
// one run. Nodes that are silent are noted, and not asked again in this run.
func (u *Puller) pullVault(ctx context.Context, vault ident.CID, round *members.Round) (more bool, err error) {
	t, charter, err := u.begin(ctx, vault, round)
	if err != nil {
		return false, err
	}
	whole := ctx
	ctx, cancel := limitOf(ctx, charter, u.limit)
	defer cancel()
	// The owner's lane first: charters come with it, and with them other members.
	for {
		t.fromAll(ctx, charter, func(ctx context.Context, m ledger.Member) error { return t.ownerLane(ctx, charter, m) })
		next, err := u.charter(whole, vault)
		if err != nil {
			return false, err // nothing is remembered, so the next run asks every member
		}
		if next.CID() == charter.CID() || t.left <= 0 {
			charter = next
			break
		}
		charter, t.unchanged = next, nil
	}
	defer t.remember()
	for _, step := range []func(context.Context, ledger.Charter, ledger.Member) error{t.lanes, t.releases, t.cases, t.confirmations, t.drills} {
		t.fromAll(ctx, charter, func(ctx context.Context, m ledger.Member) error { return step(ctx, charter, m) })
	}
	t.allMoves(ctx, charter)
	t.repairEntries(ctx, charter)
	t.former(whole) // each has a time of its own
	// Open undos may use up their time in every run, so each of these has its own.
	var late error
	for _, step := range []func(context.Context){
		func(ctx context.Context) { t.inheritUndos(ctx, charter) },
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

// newPull returns a run through a vault that asks every member.
func (u *Puller) newPull(ctx context.Context, vault ident.CID) (t *vaultPull, charter ledger.Charter, err error) {
	t = &vaultPull{Puller: u, vault: vault, left: pullEntries, silent: map[ident.PublicKey]bool{}, took: map[ident.PublicKey]time.Duration{}}
	t.told = map[toldAt]toldPage{}
	err = u.Volume.Use(ctx, func(p *volume.Stores) (err error) {
		t.store = p.Member
		charter, err = p.Member.Charter(vault)
		return err
	})
	if err == nil {
		t.nonce, err = members.NewNonce()
	}
	return t, charter, err
}

// begin prepares a run through a vault.
func (u *Puller) begin(ctx context.Context, vault ident.CID, round *members.Round) (*vaultPull, ledger.Charter, error) {
	t, charter, err := u.newPull(ctx, vault)
	if err != nil {
		return nil, charter, err
	}
	t.rereadIfDamaged(ctx)
	if err := t.compare(ctx, charter, round); err != nil {
		t.Log.Debug("no summary of this node's ledger; all members are asked", "vault", vault.String(), "reason", err)
	}
	return t, charter, nil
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
	share  time.Duration            // for one member, in place of limit; 0 for none
	nonce  [16]byte                 // of the heads that are asked for
	heads  []ident.Signed           // what members answered
	spoke  []ident.PublicKey        // nodes that answered with heads
	left   int                      // entries that may still be taken
	silent map[ident.PublicKey]bool // nodes that did not answer in this run
	lags   bool                     // former members are asked, and entries of their time are missing here

	took map[ident.PublicKey]time.Duration // how long nodes have been listened to

	formers []ledger.Member // who are still asked
	told    map[toldAt]toldPage

	store     *member.Store            // this node's ledgers when the run began
	before    caughtUp                 // what the run achieves, unless a member has to be asked again
	unchanged map[ident.PublicKey]bool // nodes that are not asked for anything new
}

var errOtherStore = errors.New("the ledgers were opened anew during the run")

// use works on the ledgers with which the run began. Others may lack what it has taken in.
func (t *vaultPull) use(ctx context.Context, f func(*member.Store) error) error {
	return t.Volume.Use(ctx, func(p *volume.Stores) error {
		if p.Member != t.store {
			return errOtherStore
		}
		return f(p.Member)
	})
}

// fromAll does a step with each other member that answers. Each has its own time, so that one
// that answers at the last moment, without end, takes none of the others'.
func (t *vaultPull) fromAll(ctx context.Context, charter ledger.Charter, step func(context.Context, ledger.Member) error) {
	for _, m := range charter.Members {
		left := cmp.Or(t.share, t.limit) - t.took[m.Node]
		voter := members.Voter{Vault: t.vault, Vote: m.Vote}
		if m.Node == t.Node || t.unchanged[m.Node] {
			t.Lost.NoteSilence(voter, false)
			continue
		}
		if t.silent[m.Node] || left <= 0 || t.left <= 0 || ctx.Err() != nil {
			t.askAgain(m)
			continue
		}
		began, asked := time.Now(), t.Now()
		limited, cancel := context.WithTimeout(ctx, left)
		err := step(limited, m)
		late := limited.Err() != nil
		cancel()
		t.took[m.Node] += time.Since(began)
		if err != nil {
			t.askAgain(m)
			// One page may be too large for the line. That must not hide the moves of a member that answers.
			t.silent[m.Node] = !late && errors.Is(err, members.ErrSilent) && !slices.Contains(t.spoke, m.Node)
			t.Log.Debug("not caught up with a member", "member", m.Name, "vault", t.vault.String(), "reason", err)
		}
		if t.silent[m.Node] { // only the answer about its heads ends a silence
			t.Lost.NoteSilence(voter, true)
			t.noteMissed(t.vault, m.Node, asked)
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
	t.before.keysDropped = t.before.keysDropped || err == nil
	if err != nil && ctx.Err() == nil && !errors.Is(err, ledger.ErrNoQuorum) {
		t.Log.Warn("vote keys of earlier rule sets not destroyed", "vault", t.vault.String(), "error", err)
	}
}
