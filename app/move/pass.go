package move

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"holdfast/bucket/tablestore"
	"holdfast/gateway/bucketcopy"
	"holdfast/gateway/bucketvault"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/system/linkguard"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/carry"
	"holdfast/vault/catalog"
	"holdfast/vault/datakind"
	"holdfast/vault/local"
	"holdfast/vault/oldvault"
	"holdfast/vault/replica/history"
)

// mark names a state of the old vault.
type mark struct {
	entries int64
	undos   int64
	number  uint64 // of the buckets' last transaction
	taken   bool
}

func (s *source) mark() mark {
	k := mark{undos: oldvault.WritesOf(s.Replica).Undos, taken: true}
	for _, height := range s.Replica.History.Heights() {
		k.entries += height
	}
	if s.buckets != nil {
		k.number = s.buckets.Number
	}
	return k
}

// pass is one copy of all that the new vault lacks.
type pass struct {
	*Move
	from    *source
	result  Result
	copies  []history.Link
	counted map[ident.CID]bool      // those of copies
	counts  map[datakind.Kind]int64 // of their items
	buckets bucketcopy.Result
	carried bool      // buckets were compared with their copies
	gapped  bool      // the copy of a held state lacks content
	short   *Shortage // nil if everything fits
}

// Pass carries what the new vault lacks, reads that back, and sets Result. It does not switch.
func (m *Move) Pass(ctx context.Context) error {
	from, err := m.openSource(ctx)
	if err != nil {
		return err
	}
	defer from.close()
	hasClearedDoubt := len(from.Doubts) < len(m.Result.Doubts) // the last pass may not have seen all that there is to carry
	if m.last == from.mark() && from.Unreadable == nil && !hasClearedDoubt {
		m.Result.Doubts = from.Doubts
		m.noteDoubts(from.Doubts)
		return nil
	}
	if err := m.prepare(ctx, from); err != nil {
		return err
	}
	// SPEC: While the old vault has no quorum, a move saves today's files before it carries the history.
	if from.Stopped && !m.backedUp {
		m.backedUp, m.unsaved = true, !m.BackUp(ctx)
	}
	p := pass{Move: m, from: from, result: m.newResult(from)}
	for _, step := range []func(context.Context) error{p.carrySnapshots, p.carryBuckets, p.readBack} {
		if err := step(ctx); err != nil {
			return err
		}
	}
	p.noteShortage()
	p.noteCarried()
	if err := p.noteSeen(); err != nil {
		return err
	}
	m.Result, m.last = p.result, from.mark()
	return m.save()
}

// Begin makes the new vault, unless an earlier run has, and lets jobs write to it. It carries nothing.
func (m *Move) Begin(ctx context.Context) error {
	from, err := m.openSource(ctx)
	if err != nil {
		return err
	}
	defer from.close()
	return m.prepare(ctx, from)
}

// prepare has the survey reviewed, and hands the new vault what its first backups need. Only then may jobs write to it.
func (m *Move) prepare(ctx context.Context, from *source) (err error) {
	if err := m.Review(ctx, from.Survey); err != nil {
		return err
	}
	if m.Home.Taken(m.Name) { // a move from a copy may have no profile of the old vault
		err = m.Home.SetAside(m.Name, false)
	}
	if err := errors.Join(err, m.save(), m.Home.SetAside(m.Target(), m.Stage != Moved)); err != nil {
		return err
	}
	if err := m.noteSettings(ctx, from); err != nil {
		return err
	}
	if !m.KitShown && m.Copy == nil && m.Kit().Vault.Defined() {
		m.KitShown = true
		if err := m.save(); err != nil {
			return err
		}
	}
	return m.checkToday(ctx, from)
}

// CarryLate is Pass for a finished move. It returns what that has done, and keeps the Result of the move.
func (m *Move) CarryLate(ctx context.Context) (Result, error) {
	moved := m.Result
	if err := m.Pass(ctx); err != nil {
		return Result{}, err
	}
	late := m.Result
	m.Result = moved
	return late, m.save()
}

func (p *pass) lose(i Item) {
	p.result.Lost++
	p.Events(NotCarried{i})
}

func (p *pass) loseInBucket(l bucketcopy.Loss) {
	p.gapped = p.gapped || l.State.Defined()
	p.lose(Item{l.Kind(), l.Name(), l.Err})
}

