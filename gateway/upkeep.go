package gateway

import (
	"context"
	"errors"
	"fmt"
	"time"

	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/gateway/bucketpast"
	"holdfast/gateway/bucketvault"
	"holdfast/health/situation"
	"holdfast/internal/concern"
	"holdfast/internal/errkind"
	"holdfast/internal/notify"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/p2p/denial"
	"holdfast/vault/buckets/bucketview"
	"holdfast/vault/failure"
)

const (
	expireEvery = time.Hour
	mostCause   = 300 // bytes of an error in a concern
)

// chore is routine work that the gateway has promised. One goroutine uses it.
type chore struct {
	kind     concern.Kind
	severity concern.Severity
	undone   string          // what follows while it fails
	failed   bool            // the last attempt has
	store    situation.Store // as of the last failure
}

// judge returns the concerns after an attempt, if it decides anything. The network may fail one attempt, but not two in a row.
func (c *chore) judge(err error) (all []concern.Concern, decided bool) {
	again := c.failed
	if c.failed = err != nil; err == nil {
		return nil, true
	}
	if !again && mayPass(err) {
		return nil, false
	}
	cause := causeIn(c.store.Alone, err.Error(), err)
	return []concern.Concern{concern.Concern{Kind: c.kind, Severity: c.severity, Subject: c.undone + ": " + cause}.With(nextFor(c.store, err))}, true
}

// attempted reports how an attempt at a chore has ended.
func (g *Gateway) attempted(c *chore, err error) {
	if s := g.Store(); err != nil && s != nil {
		if lapse := s.Vault.Lapse(); lapse != nil {
			err = lapse
		}
	}
	// The alarm of a full gateway already says that space is short.
	holds := c.kind == bucketview.GatewayHolds || c.kind == bucketview.GatewayLongPast
	covered := !holds && errors.Is(err, table.ErrFull) && g.Status().Full
	if err != nil {
		c.store = g.situation()
	}
	if all, decided := c.judge(err); decided && !covered {
		g.report(c.kind, all...)
	} else {
		g.warn("%s, and the gateway tries again: %v", c.undone, err)
	}
}

// situation looks at the disks. The table knows better whether the owner is alone, but only while its journal is open.
func (g *Gateway) situation() situation.Store {
	store := situation.OfProfile(g.cfg.Home, g.cfg.Name)
	if s := g.Store(); s != nil && s.State().OwnStore {
		store.Alone = true
	}
	return store
}

const (
	retried = "; the gateway then tries again by itself"
)

func startNodes() remedy.Remedy {
	return remedy.Stepf("have the nodes started that %v names", remedy.Command{"status"})
}

func mendDisks() remedy.Remedy {
	return remedy.Stepf("follow what %v advises about the store's disks", remedy.Command{"status"})
}

func isFull(err error) bool {
	return errors.Is(err, table.ErrFull) || errkind.Of(err) == errkind.Full
}

// causeIn is brief, but spares the owner of a store the nodes that do not answer. Err may be nil.
func causeIn(ownStore bool, cause string, err error) string {
	isSilence := err == nil || mayPass(err) && !denial.In(err) && !errors.As(err, new(*tablestore.UnheardError))
	if ownStore && isSilence {
		return "the store does not answer, or lacks a disk"
	}
	return brief(cause)
}

