package gateway

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"holdfast/bucket/table"
	"holdfast/health/situation"
	"holdfast/internal/concern"
	"holdfast/internal/ident"
	"holdfast/internal/remedy"
	"holdfast/vault/buckets/bucketview"
	"holdfast/vault/buckets/commits"
)

// This file holds what the gateway says of data that the nodes have lost. It notes the reads that have failed, and
// repeats them. The alarm ends when all of them succeed, or else after a week. It outlasts restarts.

const (
	lostStands    = 7 * 24 * time.Hour
	readBackEvery = 5 * time.Second // a round ends at its first failure
	mostReads     = 4096            // so that the report stays within its limit
	longestRead   = 64 << 20

	lostWrites, lostObjects = "writes", "objects"
)

// metLosses collects the failed reads between two checks. The zero Read stands for a loss in an unknown place.
type metLosses struct {
	mu    sync.Mutex
	reads []commits.Read
}

// noteLoss looks at the error of a request.
func (g *Gateway) noteLoss(err error) {
	if !errors.Is(err, table.ErrLost) {
		return
	}
	lost, _ := errors.AsType[commits.LostError](err)
	g.met.mu.Lock()
	defer g.met.mu.Unlock()
	g.met.reads = withReads(g.met.reads, lost.Read)
}

func (m *metLosses) take() (reads []commits.Read) {
	m.mu.Lock()
	defer m.mu.Unlock()
	reads, m.reads = m.reads, nil
	return reads
}

// withReads keeps one read of each segment, since a segment is healed as a whole. Those beyond the limit become unknown.
func withReads(all []commits.Read, more ...commits.Read) []commits.Read {
	has := func(segment ident.CID) bool {
		return slices.ContainsFunc(all, func(r commits.Read) bool { return r.Segment == segment })
	}
	for _, r := range more {
		if len(all) >= mostReads && !has(r.Segment) {
			r = commits.Read{}
		}
		if !has(r.Segment) {
			all = append(all, r)
		}
	}
	return all
}

// afterLoss names the copies before the step that accepts a loss.
func afterLoss(store situation.Store, accept remedy.Remedy) remedy.Plan {
	accept.Kind, accept.Destroys = situation.GiveUp, true
	plan := situation.WithCopies(append(store.Healing(), accept), store.Leads())
	for i, r := range plan {
		if situation.IsOfCopy(r) {
			plan[i].Command = r.Command.With("--bucket", "NAME")
		}
	}
	return plan
}

func isOfObjects(l bucketview.Lost) bool { return l.What == lostObjects }

// checkLost reports the losses that stand, with those since the last call. Restarts is tablestore.Stats.Losses.
func (g *Gateway) checkLost(restarts uint64) {
	g.saving.Lock()
	now, met := g.now(), g.met.take()
	g.lost = slices.DeleteFunc(g.lost, func(l bucketview.Lost) bool { return now.After(l.Until) })
	add := func(what, subject string, next remedy.Remedy, reads []commits.Read) {
		g.lost = append(g.lost, bucketview.Lost{What: what, Until: now.Add(lostStands), Reads: reads, Concern: concern.Concern{
			Kind: bucketview.GatewayLost, Key: fmt.Sprint(what, "/", now.Unix()), Severity: concern.Critical, Subject: subject,
		}.With(next)})
	}
	if restarts > g.lostRestarts {
		g.lostRestarts = restarts
		g.lost = slices.DeleteFunc(g.lost, func(l bucketview.Lost) bool { return l.What == lostWrites }) // each loss is told
		add(lostWrites, "the nodes have lost writes that the gateway had acknowledged",
			remedy.Stepf("upload the last hour's objects again, and run %v; this alarm ends after a week", remedy.Command{"check"}), nil)
	}
	hasGrown := false
	switch at := slices.IndexFunc(g.lost, isOfObjects); {
	case len(met) == 0:
	case at < 0:
		next := afterLoss(g.situation(), remedy.Stepf("run %v, and upload the lost objects again", remedy.Command{"check"}))
		add(lostObjects, "a client has asked for data that the nodes have lost",
			remedy.Stepf("%v; this alarm ends when the gateway can read that data again, or after a week", next), met)
	case len(g.lost[at].Reads) > 0:
		before := g.lost[at].Reads
		g.lost[at].Reads = withReads(before, met...)
		hasGrown = len(g.lost[at].Reads) > len(before)
	}
	var all []concern.Concern
	for _, l := range g.lost {
		all = append(all, l.Concern)
	}
	g.saving.Unlock()
	g.report(bucketview.GatewayLost, all...)
	if hasGrown {
		g.saveReport(false)
	}
}

// rowReader reads from the nodes, with proofs.
type rowReader interface {
	ReadRow(ctx context.Context, segment ident.CID, row int, offset int64, dst []byte) error
}

// readBack repeats the failed reads until one fails again.
//
// SPEC: The alarm of a read ends once the data is healed, and the gateway has read it back.
func (g *Gateway) readBack(ctx context.Context, rows rowReader) {
	for r := g.nextRead(ident.CID{}); r.Length > 0 && r.Length <= longestRead; r = g.nextRead(r.Segment) {
		if rows.ReadRow(ctx, r.Segment, r.Row, r.Offset, make([]byte, r.Length)) != nil {
			return
		}
	}
}

// nextRead strikes off a healed segment, if one is given, and with the last one the alarm. It returns the zero Read if
// there is nothing to repeat.
func (g *Gateway) nextRead(healed ident.CID) commits.Read {
	g.saving.Lock()
	defer g.saving.Unlock()
	at := slices.IndexFunc(g.lost, isOfObjects)
	if at < 0 || len(g.lost[at].Reads) == 0 {
		return commits.Read{}
	}
	left := slices.DeleteFunc(g.lost[at].Reads, func(r commits.Read) bool { return healed.Defined() && r.Segment == healed })
	if len(left) == 0 {
		g.lost = slices.Delete(g.lost, at, at+1)
		return commits.Read{}
	}
	g.lost[at].Reads = left
	return left[0]
}
