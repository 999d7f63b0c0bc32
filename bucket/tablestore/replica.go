package tablestore

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"holdfast/bucket/journal"
	"holdfast/bucket/table"
	"holdfast/erasure"
)

// farBehind is the number of logs from which loading the runs is preferred to replaying.
const farBehind = 16

// errAstray says that the local copy has a record which the chain lacks, as far as it can be read.
var errAstray = errors.New("the nodes that answer lack the newest changes")

// replica keeps the local copy on the chain of records, and reads content. It implements table.Reader. One goroutine
// at a time moves it.
type replica struct {
	*content
	commits   Commits
	manifests manifests
	local     *local
	terms     atomic.Pointer[Terms]
	electing  chan struct{}       // held during elect, so that older terms never replace newer ones
	seats     [256]journal.Health // by row: most closed logs have the same holders
	joined    head                // the local copy is known to be on the chain of this commit's epoch
	only      selected            // the rows that are loaded
	sorting   *sorter             // takes the changes that are applied during a rebuild

	mu     sync.RWMutex // is taken before the journal's lock
	head   head
	closed map[uint64]closedLog // that were seen in this epoch
	open   func(log uint64) (erasure.Code, []journal.Row)
	codes  map[uint64]erasure.Code // of the logs that were followed at holders
}

func openReplica(commits Commits, path string) (*replica, error) {
	l, err := openLocal(path)
	if err != nil {
		return nil, fmt.Errorf("open the local table: %w", err)
	}
	r := &replica{commits: commits, manifests: newManifests(commits), local: l, closed: map[uint64]closedLog{}, codes: map[uint64]erasure.Code{}}
	r.electing = make(chan struct{}, 1)
	r.content = newContent(r.terms.Load, r.locate)
	return r, nil
}

// elect asks the members, and takes on their terms.
func (r *replica) elect(ctx context.Context) (election, error) {
	select {
	case r.electing <- struct{}{}:
		defer func() { <-r.electing }()
	case <-ctx.Done():
		return election{}, ctx.Err()
	}
	e, err := r.manifests.elect(ctx)
	if err == nil {
		r.terms.Store(new(e.Terms))
	}
	return e, err
}

// View implements table.Reader.
func (r *replica) View(ctx context.Context, read func(table.View) error) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	v, err := r.local.view(nil)
	if err != nil {
		return err
	}
	defer v.close()
	return read(v)
}

func (h head) sameEpoch(o head) bool { return h.Commit.Lane == o.Commit.Lane && h.Epoch == o.Epoch }

func (r *replica) current() head {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.head
}

// adopt makes a commit the one that says where logs are. After a cut, a number may name another log than before.
func (r *replica) adopt(h head) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !h.sameEpoch(r.head) {
		clear(r.closed)
		r.keys.Purge()
	}
	r.head = h
	for _, l := range h.Logs {
		r.closed[l.Number] = l
		delete(r.codes, l.Number)
	}
}

func (r *replica) setOpen(open func(uint64) (erasure.Code, []journal.Row)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.open = open
}

// closedLog finds the segment of a log, in the commits that were seen or in the table.
func (r *replica) closedLog(number uint64) (closedLog, bool) {
	r.mu.RLock()
	l, known := r.closed[number]
	h := r.head
	r.mu.RUnlock()
	if known || number >= h.End.Log {
		return l, known
	}
	v, err := r.local.view(nil)
	if err != nil {
		return l, false
	}
	v.internal = true
	row, _, _ := v.Get(logKey(number)) // a row that is not found does not parse
	v.close()
	if l, err = parseLogRow(row); err != nil {
		return l, false
	}
	r.remember(l)
	return l, true
}

// remember keeps a log's segment known, also when its row is deleted while a read is under way.
func (r *replica) remember(l closedLog) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.closed[l.Number] = l
}

func (r *replica) chain(h head, source journal.Source) journal.Chain {
	return journal.Chain{Vault: r.terms.Load().Vault, Lane: h.Commit.Lane, Epoch: h.Epoch, Source: source}
}

// segmentRows returns the data rows of a closed log. Failed, unless it is nil, is told of reads that fail.
func (r *replica) segmentRows(l closedLog, failed func(error)) (rows []journal.Row) {
	for i := range int(l.K) {
		rows = append(rows, journal.Row{Index: i, Size: int64(l.Size), Verified: true, Read: func(ctx context.Context, offset, size int64) ([]byte, error) {
			p := journal.Buffer(int(size))
			err := r.commits.ReadRow(ctx, l.Segment, i, offset, p)
			if err != nil && failed != nil {
				failed(err)
			}
			return p, err
		}})
	}
	return rows
}

// unprovenRows returns all rows of a closed log, if the ledger can read them without proofs.
func (r *replica) unprovenRows(l closedLog) (rows []journal.Row) {
	from, can := r.commits.(UnprovenReader)
	nearby, knows := r.commits.(Nearby)
	for i := 0; can && i < int(l.N); i++ {
		rows = append(rows, journal.Row{Index: i, Size: int64(l.Size), Health: &r.seats[i], Unproven: &journal.Unproven{
			Read: func(ctx context.Context, offset int64, dst []byte, late func()) error {
				return from.ReadUnproven(ctx, l.Segment, i, offset, dst, late)
			},
			IsNear:  func() bool { return knows && nearby.IsNear(l.Segment, i) },
			Confirm: func(ctx context.Context, offset int64, got []byte) { from.Confirm(ctx, l.Segment, i, offset, got) },
		}})
	}
	return rows
}

