package catchup

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"sync"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/book"
	"holdfast/node/members"
	"holdfast/node/volume"
)

// Revocations is how a holder of a vault learns which devices were
// revoked, and what the others may do: it reads the owner's lane, as its members have
// certified it. It believes nobody, and one honest member that
// answers is enough; until it has asked, it serves a device by the grant that it shows.
type Revocations struct {
	RevocationsConfig
	loop     *bg.Loop
	networks *members.Scheduler
	limit    time.Duration // pullLimit, but for tests
	keeping  fan.LongLock  // a check may run beside a visit

	mu sync.Mutex
	overdue
}

// RevocationsConfig holds the dependencies of a Revocations.
type RevocationsConfig struct {
	Volume   *volume.Volume
	Charters *members.Charters
	Node     ident.PublicKey // this one
	At       func(node ident.PublicKey) Peer
	Log      *slog.Logger

	Summaries *members.Summaries // nil to ask all members about every vault
}

const (
	revokedEvery   = 10 * time.Minute
	revokedEntries = 4096 // of one vault in one run
)

// NewRevocations returns a Revocations that is idle until Run is called.
func NewRevocations(config RevocationsConfig) *Revocations {
	r := &Revocations{RevocationsConfig: config}
	r.networks, r.limit = members.NewScheduler(r.Volume, r.Log), pullLimit
	r.loop = bg.NewLoop("learn of revocations", revokedEvery, r.runOnce, bg.AtOnce(), bg.Jitter(time.Minute), bg.Log(r.Log))
	return r
}

// Run reads the owners' lanes until ctx ends.
func (r *Revocations) Run(ctx context.Context) error { return r.networks.Within(r.loop.Run)(ctx) }

// Hurry begins the next run now.
func (r *Revocations) Hurry() { r.loop.Trigger() }

// runOnce reads on in every vault that has shards here. A ledger here is no substitute: any peer can
// plant an old one, and a member's may wait behind invented vaults for its turn to catch up.
func (r *Revocations) runOnce(ctx context.Context) error {
	var vaults []ident.CID
	err := r.Volume.Use(ctx, func(p *volume.Stores) error {
		for v := range p.Book.VaultUsage() {
			vaults = append(vaults, v)
		}
		return nil
	})
	if err != nil {
		return nil // a paused volume: it is read on when it is back
	}
	r.noteDue(vaults)
	round := r.Summaries.Begin()
	return volume.IgnorePaused(r.networks.Each(ctx, vaults, func(ctx context.Context, vault ident.CID) error { return r.visit(ctx, vault, round) }))
}

func (r *Revocations) visit(ctx context.Context, vault ident.CID, round *members.Round) error {
	r.logGap(vault, r.follow(ctx, vault, round))
	if ctx.Err() == nil {
		r.noteRead(vault)
	}
	return ctx.Err()
}

func (r *Revocations) logGap(vault ident.CID, err error) {
	if err != nil {
		r.Log.Debug("not all revocations are known", "vault", vault.String(), "reason", err)
	}
}

