package drill

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/snapshot/restorer"
	"holdfast/vault/catalog"
	"holdfast/vault/datakind"
	"holdfast/vault/drillbook"
	"holdfast/vault/restore"
)

// reading is the part of a drill that restores files.
type reading struct {
	Drill
	catalog   *catalog.Catalog
	restore   *restore.Run
	target    string // empty discards the files
	workspace string // a private folder
	retries   map[drillbook.FileID]bool
	count     Progress

	begun     time.Time
	sampling  time.Duration // spent on the content of samples
	sampled   int64         // its bytes
	sizes     []int64       // bytes of each source without holes; of samples only
	unsampled int64         // bytes of the objects from put that are no source of this sample

	mu  sync.Mutex // guards out while files are read
	out *Outcome
}

// source is the newest snapshot of a source, with the options of a restore of all hosts.
type source struct {
	catalog.Snapshot
	options restorer.Options
	bucket  catalog.Data // nil unless the snapshot stands in for a bucket
}

// view is a source that is open.
type view struct {
	catalog.Data
	Snapshot catalog.Snapshot
}

func (r *reading) open(ctx context.Context, s source) (view, error) {
	if s.bucket != nil {
		return view{s.bucket, s.Snapshot}, nil
	}
	v, err := r.catalog.Read(ctx, s.Snapshot, nil)
	return view{v, s.Snapshot}, err
}

// all reads the sources. Files that cannot be read are in the outcome; the error is for what ends the drill.
func (r *reading) all(ctx context.Context) error {
	for _, flag := range r.catalog.Unmatched(ctx, r.Filter) {
		r.catalog.Warn("no snapshot matches %s", flag)
	}
	r.restore = restore.New(restore.FromCatalog(r.catalog), restore.Config{Tell: r.tell})
	sources, done, err := r.everyKind(ctx)
	defer done()
	if err != nil {
		return err
	}
	if r.Sample == 0 {
		r.count.Total.Store(r.out.TotalBytes)
	}
	unchosen, err := r.catalog.Unchosen(ctx, r.Filter)
	if err != nil {
		return err
	}
	if r.Progress != nil {
		defer r.Progress(&r.count)()
	}
	for i, quota := range quotas(r.Sample, snapshotsOf(sources)) {
		if err := r.one(ctx, sources[i], quota); err != nil {
			return err
		}
	}
	r.findSoundDatabases(ctx)
	r.verifyLogs(ctx, sources)
	r.out.Files, r.out.Bytes = r.count.Files.Load()+r.count.Skipped.Load(), r.count.Bytes.Load()
	if len(unchosen) > 0 { // only now, so that a missing source hides no damage to the others
		return fmt.Errorf("%w: none that can be opened and fits the other flags has %s", catalog.ErrNoSnapshot, strings.Join(unchosen, " or "))
	}
	if r.out.Failed == 0 && r.out.Bytes == 0 {
		return fmt.Errorf("%w: the newest ones hold no data", catalog.ErrNoSnapshot)
	}
	if r.out.Failed == 0 {
		r.out.Estimate = r.estimate(ctx, sources)
	}
	return context.Cause(ctx)
}

// everyKind returns the sources of all kinds of data. Done closes them, also after an error.
func (r *reading) everyKind(ctx context.Context) (all []source, done func(), err error) {
	r.out.Kinds = datakind.NewReport()
	objects, err := r.objects(ctx)
	if err == nil {
		all, err = r.sources(ctx, len(objects) > 0 || r.catalog.HasBuckets() && !r.Filter.Chooses())
	}
	if err != nil {
		r.out.Kinds = nil
		return nil, func() {}, err
	}
	r.out.Kinds.Handle(datakind.Snapshots, int64(len(all)))
	buckets, done, err := r.buckets(ctx)
	return slices.Concat(r.withOneFormer(all), objects, buckets), done, err
}

