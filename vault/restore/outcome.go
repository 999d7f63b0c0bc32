package restore

import (
	"errors"
	"path/filepath"

	"holdfast/snapshot"
	"holdfast/snapshot/restorer"
	"holdfast/vault/catalog"
	"holdfast/vault/object"
)

// Outcome is what a restore has come to, over all of its snapshots and failures.
type Outcome struct {
	Lost, OutOfReach bool // the data of some item is
	Otherwise        bool // something has failed for another reason than missing shards

	Failed, Renamed int64
	Withheld        int64 // of Failed, those that are restorer.ErrHoldsBackups
	InTheWay        int64 // of Failed, those that are snapshot.ErrInTheWay
	Unset           int   // kinds of metadata that the target did not take
	// Kept are the files that differ from the snapshot's, and stay only by default. The values are their paths on the disk.
	Kept map[string]string
	// KeptSets are those of these paths that are folders, and stay as a whole because their files must fit together.
	KeptSets map[string]bool
	// KeptInUse are the databases in use that have files among them.
	KeptInUse []InUse
	// Losses has one open loss for each snapshot that was taken as the latest, and follows one. If there is any,
	// nothing was replaced or deleted.
	Losses []catalog.Loss
	// PathBefore is the restored path in the snapshot before that loss, if its folder has come back in another place since.
	PathBefore string
	// Flawed are the other flaws of such snapshots in what was asked for.
	Flawed []Flawed

	Mixed   bool // the target has files of snapshots that are no longer chosen
	Skipped bool // a restore of all hosts has left out a source in the trash, or a fuller job
	Stale   bool // a bucket may lack writes that were acknowledged
	Touched bool // anything at all was to be restored

	// The patterns that have matched nothing. They are known only if no error has ended the restore.
	UnmatchedInclude, UnmatchedExclude []string
	Patterns                           restorer.Patterns // of the first snapshot that was restored
}

// Verdict is the worst of what has happened in a restore.
type Verdict int

// The verdicts, the worst first: data counts more than names, and names more than owners.
const (
	NothingMatches Verdict = iota + 1 // Include has selected nothing at all
	Lost
	OutOfReach
	AfterLoss
	Failed
	Kept
	Skipped
	HasFlaw
	Stale
	Renamed
	Unset
	Whole
)

// Verdict judges a restore that has run to its end.
func (o Outcome) Verdict() Verdict {
	switch {
	case o.Lost:
		return Lost
	case o.OutOfReach:
		return OutOfReach
	case len(o.Losses) > 0:
		return AfterLoss
	case len(o.UnmatchedInclude) > 0 && !o.Touched:
		return NothingMatches
	case o.Failed > 0:
		return Failed
	case len(o.Kept) > 0:
		return Kept
	case o.Skipped:
		return Skipped
	case len(o.Flawed) > 0:
		return HasFlaw
	case o.Stale:
		return Stale
	case o.Renamed > 0:
		return Renamed
	case o.Unset > 0:
		return Unset
	}
	return Whole
}

// Decides reports whether the verdict is the result of a restore that has ended with err. A source that
// is lost counts for more than one that is out of reach, whichever came first.
func (o Outcome) Decides(err error) bool {
	return err == nil || o.Lost && !isLost(err) && errors.Is(err, object.ErrOutOfReach)
}

func (o *Outcome) add(sum restorer.Summary) {
	o.Failed += sum.Failed
	o.Renamed += sum.Renamed
	o.Unset += len(sum.Unset)
	o.Touched = o.Touched || touched(sum)
	if o.Patterns.Example == "" {
		o.Patterns = sum.Patterns
	}
}

func touched(sum restorer.Summary) bool {
	return sum.Files+sum.Dirs+sum.Others+sum.Skipped+sum.Failed > 0
}

func (o *Outcome) noteFailure(err error) {
	if errors.Is(err, restorer.ErrHoldsBackups) {
		o.Withheld++
	}
	if errors.Is(err, snapshot.ErrInTheWay) {
		o.InTheWay++
	}
	lost, away := isLost(err), errors.Is(err, object.ErrOutOfReach)
	o.Lost, o.OutOfReach, o.Otherwise = o.Lost || lost, o.OutOfReach || away, o.Otherwise || !lost && !away
}

// noteKept maintains Kept. Where sources overlap, the last one decides.
func (o *Outcome) noteKept(target string, e snapshot.Event) {
	differs := e.KeptAt != "" // this machine's own folders stay whatever the flags, and have a warning of their own
	if !differs && len(o.Kept) == 0 {
		return
	}
	key := filepath.Join(target, e.Path)
	if !differs {
		delete(o.Kept, key)
		return
	}
	if o.Kept == nil {
		o.Kept, o.KeptSets = map[string]string{}, map[string]bool{}
	}
	o.Kept[key] = e.KeptAt
	if e.KeptSet {
		o.KeptSets[e.KeptAt] = true
	}
}