// follow reads on in one vault, from every member that answers and may have more.
func (r *Revocations) follow(ctx context.Context, vault ident.CID, round *members.Round) error {
	chain, err := r.Charters.NewestIn(ctx, vault, round)
	if err != nil && !errors.Is(err, members.ErrOldCharter) { // a withheld successor hides no earlier revocation
		return err
	}
	summaries := round.Of(ctx, chain.Current())
	ctx, cancel := limitOf(ctx, chain.Current(), r.limit)
	defer cancel()
	var failed error
	all := chain.Current().Members
	for _, i := range rand.Perm(len(all)) { // there may be time for one only, and a liar must not always get it
		if s, listed := summaries[all[i].Node]; all[i].Node == r.Node || listed && r.hasRead(ctx, vault, s) {
			continue
		}
		failed = errors.Join(failed, r.from(ctx, chain, all[i], r.limit))
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	return failed
}

// hasRead reports whether the owner's lane is saved here up to the head that a member's summary names.
func (r *Revocations) hasRead(ctx context.Context, vault ident.CID, s ledger.Summary) bool {
	known, err := r.known(ctx, vault)
	if err != nil || !known.Whole || ledger.FingerprintOf(known.Entry) != s.Owner {
		return false
	}
	return known.Height == 0 || known.Head != nil && known.Head.Attempt >= s.Attempt
}

// from reads on with one member, beginning with the known head: it may have been replaced.
// If that head was kept without its grants, it reads all over again. Only what is newer than
// what is known takes its place.
func (r *Revocations) from(ctx context.Context, chain ledger.Chain, m ledger.Member, limit time.Duration) error {
	known, err := r.known(ctx, chain.ID())
	if err != nil {
		return err
	}
	begin := known.WithoutRevoked().WithoutHead()
	if !known.Whole {
		begin = book.OwnerLane{Whole: true}
	}
	limited, cancel := context.WithTimeout(ctx, limit) // so that one that answers slowly leaves the others their time
	defer cancel()
	until := known.Height + revokedEntries
	next, err := r.readOn(limited, chain, m, begin, until)
	if errors.Is(err, ledger.ErrFork) {
		next, err = r.readOn(limited, chain, m, book.OwnerLane{Whole: true}, until)
	}
	if next.Replaces(known) {
		err = errors.Join(err, r.keep(context.WithoutCancel(ctx), chain.ID(), next))
	}
	return err
}

// readOn returns how far a member's entries lead, up to about a height, with the error that ended it.
func (r *Revocations) readOn(ctx context.Context, chain ledger.Chain, m ledger.Member, o book.OwnerLane, until int64) (book.OwnerLane, error) {
	owner := chain.Current().Owner
	for o.Height < until {
		// A page on a slow line needs more than members.AskLimit: it may take the member's whole time.
		links, err := r.At(m.Node).Links(ctx, chain.ID(), owner, o.Height+1, pullPage)
		if err != nil || len(links) == 0 {
			return o, orSilent(err)
		}
		for _, encoded := range links {
			next, err := r.read(ctx, chain, m, o, encoded)
			if err != nil {
				return o, err
			}
			o = next
		}
	}
	return o, nil
}

// read takes one certified entry in.
func (r *Revocations) read(ctx context.Context, chain ledger.Chain, m ledger.Member, o book.OwnerLane, encoded []byte) (book.OwnerLane, error) {
	l, err := ledger.ParseLink(encoded)
	if err != nil {
		return o, err
	}
	if l.Cert.IsZero() {
		return o, fmt.Errorf("entry of the owner's lane: %w", ledger.ErrNoQuorum)
	}
	e, cert, err := chain.Verify(l)
	switch {
	case err != nil:
		return o, err
	case e.Lane != chain.Current().Owner || e.Height != o.Height+1 || e.Prev != o.Entry:
		return o, fmt.Errorf("entry %s: %w", e.CID(), ledger.ErrFork)
	}
	if e.Kind != ledger.KindRevoke && e.Kind != ledger.KindEnrol {
		return o.Append(e, cert.Attempt, ledger.Effect{})
	}
	body, err := ask(ctx, func(ctx context.Context) ([]byte, error) { return r.At(m.Node).Body(ctx, chain.ID(), e.Body) })
	if err != nil {
		return o, err
	}
	ch, _ := chain.At(e.Charter)
	eff, err := ledger.ReadEffect(ch, e, body)
	if err != nil {
		return o, err
	}
	return o.Append(e, cert.Attempt, eff)
}

func (r *Revocations) known(ctx context.Context, vault ident.CID) (o book.OwnerLane, err error) {
	err = r.Volume.Use(ctx, func(p *volume.Stores) error {
		o, err = p.Book.OwnerLane(vault)
		return err
	})
	return o, err
}

// keep saves a lane, unless a newer one has been saved while it was read.
func (r *Revocations) keep(ctx context.Context, vault ident.CID, o book.OwnerLane) error {
	r.keeping.Lock()
	defer r.keeping.Unlock()
	if known, err := r.known(ctx, vault); err != nil || !o.Replaces(known) {
		return err
	}
	return r.Volume.Use(ctx, func(p *volume.Stores) error { return p.Book.KeepOwnerLane(vault, o) })
}
