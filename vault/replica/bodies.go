package replica

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/denial"
	"holdfast/p2p/poll"
	"holdfast/vault/replica/history"
)

// bodiesAtOnce is how many bodies are on their way from the members.
const bodiesAtOnce = 16

// FetchBodies brings the bodies of snapshots into the cache that are not there, many at
// once and from all members that answer: a machine that sees a vault for the first time
// needs many. What does not come is left to Body, which says why.
func (rep *Replica) FetchBodies(ctx context.Context, links []history.Link) {
	missing := rep.uncached(links)
	if len(missing) < 2 {
		return
	}
	// The first shows whether bodies can be had and kept.
	if _, err := rep.Body(ctx, missing[0]); err != nil {
		return
	}
	if _, kept := rep.History.CachedBody(missing[0]); !kept {
		return
	}
	rep.fetchBatches(ctx, missing[1:])
	var g errgroup.Group
	g.SetLimit(bodiesAtOnce)
	for i, l := range rep.uncached(missing) {
		if ctx.Err() != nil {
			break
		}
		g.Go(func() error {
			members := rep.readiest()
			first := i % max(1, len(members)/2)
			members[0], members[first] = members[first], members[0]
			rep.fetchBody(ctx, l, members)
			return nil
		})
	}
	_ = g.Wait() // none of them fails
}

// uncached returns the snapshots whose bodies are not in the cache.
func (rep *Replica) uncached(links []history.Link) (missing []history.Link) {
	for _, l := range links {
		if l.Entry.Kind != ledger.KindSnapshot {
			continue
		}
		if _, err := os.Stat(rep.History.BodyPath(l)); err != nil {
			missing = append(missing, l)
		}
	}
	return missing
}

// Body returns an entry's body, from the cache or from a member, checked by its CID.
func (rep *Replica) Body(ctx context.Context, l history.Link) ([]byte, error) {
	if p, ok := rep.History.CachedBody(l); ok {
		return p, nil
	}
	p, errs := rep.fetchBody(ctx, l, rep.readiest())
	if errs == nil {
		return p, nil
	}
	return nil, rep.noBody(ctx, l, errs)
}

// ConfirmBodies makes sure that some member still serves each snapshot's body that is in the cache.
// A new member needs them all. Those that are not cached are left to Body.
func (rep *Replica) ConfirmBodies(ctx context.Context, links []history.Link) error {
	var failed history.Link
	var why []error
	var once sync.Once
	g, asking := errgroup.WithContext(ctx)
	g.SetLimit(bodiesAtOnce)
	for _, l := range links {
		if _, err := os.Stat(rep.History.BodyPath(l)); err != nil || l.Entry.Kind != ledger.KindSnapshot {
			continue
		}
		g.Go(func() error {
			_, errs := rep.firstBody(asking, l.Entry.Body, rep.readiest())
			if errs != nil {
				once.Do(func() { failed, why = l, errs })
			}
			return errors.Join(errs...)
		})
	}
	if g.Wait() == nil {
		return nil
	}
	return rep.noBody(ctx, failed, why)
}

// noBody explains the members' errors for a body that none has served.
func (rep *Replica) noBody(ctx context.Context, l history.Link, errs []error) error {
	failed, revoked := errors.Join(errs...), 0
	if ctx.Err() != nil {
		return failed
	}
	for _, err := range errs {
		if errors.Is(err, ledger.ErrRevoked) {
			revoked++
		}
	}
	if err := rep.revokedBy(revoked); err != nil {
		return err
	}
	return fmt.Errorf("fetch body of entry %.8s: %w", l.CID.Hex(), denial.Wrap(poll.ErrNetwork, failed))
}

// fetchBody caches and returns a body, or else each member's error.
func (rep *Replica) fetchBody(ctx context.Context, l history.Link, members []ledger.Member) ([]byte, []error) {
	body, errs := rep.firstBody(ctx, l.Entry.Body, members)
	if errs == nil {
		rep.History.CacheBody(l, body)
	}
	return body, errs
}

// firstBody returns a body, or else each member's error. It asks one after another. Nobody knows a body's
// size beforehand, so a liar could drip for hours: after poll.WriteLimit the next member is asked beside
// it, until an honest one must be among them. None is cut off, since the line may be what is slow.
func (rep *Replica) firstBody(ctx context.Context, id ident.CID, members []ledger.Member) ([]byte, []error) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	type answer struct {
		i    int
		body []byte
		err  error
	}
	var first *answer
	errs, answers := make([]error, len(members)), make(chan answer)
	for next, running := 0, 0; ; {
		var late <-chan time.Time
		if next < len(members) && ctx.Err() == nil && running <= rep.chain.Liars() {
			go func(i int) {
				p, err := rep.bodyFrom(ctx, id, members[i])
				answers <- answer{i, p, err}
			}(next)
			next, running, late = next+1, running+1, time.After(poll.WriteLimit)
		}
		if running == 0 {
			break
		}
		select {
		case <-late:
		case a := <-answers:
			running--
			if errs[a.i] = a.err; a.err == nil {
				first = &a
				stop()
			}
		}
	}
	if first != nil {
		return first.body, nil
	}
	for i := range errs {
		errs[i] = cmp.Or(errs[i], ctx.Err()) // it was not asked
	}
	return nil, errs
}

// bodyFirstOf is firstBody that prefers one member, and returns that one's error.
func (rep *Replica) bodyFirstOf(ctx context.Context, id ident.CID, m ledger.Member) ([]byte, error) {
	members := rep.startingWith(m)
	body, errs := rep.firstBody(ctx, id, members)
	if errs != nil {
		return nil, errs[slices.IndexFunc(members, func(o ledger.Member) bool { return o.Node == m.Node })]
	}
	return body, nil
}

// bodyFrom asks one member for a body, and notes how long that took.
func (rep *Replica) bodyFrom(ctx context.Context, id ident.CID, m ledger.Member) ([]byte, error) {
	begun := time.Now()
	p, err := rep.Member(m).Body(ctx, rep.vault, id)
	if err == nil && ident.SumDagCBOR(p) != id {
		err = fmt.Errorf("%s: %w", m.Name, poll.ErrFork)
	}
	if ctx.Err() != nil { // it was only slower than another
		rep.paces.note(m.Node, time.Since(begun), nil)
	} else {
		rep.paces.note(m.Node, time.Since(begun), err)
	}
	return p, err
}