// nextFor says what ends a failure of the gateway's own work. Err may be nil.
func nextFor(store situation.Store, err error) remedy.Remedy {
	var lapse *failure.LapseError
	switch kind := errkind.Of(err); {
	case errors.As(err, &lapse) && errors.Is(err, ledger.ErrRevoked):
		return remedy.Stepf("%v; after joining, start the gateway once with --take-over", lapse.Next)
	case lapse != nil:
		return remedy.Stepf("%v%s", lapse.Next, retried)
	case errors.Is(err, tablestore.ErrWaits):
		return remedy.Stepf("end the other holdfast command that writes to this vault, or let it finish")
	case isFull(err) && store.HasBrokenDisk():
		return remedy.Stepf("%v%s", mendDisks(), retried)
	case isFull(err) && store.Alone:
		return remedy.Stepf("%v%s", store.MakeRoom(), retried)
	case isFull(err):
		return remedy.Stepf("%v%s", situation.LargerOffer(askForSpace, askForMore), retried)
	case errors.Is(err, table.ErrLost), kind == errkind.Lost:
		return remedy.Stepf("%v%s", afterLoss(store, remedy.Stepf("run %v, and delete or upload again the objects that are lost", remedy.Command{"check"})), retried)
	case kind == errkind.NoRight:
		return remedy.Stepf("enrol the gateway anew with %v, and start it with --vault NEW --take-over",
			remedy.Command{"vault", "join", "--name", "NEW", "--rights", "gateway", "--phrase-file", "KIT"})
	case err != nil && mayPass(err) && store.Alone:
		return remedy.Stepf("%v%s", mendDisks(), retried)
	case denial.In(err) && mayPass(err):
		return remedy.Stepf("follow what %v advises about the nodes that refuse%s", remedy.Command{"status"}, retried)
	case err != nil && mayPass(err):
		return remedy.Stepf("%v%s", startNodes(), retried)
	}
	return remedy.Stepf("follow what %v and %v advise, and restart the gateway", remedy.Command{"doctor"}, remedy.Command{"status"})
}

// brief fits a cause into an alarm.
func brief(cause string) string {
	return failure.Shorten(prose.Gist(notify.Redact(cause)), mostCause)
}

// keep does the daily work on the buckets' past: compaction, holds for object lock, and automatic expiry.
func (g *Gateway) keep(ctx context.Context, s *bucketvault.Store) error {
	holds := &chore{kind: bucketview.GatewayHolds, severity: concern.Critical, undone: "new object locks may lack their holds at the nodes"}
	expiry := &chore{kind: bucketview.GatewayExpiry, severity: concern.Warning, undone: "the space of deleted objects does not return"}
	past := &chore{kind: bucketview.GatewayLongPast, severity: concern.Warning, undone: "this month's state is not held"}
	keeper := bucketpast.Of(s)
	keeper.Eager = g.cfg.Churn
	keeper.Run(ctx, func(r bucketpast.Report, err error) {
		if n := r.Compacted.Unreadable; n > 0 {
			g.warn("compaction has passed over blocks of data that it cannot read, %d in all; %v names the objects that are lost", n, remedy.Command{"check"})
		}
		if err != nil {
			g.meters.upkeepFailures.Inc()
		}
		if r.NotHeld == nil {
			g.noteUnheld(false)
		}
		g.attempted(past, r.NoLongPast)
		g.attempted(holds, r.NotHeld)
		if r.NotFreed == nil && r.Compacted.Unreadable > 0 {
			r.NotFreed = fmt.Errorf("compaction cannot read %d logs: %w", r.Compacted.Unreadable, table.ErrUnavailable)
		}
		g.attempted(expiry, r.NotFreed)
	})
	return nil
}

// expire applies the buckets' lifecycle rules, and looks for abandoned uploads, as soon as the store is writable and then hourly.
// It goes by the members' time, so that a wrong clock here expires nothing early.
func (g *Gateway) expire(ctx context.Context, s *bucketvault.Store) error {
	rules := &chore{kind: bucketview.GatewayLifecycle, severity: concern.Warning, undone: "the buckets' lifecycle rules are not applied"}
	return g.whenDue(ctx, s, "apply lifecycle rules", 0, func() time.Duration {
		removed, err := s.Losses.Expire(ctx, s.Vault.Now())
		g.meters.expired.Add(float64(removed))
		err = errors.Join(err, g.tendUploads(ctx, s, s.Vault.Now()))
		if ctx.Err() == nil {
			g.attempted(rules, err)
		}
		return expireEvery
	})
}
