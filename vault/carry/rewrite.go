package carry

import (
	"context"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/snapshot"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/catalog"
)

// Action is what a rewrite does about a snapshot.
type Action string

// The actions.
const (
	Replace  Action = "rewrite"  // it needs a replacement
	Replaced Action = "replaced" // it has one, and can go
	Drop     Action = "drop"     // a checkpoint of a carrying: it has no files, and can go
	Asked    Action = "asked"    // its deletion is requested for another reason; a replacement would undo that
	Holds    Action = "holds"    // it stays, with some of the data
	Unknown  Action = "unknown"  // it could not be read, and stays
)

// Rewrite is the plan for taking files out of snapshots.
type Rewrite struct {
	Findings []*Finding // of all snapshots that have some of the data or may, chosen or not; oldest first
	Unlisted error      // if not nil, part of the index is missing: further segments may hold the data

	Verifier // bars the segments with the data

	trace trace // without its paths
}

// PlanRewrite looks through the whole vault, and changes nothing.
func PlanRewrite(ctx context.Context, s *vault.Session, sel Selection, exclude *snapshot.Matcher) (*Rewrite, error) {
	return planRewrite(ctx, s, sel, exclude, mostChunks)
}

func planRewrite(ctx context.Context, s *vault.Session, sel Selection, exclude *snapshot.Matcher, limit int) (*Rewrite, error) {
	r := &Rewrite{Verifier: Verifier{s: s, exclude: exclude, barred: map[ident.CID]bool{}, needed: map[ident.CID]bool{}}}
	s.Replica.FindForeign()
	if err := r.list(ctx, sel); err != nil {
		return nil, err
	}
	if err := r.examine(ctx, newSecrets(limit)); err != nil {
		return nil, err
	}
	if err := r.findLeftover(ctx); err != nil {
		return nil, err
	}
	clean := map[string][]catalog.Snapshot{} // possible replacements, by original
	for _, f := range r.Findings {
		f.Action = f.action()
		if snap := f.Snapshot; f.Err == nil && f.Matches == 0 && !f.Shares && !f.Request.Defined() && madeHere(s, snap) {
			clean[snap.Original()] = append(clean[snap.Original()], snap)
		}
	}
	r.Findings = slices.DeleteFunc(r.Findings, func(f *Finding) bool { return f.Action == "" })
	for _, f := range r.With(Replace, Asked) {
		for _, snap := range slices.Backward(clean[f.Snapshot.Original()]) {
			if f.chosen && r.Verify(ctx, f.Snapshot, snap) == nil {
				f.replacedBy(snap)
				break
			}
		}
	}
	if err := r.renew(ctx); err != nil {
		return nil, err
	}
	return r, ctx.Err()
}

func (f *Finding) replacedBy(made catalog.Snapshot) {
	f.Action, f.New, f.made = Replaced, made.ID(), made.Link.CID
}

// list begins a finding for each snapshot. A chosen one brings its checkpoints and its replacements.
// An object of `put` is never chosen: it is deleted whole.
func (r *Rewrite) list(ctx context.Context, sel Selection) error {
	chosen, err := sel.list(ctx, r.s)
	if err != nil {
		return err
	}
	all, err := r.s.Catalog.Snapshots(ctx, catalog.Filter{Objects: true})
	if err != nil {
		return err
	}
	asked, vetoed, err := Deletions(ctx, r.s)
	if err != nil {
		return err
	}
	runs, listed := map[run]bool{}, entriesOf(chosen)
	for _, snap := range chosen {
		runs[runOf(snap, "")], runs[runOf(snap, snap.Original())] = true, true
	}
	for _, snap := range catalog.InOrder(all) {
		meant := runs[runOf(snap, snap.Original())] || snap.Info.Partial && runs[runOf(snap, "")]
		meant = meant && !snap.Info.Object.Defined() && sel.distrust(r.s, snap) == nil
		if snap.Info.Carried != nil && !listed[snap.Link.CID] { // it can claim any original
			meant = meant && Selection{}.distrust(r.s, snap) == nil
		}
		f := &Finding{Snapshot: snap, Err: snap.Closed, Request: asked[snap.Link.CID], chosen: meant}
		f.askAgain = len(sel.Refs) > 0 && vetoed[snap.Link.CID].Defined() && !f.Request.Defined()
		r.Findings = append(r.Findings, f)
	}
	return nil
}

// run is what a backup shares with its replacements and, without the original, with its checkpoints.
type run struct {
	maker    ident.PublicKey
	start    snapshot.Time
	original string
}

func runOf(snap catalog.Snapshot, original string) run {
	return run{snap.Maker(), snap.Info.Time, original}
}

// action is empty for a snapshot that has nothing of the data.
func (f *Finding) action() Action {
	touched, origin := f.Matches > 0 || f.Shares, f.Snapshot.Info.Carried
	switch {
	case f.Err != nil:
		return Unknown
	case !touched && len(f.Copies) == 0:
		return ""
	case touched && f.chosen && origin != nil && origin.Unfinished:
		return Drop
	case f.Request.Defined():
		return Asked
	case touched && f.chosen:
		return Replace
	}
	return Holds
}