// carrySnapshots lets a job go first that wants to write to the new vault, and then goes on.
func (p *pass) carrySnapshots(ctx context.Context) (err error) {
	for {
		if p.KitShown && p.Stage == Copying {
			err = p.Home.Yielding(ctx, p.Target(), p.Options, p.carryTurn)
		} else {
			err = p.carryTurn(ctx, p.Options)
		}
		if !errors.Is(err, errRecount) {
			return err
		}
	}
}

func (p *pass) carryTurn(ctx context.Context, o local.Options) error {
	o.Adds = true
	to, err := vault.Open(ctx, p.Home, p.Target(), o)
	if err != nil {
		return err
	}
	defer to.Close()
	if _, err := to.Begin(ctx); err != nil {
		return fmt.Errorf("write to the new vault: %w", err)
	}
	plan, err := carry.PlanMove(ctx, p.from.Session, to, p.from.skip)
	if err != nil {
		return err
	}
	p.counts, p.counted = map[datakind.Kind]int64{}, map[ident.CID]bool{}
	if err := p.carryPlan(ctx, plan, to); err != nil {
		return err
	}
	if err := p.carryBranches(ctx, to); err != nil {
		return err
	}
	p.result.Kinds.Handle(datakind.Snapshots, p.counts[datakind.Snapshots])
	p.result.Kinds.Handle(datakind.Objects, p.counts[datakind.Objects])
	p.result.Behind.Checkpoints = plan.Checkpoints
	return p.passTags(ctx, plan, to)
}

func (p *pass) carryPlan(ctx context.Context, plan *carry.Copy, to *vault.Session) error {
	thin, err := plan.CheckPresent(ctx)
	if err != nil {
		return fmt.Errorf("check earlier copies: %w", err)
	}
	p.result.Thin = p.result.Thin || thin
	if err := p.fitToRoom(ctx, plan, to); err != nil {
		return err
	}
	run := func(b backuprun.Backup) error { return plan.Run(ctx, b, func(catalog.Snapshot, backuprun.Result) {}) }
	if plan.NotStrict = p.from.notStrict; len(plan.Todo) == 0 {
		err = run(backuprun.Backup{}) // it still passes on new holds
	} else {
		p.Events(Step{fmt.Sprintf("carrying snapshots and objects: %d", len(plan.Todo))})
		err = p.Carrying(ctx, to, run)
	}
	if err = errors.Join(err, plan.Unsaved); err != nil {
		return err
	}
	p.countSnapshots(plan)
	return nil
}

// passTags warns of tags that were changed after their snapshot was carried.
func (p *pass) passTags(ctx context.Context, plan *carry.Copy, to *vault.Session) error {
	stale, err := plan.StaleTags(ctx)
	for _, s := range stale {
		to.Replica.Warn("snapshot %.8s was retagged after it was carried (added %q, removed %q); after the switch: %v with --add or --remove",
			s.Source, s.Added, s.Removed, remedy.Command{"tag", fmt.Sprintf("%.8s", s.Copy)})
	}
	if err != nil {
		to.Replica.Warn("the tags of earlier copies were not compared: %v", err)
	}
	return ctx.Err()
}

func (p *pass) countSnapshots(plan *carry.Copy) {
	r := &p.result
	for original, made := range plan.Copies() {
		if !p.counted[made.Link.CID] { // branches share their first snapshots
			p.counted[made.Link.CID] = true
			p.counts[original.Kind()] += made.Items()
			p.copies = append(p.copies, made.Link)
		}
	}
	for _, k := range plan.Skipped {
		r.Kinds.Of(k.Snapshot.Kind()).Damaged = true
		name := fmt.Sprintf("%.8s of device %s", k.Snapshot.ID(), k.Snapshot.Device)
		err := fmt.Errorf("restore what can still be read of it before the old nodes go: %w", k.Err)
		if k.Snapshot.Kind() == datakind.Snapshots {
			p.lose(Item{datakind.Snapshots, name, err})
		}
		for _, id := range k.Snapshot.ObjectsByPath() {
			p.lose(Item{datakind.Objects, id.String() + " in snapshot " + name, err})
		}
	}
	p.nameLacks(plan)
	r.Sent, r.Thin = r.Sent+plan.Fetched.Restored.Load(), r.Thin || plan.Thin
}

