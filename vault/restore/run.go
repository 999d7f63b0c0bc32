package restore

import (
	"cmp"
	"context"
	"errors"
	"os"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/system/inuse"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/filetarget"
	"holdfast/snapshot/restorer"
	"holdfast/vault/catalog"
	"holdfast/vault/local"
	"holdfast/vault/object"
)

// Source is where a restore reads: the network, or disks.
type Source struct {
	Read   func(context.Context, catalog.Snapshot, *object.Counters) (catalog.Data, error)
	Check  func(kind seal.Kind, id seal.ChunkID, plain []byte) error
	Keys   *seal.Keys                              // with them, a restore takes the chunks that a replaced file has; may be nil
	Home   local.Home                              // whose keys stay as they are; zero if this machine has none
	Note   func(context.Context, catalog.Snapshot) // is told what is restored; may be nil
	Device ident.PublicKey                         // this machine's; zero if it has none
	// Losses is as in catalog.Examiner. It may be nil.
	Losses func(context.Context, catalog.Snapshot) []catalog.Loss
	// Snapshots lists those whose files a restore replaces by default, if they are earlier ones. For a bucket, BucketPast
	// takes its place. Both may be nil.
	Snapshots  func(context.Context) []catalog.Snapshot
	BucketPast *restorer.Past
	// Fetch is called before each early pass with its pattern, and after the last one with nil. Its error ends
	// the restore. It may be nil.
	Fetch func(ctx context.Context, first *snapshot.Matcher) error
}

// FromCatalog reads from the network of an open vault.
func FromCatalog(cat *catalog.Catalog) Source {
	read := func(ctx context.Context, snap catalog.Snapshot, count *object.Counters) (catalog.Data, error) {
		return cat.Read(ctx, snap, count)
	}
	check := func(kind seal.Kind, id seal.ChunkID, plain []byte) error {
		return cat.Profile.Keys.Check(kind, id, plain)
	}
	src := Source{Read: read, Check: check, Keys: &cat.Profile.Keys, Home: cat.Home, Device: cat.Device(), Note: cat.NoteRestore, Losses: cat.Examiner().Losses}
	src.Snapshots = func(ctx context.Context) []catalog.Snapshot {
		all, _ := cat.Snapshots(ctx, catalog.Filter{}) // without a list, files that differ are kept
		return all
	}
	return src
}

// FromData reads a bucket that is open, and leaves it open.
func FromData(data catalog.Data, cat *catalog.Catalog) Source {
	src := FromCatalog(cat)
	src.Read = func(context.Context, catalog.Snapshot, *object.Counters) (catalog.Data, error) { return data, nil }
	return src
}

// Config says what a Run does. Its functions may be nil.
type Config struct {
	// Options are what was asked for. The Run adds the guards.
	Options restorer.Options
	// OverwriteInUse also restores the files of databases that are in use; see InUseError.
	OverwriteInUse bool
	// First has one pattern for each early pass. It cannot be used with Options.Delete.
	First []*snapshot.Matcher
	// Earlier are the IDs of the snapshots that earlier runs have restored into the target.
	Earlier []string

	// Tell receives the events, one call at a time.
	Tell func(Event)
	// Ask is called if the default Overwrite would keep files. Found is the result of a dry run. If it returns
	// true, they are replaced.
	Ask func(ctx context.Context, target string, found restorer.Summary) bool
	// Watch is called as a pass begins to write, and stop when it has ended.
	Watch func(context.Context, Pass) (stop func())
}

// Pass is one walk over a snapshot. Options.Counters count while it runs.
type Pass struct {
	Data     snapshot.Source
	Snapshot catalog.Snapshot
	Path     string // in the snapshot; "/" is all of it
	Options  restorer.Options
}

// Run is one restore into one target. It is used by one goroutine.
type Run struct {
	src Source
	cfg Config
	out Outcome

	first      Ready                 // of the early pass that is running
	firstKept  map[string]bool       // its files that differ from a snapshot's, and stay
	passed     []catalog.Snapshot    // of sources that are not restored
	consents   map[ident.CID]consent // by snapshot, once it is settled
	superseded []catalog.Snapshot    // of which newer ones have supplied files
	inUse      inUseCheck
	pasts      map[ident.CID]*restorer.Past // by snapshot

	lossChecked  map[string]bool  // by snapshot
	fetchedEarly map[string]int64 // by snapshot: what its early passes have fetched
}

// New returns a Run. The caller calls Single or Hosts, and then Outcome.
func New(src Source, cfg Config) *Run {
	inUse := inUseCheck{finder: inuse.NewFinder(), checked: map[string]bool{}}
	return &Run{
		src: src, cfg: cfg, consents: map[ident.CID]consent{}, inUse: inUse, pasts: map[ident.CID]*restorer.Past{},
		lossChecked: map[string]bool{}, fetchedEarly: map[string]int64{},
	}
}

// Outcome returns what the restore has come to.
func (r *Run) Outcome() Outcome {
	out, o := r.out, r.cfg.Options
	out.UnmatchedInclude, out.UnmatchedExclude = o.Include.Unmatched(), o.Exclude.Unmatched()
	if len(out.Kept) > 0 {
		out.KeptInUse = r.inUse.kept
	}
	return out
}

func (r *Run) tell(e Event) {
	if r.cfg.Tell != nil {
		r.cfg.Tell(e)
	}
}