// With returns the findings that have one of the actions.
func (r *Rewrite) With(actions ...Action) []*Finding {
	return slices.DeleteFunc(slices.Clone(r.Findings), func(f *Finding) bool { return !slices.Contains(actions, f.Action) })
}

// Run makes and verifies the replacements with the settings of b. Begin must have been called. Each Replace
// becomes Replaced, or Unknown if its data cannot be read, unless a request, a veto or a strict hold has come
// meanwhile. Only after a nil error, when the replacements have their originals' holds, may Replaced and Drop go.
func (r *Rewrite) Run(ctx context.Context, b backuprun.Backup) error {
	if err := backuprun.Retire(r.s, r.barred); err != nil {
		return err
	}
	memory := snapshot.NewCopyMemory(snapshot.UsualRoom())
	for _, f := range r.With(Replace) {
		if err := r.renew(ctx); err != nil {
			return err
		}
		if f.Action != Replace || r.s.Replica.Releases.IsForgotten(f.Snapshot.Link.CID) {
			continue // a replacement would undo its deletion
		}
		made, err := r.replace(ctx, b, f, memory)
		switch {
		case err == nil:
			f.replacedBy(made)
		case ctx.Err() == nil && Unreadable(err):
			f.Action, f.Err = Unknown, err
		default:
			return fmt.Errorf("rewrite snapshot %.8s: %w", f.Snapshot.ID(), err)
		}
	}
	if err := r.CheckMargin(ctx); err != nil {
		return err
	}
	r.s.Replica.Flush()
	if _, err := r.s.Replica.Sync(ctx); err != nil { // for the holds that came during the run
		return err
	}
	if err := r.renew(ctx); err != nil {
		return err
	}
	var replacements []Replacement
	for _, f := range r.With(Replaced) {
		replacements = append(replacements, Replacement{f.Snapshot.Link.CID, f.made})
	}
	if err := PassHolds(ctx, r.s, replacements); err != nil {
		return err
	}
	return r.saveTrace()
}

func (r *Rewrite) replace(ctx context.Context, b backuprun.Backup, f *Finding, memory *snapshot.CopyMemory) (catalog.Snapshot, error) {
	v, err := r.s.Catalog.Read(ctx, f.Snapshot, nil)
	if err != nil {
		return catalog.Snapshot{}, err
	}
	defer v.Close()
	b.Carry = backuprun.CarryOf(v, snapshot.Compacted, snapshot.Copier{Memory: memory}) // it only shares a segment
	if f.Matches > 0 {
		omitted, omit := f.Snapshot.Info.OmitMore()
		b.Carry = backuprun.CarryOf(v, snapshot.Rewritten, snapshot.Copier{
			Exclude:    func(at string, _ *snapshot.Node) bool { return r.exclude.Excludes(at) },
			MayExclude: func(folder string) bool { return mayMatchIn(r.exclude, folder) },
			Excluded:   omit, Memory: memory,
		})
		b.Carry.Info.Omitted = omitted
	}
	b.Carry.Barred, b.Carry.KeepSource = r.barred, true
	made, err := backuprun.Run(ctx, r.s, b)
	if err != nil {
		return catalog.Snapshot{}, err
	}
	snap, err := r.s.Catalog.Open(ctx, made.Final.Link)
	if err != nil {
		return catalog.Snapshot{}, err
	}
	return snap, r.Verify(ctx, f.Snapshot, snap)
}

// Waits returns what stands between a request for the old snapshots and the erasure of their data: the end
// of their retention, the cooling-off, and the time in the trash.
func (r *Rewrite) Waits() (retained time.Time, cooling, trash time.Duration) {
	var old []catalog.Snapshot
	for _, f := range r.With(Replace, Replaced, Drop, Asked) {
		old = append(old, f.Snapshot)
	}
	return Waits(r.s, old)
}

// Waits is Rewrite.Waits for any snapshots.
func Waits(s *vault.Session, old []catalog.Snapshot) (retained time.Time, cooling, trash time.Duration) {
	var newest time.Time
	var retention time.Duration
	for _, snap := range old {
		t := s.Requests.TermsOf(snap.Link)
		retention, cooling, trash = max(retention, t.Retention), max(cooling, t.Cooling), max(trash, t.Trash)
		if snap.Link.Time.After(newest) {
			newest = snap.Link.Time
		}
	}
	return newest.Add(retention), cooling, trash
}

// OtherWriters names the other devices whose next backups may build on a segment with the data.
func (r *Rewrite) OtherWriters() (names []string) {
	for _, f := range r.Findings {
		if snap := f.Snapshot; f.Shares && snap.Link.Entry.Lane != r.s.Replica.Device() && !r.s.Replica.History.Revoked[snap.Link.Entry.Lane] && !slices.Contains(names, snap.Device) {
			names = append(names, snap.Device)
		}
	}
	return names
}

// Stays reports whether some of the data stays, or may, when the old snapshots are erased.
func (r *Rewrite) Stays() bool {
	return r.Unlisted != nil || len(r.With(Holds, Unknown, Asked)) > 0 ||
		slices.ContainsFunc(r.With(Replace, Replaced), func(f *Finding) bool { return len(f.Copies) > 0 })
}