// nameLacks reports the files and objects that carried snapshots do not have.
func (p *pass) nameLacks(plan *carry.Copy) {
	for _, k := range plan.Lacks {
		name := fmt.Sprintf("path %q of device %s", k.Path, k.Snapshot.Device)
		if k.Object.Defined() {
			name = k.Object.String()
		}
		p.result.Kinds.Of(k.Snapshot.Kind()).Damaged = true
		from := prose.Plural(k.Snapshots, "snapshot")
		err := fmt.Errorf("it is missing from the copy of %s, such as %.8s: %w", from, k.Snapshot.ID(), k.Err)
		p.lose(Item{k.Snapshot.Kind(), name, err})
	}
	if plan.MoreLacks {
		err := errors.New("too many paths are lost to name them here; holdfast check on the old vault lists them")
		p.lose(Item{datakind.Snapshots, "content at further paths", err})
	}
}

func (p *pass) carryBuckets(ctx context.Context) (err error) {
	if b := p.from.buckets; p.Stage == Moved && b != nil && !b.Empty() && b.Number == p.Number { // so a gateway may serve the new vault
		p.result.Kinds.Cover(datakind.InBuckets()...)
		return nil
	}
	if p.from.Unreadable != nil {
		p.result.Kinds.Leave("the buckets cannot be read; --buckets-at TIME takes an earlier state", datakind.InBuckets()...)
		p.lose(Item{datakind.BucketObjects, "in every bucket", p.from.Unreadable})
		return nil
	}
	if p.short != nil && p.short.Buckets != nil {
		return nil
	}
	if !p.from.buckets.Empty() {
		p.Events(Step{"carrying buckets and pins"})
		before := p.from.Received()
		defer p.Fetching(ctx, func() int64 { return p.from.Received() - before })()
	}
	to := bucketvault.Config{Home: p.Home, Name: p.Target(), Options: p.Options, Program: p.Program}
	o := bucketcopy.Options{Choice: p.choice(), Lost: p.loseInBucket}
	o.Losses = p.lossesToCarry()
	o.States = p.statesToCarry()
	if p.buckets, err = bucketcopy.Copy(ctx, p.from.buckets, to, o); errors.Is(err, tablestore.ErrOtherWriter) && p.Stage == Moved {
		p.result.Kinds.Leave("another gateway has taken the new vault over", datakind.InBuckets()...)
		p.lose(Item{datakind.BucketObjects, "written to the old vault since the switch", err})
		return nil
	} else if err != nil {
		return err
	}
	p.carried = !p.from.buckets.Empty()
	p.result.Sent += p.buckets.States.Sent
	p.result.ReadBack += p.buckets.States.Read.Bytes
	p.buckets.Fill(p.result.Kinds, p.from.Buckets)
	for _, b := range p.buckets.Buckets {
		if p.result.Sent += b.Bytes; b.Refused != nil {
			p.lose(Item{datakind.BucketObjects, "in bucket " + b.Name, b.Refused})
		}
	}
	return nil
}

// readBack uses an empty cache, so that the ledger and the index come from the nodes too.
//
// SPEC: Each pass reads back what no earlier pass has read back.
func (p *pass) readBack(ctx context.Context) error {
	p.Events(Step{"reading the copy back"})
	h := p.Home
	h.Cache = filepath.Join(h.CacheDir(p.New), "read-back")
	if err := linkguard.RemoveAll(h.Cache); err != nil {
		return err
	}
	defer linkguard.RemoveAll(h.Cache)
	s, err := vault.Open(ctx, h, p.Target(), p.Options)
	if err != nil {
		return err
	}
	defer s.Close()
	defer p.Fetching(ctx, s.Received)()
	st, err := s.Replica.Sync(ctx)
	if err != nil {
		return err
	}
	read, err := carry.ReadBack(ctx, s, p.copies, p.Height)
	if err != nil {
		return err
	}
	p.Height, p.result.ReadBack = s.Replica.History.Height(s.Replica.Device()), p.result.ReadBack+read
	seeksStates := p.Stage == Moved && p.lacksState(past{states: p.from.held})
	needsBuckets := p.carried || seeksStates
	if err := p.save(); err != nil || !needsBuckets {
		return err
	}
	copied, err := bucketcopy.Open(ctx, s, st, time.Time{})
	if err != nil {
		return err
	}
	defer copied.Close()
	if seeksStates {
		err = p.findStates(ctx, copied)
	}
	if err != nil || !p.carried {
		return err
	}
	done, err := bucketcopy.Verify(ctx, p.from.buckets, copied, p.choice(), p.buckets, p.NextLog)
	if err != nil {
		return err
	}
	p.NextLog, p.result.ReadBack = done.NextLog, p.result.ReadBack+done.Bytes
	p.noteBucketsRead()
	return nil
}
