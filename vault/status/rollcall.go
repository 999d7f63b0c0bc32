package status

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"holdfast/erasure"
	"holdfast/internal/bg"
	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/internal/steps"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/p2p/poll"
	"holdfast/p2p/shardrpc"
	"holdfast/vault/content"
	"holdfast/vault/segments"
)

// roll is what one holder has shown of what it must have, just now.
type roll struct {
	holder  int // its number in the map
	node    ident.PublicKey
	shards  int64           // that it must have
	missing []custody.Shard // of these, that it does not have, or cannot show
	asked   int             // groups of bytes that it was asked for
	proved  int             // of these, that it has sent
	lied    int             // and those that it has sent wrong
	unshown int             // and those that it has not shown, of shards that its inventory lists
	skipped int             // and those that it was too busy for
	partial bool            // one of its volumes is away, or it has not said where its inventory differs

	lacksVolume bool // it has its main volume, and another one is away

	err error // why nothing is known of it now; nil if it has answered

	challenges []shardrpc.Challenge
}

// shelf is what a holder is asked. A shardrpc.Holder is one.
type shelf interface {
	Has(ctx context.Context, refs []shardrpc.Ref) ([]bool, error)
	Audit(ctx context.Context, challenges []shardrpc.Challenge) ([]shardrpc.Outcome, error)
	Inventory(ctx context.Context, nonce shardrpc.Nonce) (ident.Signed, error)
	InventoryBucket(ctx context.Context, bucket byte, after shardrpc.Ref) (shards []shardrpc.Ref, more bool, err error)
}

// rollCall asks holders to show what they have of a vault.
type rollCall struct {
	vault       ident.CID
	samples     int // groups of bytes that each is asked for
	shelf       func(node ident.PublicKey) shelf
	certificate func(ctx context.Context, node ident.PublicKey) (ledger.NodeCertificate, error)
	lied        func(node ident.PublicKey, ref shardrpc.Ref)
	descriptors func(ctx context.Context, segments []ident.CID) (map[ident.CID]erasure.Descriptor, error)
	pause       func(ctx context.Context) // before a holder that is busy is asked again
	everyFile   bool                      // see lookForFiles
	returning   content.Returning
}

// rollCall is the session's own, which asks each holder for so many groups.
func (insp *Inspector) rollCall(samples int) rollCall {
	undone := content.ReturningIn(insp.Releases, insp.Options.Now)
	reach := undone.Awaiting(insp.Holder)
	return rollCall{
		vault: insp.Vault(), samples: samples, pause: pauseBusy, returning: undone,
		descriptors: func(ctx context.Context, ids []ident.CID) (map[ident.CID]erasure.Descriptor, error) {
			return segments.Descriptors(ctx, insp.Replica, ids)
		},
		shelf: func(node ident.PublicKey) shelf { return reach(node) },
		certificate: func(ctx context.Context, node ident.PublicKey) (ledger.NodeCertificate, error) {
			n, err := insp.Host.Node(ctx, node)
			return n.Certificate, err
		},
		lied: func(node ident.PublicKey, ref shardrpc.Ref) {
			text := fmt.Sprintf("node %s sent corrupt data for shard %d of segment %.8s", node.Short(), ref.Index, ref.Segment.Hex())
			insp.Warn("%s", insp.Options.Terms.Of(text, "some data is damaged on a disk"))
		},
	}
}

const (
	rollAtOnce = 32 // holders that are asked at the same time
	// listLimit is how long one holder may take to say where its inventory differs, or to open filesAtOnce files.
	listLimit = time.Minute
	// A holder that is busy is asked again so many times, with so long a pause. What it
	// gives to one peer in a second is more than StatusSamples.
	busyTries = 4
	busyPause = time.Second
)

func pauseBusy(ctx context.Context) { bg.Sleep(ctx, busyPause) }

// call asks every holder that must have something for its inventory over a fresh
// nonce, and for some groups of bytes that nobody can foresee.
func (c rollCall) call(ctx context.Context, m *custody.Map) ([]roll, error) {
	expected := m.ExpectedAll()
	var rolls []roll
	for i, h := range m.Holders() {
		if expected[i].Shards > 0 {
			rolls = append(rolls, roll{holder: i, node: h.Node, shards: expected[i].Shards})
		}
	}
	if err := c.drawChallenges(ctx, m, rolls); err != nil {
		return nil, err
	}
	step := c.beginStep(ctx, rolls)
	defer step.End()
	turns := make(chan struct{}, rollAtOnce)
	var group sync.WaitGroup
	for i := range rolls {
		turns <- struct{}{}
		group.Go(func() {
			defer func() { <-turns }()
			r := &rolls[i]
			if r.err = c.takeInventory(ctx, m, r, &expected[r.holder]); r.err == nil {
				r.err = c.challenge(ctx, r)
			}
			if !c.everyFile {
				step.Add(1)
			} else if r.err == nil {
				r.err = c.lookForFiles(ctx, m, r, step)
			}
		})
	}
	group.Wait()
	return rolls, ctx.Err()
}