func (r *replica) locate(number uint64) (located, error) {
	r.closedLog(number)
	r.mu.RLock()
	defer r.mu.RUnlock()
	var code erasure.Code
	var rows, unproven []journal.Row
	l, committed := r.closed[number]
	if committed {
		code, rows, unproven = l.code(), r.segmentRows(l, nil), r.unprovenRows(l)
	} else if r.open != nil {
		code, rows = r.open(number)
	}
	if !code.Valid() {
		return located{}, journal.ErrUnreadable
	}
	return located{r.chain(r.head, journal.SourceFunc(func(uint64) []journal.Row { return rows })), code, committed, unproven}, nil
}

// advance brings the local copy to the end of the chain that a commit and its open logs give, and returns that end.
// Each, unless it is nil, is called with every record of the open logs. A copy that is not on the chain is rebuilt
// if expendable says so of the end, and is otherwise left as it is, with errAstray.
func (r *replica) advance(ctx context.Context, h head, open journal.Source, each func(journal.Record) error, expendable func(journal.Position) bool) (journal.Position, error) {
	r.adopt(h)
	r.setOpen(func(log uint64) (erasure.Code, []journal.Row) { // the lock is held
		code, followed := r.codes[log]
		if !followed && len(h.Seatings) > 0 {
			code = h.Seatings[0].Code()
		}
		return code, open.Rows(log)
	})
	var end journal.Position
	follow := func() (err error) {
		end, err = r.followOpen(ctx, h, open, each)
		each = nil // it has seen the records
		return err
	}
	err := r.reach(ctx, h, open)
	anew := errors.Is(err, errAstray)
	if err == nil {
		err = follow()
		anew = errors.Is(err, errAstray) && expendable(end)
	}
	if anew {
		err = r.rebuild(ctx, h, follow)
	}
	if err == nil && len(h.Runs) > 0 {
		err = r.local.dropChanged(h.Runs[0].Upto)
	}
	return end, err
}

// reach brings the local copy at least as far as a commit's end. With errAstray it has to be rebuilt.
func (r *replica) reach(ctx context.Context, h head, open journal.Source) error {
	if at := r.local.durable.Load().At; r.local.usable() {
		if at.Log >= h.End.Log || at.Same(h.End) {
			return nil
		}
		if h.End.Log-at.Log <= farBehind {
			return r.replayClosed(ctx, h, open)
		}
	}
	return errAstray
}

// replayClosed follows the chain from the local copy to a commit's end. Holders still serve the logs that the commit does not name.
func (r *replica) replayClosed(ctx context.Context, h head, holders journal.Source) error {
	var failure atomic.Pointer[error]
	chain := r.chain(h, journal.SourceFunc(func(log uint64) []journal.Row {
		if l, ok := r.closedLog(log); ok {
			return r.segmentRows(l, func(err error) { failure.Store(&err) })
		}
		if log >= h.End.Log || holders == nil {
			return nil
		}
		return holders.Rows(log)
	}))
	chain.Shortcut = r.only.shortcut(func(_, next passage) bool { return next.From.Log < h.End.Log })
	end, err := chain.Follow(ctx, r.local.durable.Load().At, r.apply)
	switch {
	case err != nil || end.Same(h.End):
		return err
	case failure.Load() != nil:
		return *failure.Load()
	}
	return errAstray
}

func (r *replica) followOpen(ctx context.Context, h head, open journal.Source, each func(journal.Record) error) (journal.Position, error) {
	from, at := h.End, r.local.durable.Load().At
	if each == nil && r.joined.Epoch > 0 && h.sameEpoch(r.joined) && at.Log >= from.Log {
		from = at
	}
	joined := from.Same(at)
	end, err := r.chain(h, open).Follow(ctx, from, func(rec journal.Record) error {
		if rec.At.Offset == 0 {
			r.mu.Lock()
			r.codes[rec.At.Log] = rec.Code
			r.mu.Unlock()
		}
		if each != nil {
			if err := each(rec); err != nil {
				return err
			}
		}
		if joined {
			return r.apply(rec)
		}
		joined = rec.Next().Same(at)
		return nil
	})
	if err == nil && !joined {
		r.joined = head{}
		return end, errAstray
	}
	if joined {
		r.joined = h
	}
	return end, err
}

// transactions opens a record.
//
// SPEC: A record that verifies and cannot be opened is an error, and never the end of the chain.
func (r *replica) transactions(rec journal.Record) ([]transaction, error) {
	t := r.terms.Load()
	p, err := rec.Changes(t.Identities, t.Keys)
	if err != nil {
		return nil, err
	}
	return parseTransactions(p, rec.Sealed)
}

// apply adds the record that follows the local copy.
func (r *replica) apply(rec journal.Record) error {
	all, err := r.transactions(rec)
	if err != nil {
		return err
	}
	if err := r.applyAll(all, rec.Next()); err != nil {
		return err
	}
	return r.local.outlineReplayed(rec, all)
}

// ascend reports whether transactions may follow the one with a number.
func ascend(all []transaction, last uint64) bool {
	for _, t := range all {
		if t.number <= last || t.number > 1<<62 {
			return false
		}
		last = t.number
	}
	return true
}

// applyAll adds transactions, which bring the local copy to a position.
func (r *replica) applyAll(all []transaction, end journal.Position) error {
	next := r.local.durable.Load().fork(r.local.saved.Load().Mark.Number)
	if !ascend(all, next.Number) {
		return fmt.Errorf("%w: the transactions after %d are out of order", ErrMalformed, next.Number)
	}
	for _, t := range all {
		next.Number, next.Time = t.number, max(next.Time, t.time)
	}
	add := func(c *change) error { next.add(c); return nil }
	if r.sorting != nil {
		add = r.sorting.add
	}
	for _, t := range all {
		if err := r.eachWanted(t.changes, add); err != nil {
			return err
		}
	}
	next.At = end
	if r.local.durable.Store(next); r.local.unsaved() >= saveSoon {
		return r.local.save()
	}
	return nil
}
