package member

import (
	"bytes"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// summaryLife is how long a summary is reused without a change. The next one shows damage to a drill report.
const summaryLife = time.Hour

// summaryCache holds a vault's last summary.
type summaryCache struct {
	drills atomic.Int64 // counts the writes of drill reports, which the database does not see
	last   atomic.Pointer[cachedSummary]
}

type cachedSummary struct {
	ledger.Summary
	written, drills int64
	made            time.Time
}

// Summary describes all that other members can fetch of a vault. It costs the same however long the history is.
func (s *Store) Summary(vault ident.CID) (ledger.Summary, error) {
	v, err := s.vault(vault)
	if err != nil {
		return ledger.Summary{}, err
	}
	return v.summarize()
}

// Summaries describes the vaults that a node shares with this member. A vault for which this member may
// not sign, or that it cannot read, is left out: the node then asks about it and hears why.
//
// SPEC: It lists only the vaults of which the peer is a member or a candidate, or in which a receipt names it as a holder.
func (s *Store) Summaries(node ident.PublicKey) (ledger.Summaries, error) {
	var list []ledger.Summary
	for _, id := range s.All() {
		v, err := s.voting(id)
		if err != nil || !v.sharedWith(node) {
			continue
		}
		if summary, err := v.summarize(); err == nil {
			list = append(list, summary)
		}
	}
	return ledger.NewSummaries(list), s.present()
}

func (v *vault) sharedWith(node ident.PublicKey) (shared bool) {
	ch := v.inForce()
	_, member := ch.MemberByNode(node)
	if member || slices.ContainsFunc(ch.Candidates, func(s ledger.Server) bool { return s.Node == node }) {
		return true
	}
	err := v.read(func(x index) error {
		k, _ := x.bucket(holdersBucket).Cursor().Seek(append(node.Bytes(), 0)) // behind an operator with that key
		shared = bytes.HasPrefix(k, node.Bytes())
		return nil
	})
	return shared && err == nil
}

func (v *vault) summarize() (ledger.Summary, error) {
	c := cachedSummary{written: v.seen(), drills: v.summary.drills.Load(), made: v.store.cfg.Now()}
	charter := v.inForce()
	c.Charter = ledger.FingerprintOf(charter.CID())
	last := v.summary.last.Load()
	if last != nil && last.Charter == c.Charter && last.written == c.written && last.drills == c.drills && c.made.Sub(last.made).Abs() < summaryLife {
		return last.Summary, nil
	}
	var state bytes.Buffer
	state.Write(c.Charter[:])
	err := v.read(func(x index) error { return x.describe(&state, &c.Summary, charter.Owner) })
	if err := errors.Join(err, v.dirs.describeDrills(&state)); err != nil {
		return ledger.Summary{}, err
	}
	c.State = ledger.FingerprintOf(ident.SumRaw(state.Bytes()))
	v.summary.last.Store(&c)
	return c.Summary, nil
}

// describe writes to state something of every kind of record that members fetch from each other.
func (x index) describe(state *bytes.Buffer, s *ledger.Summary, owner ident.PublicKey) error {
	s.Released = int64(x.bucket(releasedBucket).Sequence())
	order, amended := x.moves(), x.lastAmended()
	state.Write(order[:])
	state.Write(amended.Tag[:])
	state.Write(number(s.Released))
	state.Write(number(int64(x.bucket(movesBucket).Sequence())))
	err := x.bucket(headsBucket).ForEach(func(k, _ []byte) error {
		lane, err := ident.PublicKeyFromBytes(k)
		if err != nil {
			return err
		}
		_, head, err := x.head(lane)
		if err != nil {
			return err
		}
		rec, _, err := x.entry(head)
		if lane == owner {
			s.Owner, s.Attempt = ledger.FingerprintOf(head), rec.Attempt
		}
		state.Write(head.Bytes())
		state.Write(number(rec.Attempt))
		return err
	})
	return errors.Join(err, x.bucket(confirmationsBucket).ForEach(func(_, p []byte) error {
		state.Write(ident.SumRaw(p).Bytes())
		return nil
	}))
}

// describeDrills writes the hashes of the drill reports to state. A file that cannot be read counts as absent.
func (d dirs) describeDrills(state *bytes.Buffer) error {
	paths, err := d.drillFiles()
	for _, path := range paths {
		if p, err := readFile(path, 2*ledger.MaxSmall); err == nil {
			state.Write(ident.SumRaw(p).Bytes())
		}
	}
	return err
}