// beginStep counts what takes the time: the files if all are looked for, and otherwise the holders.
func (c rollCall) beginStep(ctx context.Context, rolls []roll) *steps.Step {
	if !c.everyFile {
		return steps.Begin(ctx, "ask", "node", int64(len(rolls)))
	}
	var files int64
	for i := range rolls {
		files += rolls[i].shards
	}
	return steps.Begin(ctx, "find", "file", files)
}

// takeInventory compares what a holder signs with what the ledger says. Of what differs
// it is asked for each shard: what it has besides, for a commit under way, is no fault.
func (c rollCall) takeInventory(ctx context.Context, m *custody.Map, r *roll, want *custody.Digests) error {
	short, cancel := pace.Within(ctx, poll.AskLimit)
	defer cancel()
	inv, err := c.inventory(short, r.node)
	if err != nil {
		return err
	}
	// It lists the shards of a volume that is away, but cannot deny one that does not exist.
	_, err = c.shelf(r.node).Has(short, []shardrpc.Ref{{Segment: c.vault}})
	r.lacksVolume = errors.Is(err, shardrpc.ErrPaused)
	r.partial = r.lacksVolume
	long, cancel := context.WithTimeout(ctx, listLimit)
	defer cancel()
	for _, bucket := range want.Differ(inv.Buckets) {
		refs := c.unlisted(long, r.node, bucket, refsOf(m.Bucket(r.holder, bucket)))
		if len(refs) == 0 {
			continue
		}
		has, err := c.shelf(r.node).Has(long, refs)
		if err != nil {
			r.partial = true
			return err
		}
		r.noteDenied(refs, has)
	}
	return nil
}

// noteDenied takes in a holder's answer to Has.
func (r *roll) noteDenied(refs []shardrpc.Ref, has []bool) {
	for i, ref := range refs {
		if i >= len(has) || !has[i] {
			r.missing = append(r.missing, custody.Shard(ref))
		}
	}
}

func refsOf(rows []custody.Row) []shardrpc.Ref {
	refs := make([]shardrpc.Ref, len(rows))
	for i, row := range rows {
		shard := row.Shard()
		refs[i] = shardrpc.Ref{Segment: shard.Segment, Index: shard.Index}
	}
	return refs
}

// inventory returns what a holder signs over a fresh nonce.
func (c rollCall) inventory(ctx context.Context, node ident.PublicKey) (ledger.Inventory, error) {
	certificate, err := c.certificate(ctx, node)
	if err != nil {
		return ledger.Inventory{}, err
	}
	var nonce shardrpc.Nonce
	rand.Read(nonce[:]) // never fails: crypto/rand ends the program instead
	var signed ident.Signed
	err = c.whileBusy(ctx, func() (err error) { // the lists of an earlier look may have used up the allowance
		signed, err = c.shelf(node).Inventory(ctx, nonce)
		return err
	})
	if err != nil {
		return ledger.Inventory{}, err
	}
	inv, err := ledger.VerifyInventory(signed, certificate, c.vault, nonce)
	if err != nil {
		return ledger.Inventory{}, fmt.Errorf("inventory of node %s: %w", node.Short(), err)
	}
	return inv, nil
}

// challenge asks a holder for the groups that were chosen. What it does not have, or has
// in another form, or cannot show now, is missing. One that stays busy is doubted if it has
// proved some, and otherwise counts as silent.
func (c rollCall) challenge(ctx context.Context, r *roll) error {
	r.asked, r.skipped = len(r.challenges), len(r.challenges)
	admitted := r.admitted()
	for some := range slices.Chunk(r.challenges, shardrpc.MaxChallenges) {
		outcomes, err := c.audit(ctx, r.node, some)
		if errors.Is(err, shardrpc.ErrBusy) && r.proved > 0 {
			return nil
		}
		if err != nil {
			return err
		}
		r.skipped -= len(outcomes)
		for i, o := range outcomes {
			c.judge(r, some[i], o)
			if o != shardrpc.Proved && !admitted[custody.Shard(some[i].Ref)] {
				r.unshown++
			}
		}
	}
	return nil
}

// audit asks a holder for some groups.
func (c rollCall) audit(ctx context.Context, node ident.PublicKey, some []shardrpc.Challenge) (outcomes []shardrpc.Outcome, err error) {
	err = c.whileBusy(ctx, func() (err error) {
		short, cancel := pace.Within(ctx, poll.AskLimit)
		defer cancel()
		outcomes, err = c.shelf(node).Audit(short, some)
		return err
	})
	return outcomes, err
}

// whileBusy asks again if the holder is busy, a few times.
func (c rollCall) whileBusy(ctx context.Context, ask func() error) error {
	err := ask()
	for try := 1; try < busyTries && errors.Is(err, shardrpc.ErrBusy); try++ {
		c.pause(ctx)
		err = ask()
	}
	return err
}

// judge takes in what came of one challenge.
func (c rollCall) judge(r *roll, asked shardrpc.Challenge, o shardrpc.Outcome) {
	switch o {
	case shardrpc.Proved:
		r.proved++
		return
	case shardrpc.Lied:
		r.lied++
		c.lied(r.node, asked.Ref)
	}
	r.missing = append(r.missing, custody.Shard{Segment: asked.Segment, Index: asked.Index})
}