// sources chooses the snapshots that restore --all-hosts would. With others, a vault without snapshots is no failure.
func (r *reading) sources(ctx context.Context, others bool) (all []source, err error) {
	hosts, err := r.catalog.AllHosts(ctx, r.Filter)
	if err != nil {
		return nil, err
	}
	for _, snap := range hosts.Closed {
		if r.catalog.History.Revoked[snap.Link.Entry.Lane] && faultOfDevice(snap.Closed) { // or a thief's last snapshot would fail every drill
			r.catalog.Warn("not tested: the last snapshot of a source of revoked device %s, %.8s, cannot be opened", snap.Device, snap.ID())
			continue
		}
		r.out.fail(snap, "/", fmt.Errorf("the snapshot cannot be opened: %w", snap.Closed))
	}
	for _, snap := range hosts.Unfinished {
		r.catalog.Warn("not tested: a backup of host %s was never finished; its partial snapshot is %.8s", snap.Info.Host, snap.ID())
	}
	if others && len(hosts.Snapshots()) == 0 {
		return nil, nil
	}
	err = hosts.Restore(ctx, restorer.Options{Target: r.target}, r.catalog.Warn, func(snap catalog.Snapshot, o restorer.Options) error {
		r.catalog.WarnFlaws(ctx, snap, "/")
		if r.target != "" && r.Sample == 0 { // the scratch folder gets the files that a recovery would write
			o = r.restore.BesideNewer(ctx, hosts, snap, o)
		}
		all, r.out.Snapshots = append(all, source{Snapshot: snap, options: o}), append(r.out.Snapshots, snap)
		r.out.TotalFiles, r.out.TotalBytes = r.out.TotalFiles+snap.Info.Stats.Files, r.out.TotalBytes+snap.Info.Stats.Bytes
		return nil
	})
	return all, err
}

func snapshotsOf(sources []source) (all []catalog.Snapshot) {
	for _, s := range sources {
		all = append(all, s.Snapshot)
	}
	return all
}

// tell passes on what a recovery would warn of. Reading the snapshots names the paths that fail.
func (r *reading) tell(e restore.Event) {
	switch e := e.(type) {
	case restore.Uncompared:
		r.catalog.Warn("snapshot %.8s cannot be compared with the newer ones: %v", e.Snapshot.ID(), e.Why)
	case restore.Conflict:
		r.catalog.Warn("check %q of snapshot %.8s: %v", e.Path, e.Snapshot.ID(), e.Why)
	}
}

// faultOfDevice reports whether a snapshot is closed because of what its device wrote. One that the
// members have lost, or whose key this machine lacks, may be the last good backup of a dead machine.
func faultOfDevice(closed error) bool {
	return !errors.Is(closed, poll.ErrNetwork) && !errors.Is(closed, catalog.ErrOlderKeys)
}

// one reads a sample of a source, or with a quota of 0 all of it.
func (r *reading) one(ctx context.Context, s source, quota int) error {
	v, err := r.open(ctx, s)
	if err == nil {
		defer v.Close()
		err = r.content(ctx, v, s, quota)
	}
	if ctx.Err() != nil || errors.As(err, new(resultError)) {
		return cmp.Or(context.Cause(ctx), err)
	}
	if err != nil {
		r.fail(s.Snapshot, "/", err)
	}
	return nil
}

func (r *reading) content(ctx context.Context, v view, s source, quota int) error {
	r.nameChanged(ctx, v)
	files := everyFile(v)
	var picked sample
	if quota > 0 {
		var err error
		if picked, err = pick(ctx, v, quota, r.retries); err != nil {
			return err
		}
		files, s.options.Only = picked.each, picked.paths()
		r.sampled, r.sizes = r.sampled+picked.bytes(), append(r.sizes, picked.of)
		r.count.Total.Add(picked.size())
		defer func(begun time.Time) { r.sampling += time.Since(begun) }(time.Now())
	}
	if r.target != "" {
		if err := r.write(ctx, v, s.options, picked); err != nil || len(s.options.Leave) == 0 {
			return err
		}
		files = files.within(s.options.Leave) // they are not written, but a pass ends their alarms too
	}
	return r.discard(ctx, v, files, &r.count.Counters, nil)
}

// fail notes a path that could not be read. It may be called by several goroutines at once.
func (r *reading) fail(snap catalog.Snapshot, path string, err error) {
	if r.retryLater(path); snap.Kind() == datakind.Objects {
		r.retryLater(objectsPath(snap))
	}
	r.noteFailing(ledger.DrillData)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.out.fail(snap, path, err)
}

// noteFailing has a sample's failure survive a kill.
func (r *reading) noteFailing(result ledger.DrillResult) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.Sample > 0 && r.failing != nil {
		r.failing(result)
	}
}

// retryLater has later samples include a file, so that none ends the alarm by missing it.
func (r *reading) retryLater(path string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.Sample > 0 {
		r.out.failed = append(r.out.failed, fileID(path))
	}
}