// Single restores what a snapshot has at a path. Latest says that it was chosen as the newest one, so
// that its flaws count against the outcome. The error is for what ends the work; files
// that fail are in the Outcome.
func (r *Run) Single(ctx context.Context, snap catalog.Snapshot, path string, latest bool) error {
	if r.cfg.Options.Delete && len(r.cfg.First) > 0 {
		return &DeleteError{snap, ErrDeleteFirst}
	}
	if err := r.CheckSingle(ctx, snap, path, latest); err != nil {
		return err
	}
	o := r.cfg.Options
	path, err := r.spell(ctx, snap, path)
	if err != nil {
		return err
	}
	r.out.Stale = snap.Doubt != nil
	early := o
	if len(r.cfg.First) > 0 {
		early.Early = restorer.NewEarly()
	}
	if err := r.early(ctx, early, func(o restorer.Options) error { return r.earlyIn(ctx, snap, path, o) }); err != nil {
		return err
	}
	if !o.DryRun { // its early passes have put nothing in place
		o = early
	}
	if !o.DryRun && r.src.Note != nil {
		r.src.Note(ctx, snap)
	}
	return cmp.Or(r.full(ctx, snap, path, o), r.refusal())
}

// spell returns a typed path as the snapshot has it, before any guard looks at it. If the snapshot cannot be
// opened, the pass reports that.
func (r *Run) spell(ctx context.Context, snap catalog.Snapshot, path string) (string, error) {
	isSource := slices.ContainsFunc(snap.Info.Paths, func(p []byte) bool { return string(p) == path })
	if path == "/" || isSource {
		return path, nil
	}
	data, err := r.src.Read(ctx, snap, &object.Counters{})
	if err != nil {
		return path, nil
	}
	defer data.Close()
	return snap.Info.Spell(ctx, data, path)
}

// full is the pass over a snapshot that restores everything that is wanted, and reports it.
func (r *Run) full(ctx context.Context, snap catalog.Snapshot, path string, o restorer.Options) error {
	start := time.Now().Add(-r.inUse.took)
	defer func() { r.inUse.took = 0 }()
	if err := checkDelete(snap, o); err != nil {
		return err
	}
	next := o.Progress
	o.Progress = func(e snapshot.Event) {
		r.note(snap, o.Target, e)
		if next != nil {
			next(e)
		}
	}
	count := &object.Counters{}
	count.Fetched.Store(r.fetchedEarly[snap.ID()])
	p := Pass{Snapshot: snap, Path: path, Options: o}
	sum, err := r.pass(ctx, p, count)
	r.out.add(sum)
	r.tell(Ended{
		Snapshot: snap, Path: path, Options: o, Summary: sum, Err: err, Took: time.Since(start), Decoded: count.Decoded.Load(),
		Fetched: count.Fetched.Load(), Overwrite: r.consented(p).Overwrite, Nothing: len(o.Include.Unmatched()) > 0 && !touched(sum),
	})
	if err != nil {
		o.Progress(snapshot.Event{Path: path, Type: snapshot.Dir, Action: snapshot.Failed, Err: err})
	}
	return err
}

// note records what has become of an item.
func (r *Run) note(snap catalog.Snapshot, target string, e snapshot.Event) {
	if e.Action == snapshot.Failed {
		r.out.noteFailure(e.Err)
	}
	if r.keepsUnasked(snap) {
		r.out.noteKept(target, e)
	}
	r.tell(Item{snap, target, e})
}

// keepsUnasked reports whether a file that stays is a surprise, because no flag or answer has decided about it.
func (r *Run) keepsUnasked(snap catalog.Snapshot) bool {
	return r.consentFor(snap, r.cfg.Options).overwrite == restorer.IfOutdated
}

// pass opens the snapshot, and writes it.
func (r *Run) pass(ctx context.Context, p Pass, count *object.Counters) (restorer.Summary, error) {
	if err := cmp.Or(r.findInUse(ctx, p), r.refusalBeforeWriting()); err != nil { // if the first look has failed
		return restorer.Summary{}, err
	}
	data, err := r.src.Read(ctx, p.Snapshot, count)
	if err != nil {
		return restorer.Summary{}, err
	}
	defer data.Close()
	p.Data, p.Options.Reuse = data, r.src.Keys
	return r.Write(ctx, p)
}

// Write makes one pass under all guards. It emits no event and leaves the Outcome as it is: a drill,
// which judges the files itself, calls it directly. It reuses no chunks of older files unless the pass says so.
func (r *Run) Write(ctx context.Context, p Pass) (sum restorer.Summary, err error) {
	if p.Options, err = r.guard(ctx, p); err != nil {
		return sum, err
	}
	if err := r.settleConsent(ctx, p); err != nil {
		return sum, err
	}
	p.Options = r.consented(p)
	if p.Options.Counters == nil {
		p.Options.Counters = &snapshot.Counters{}
	}
	if r.cfg.Watch != nil {
		defer r.cfg.Watch(ctx, p)()
	}
	return p.run(ctx)
}

func (p Pass) run(ctx context.Context) (restorer.Summary, error) {
	return (&restorer.Restorer{Source: p.Data, Options: p.Options}).Restore(ctx, p.Snapshot.Info.Root, p.Path)
}

// EmptyFolder reports whether there is nothing that could be replaced.
func EmptyFolder(dir string) bool {
	if info, err := os.Stat(dir); err != nil || !info.IsDir() {
		return !filetarget.IsFile(dir)
	}
	f, err := os.Open(dir)
	if err != nil {
		return true
	}
	defer f.Close()
	names, _ := f.Readdirnames(1)
	return len(names) == 0
}

func isLost(err error) bool { return errors.Is(err, object.ErrLost) }
