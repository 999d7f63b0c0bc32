package atonce

import (
	"cmp"
	"context"
	"slices"

	"holdfast/app/diagnosis"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/store/seats"
	"holdfast/vault"
	"holdfast/vault/carry"
	"holdfast/vault/carry/compact"
	"holdfast/vault/catalog"
)

// This file holds the order in which an owner is led to the space that he can have today.

// worthFreeing is the least space for which a further command is advised, in bytes.
const worthFreeing = 256 << 10

// forRecords is the room that new snapshots take on a disk beside their data, in bytes.
const forRecords = 1 << 20

// adviser finds what still takes space in a store. It changes nothing in the vault.
type adviser struct {
	Request
	session *vault.Session
	// isMeasured says that the command has just found nothing to repack at the lowest limit.
	isMeasured bool

	used      int64       // by the vault, on all disks together
	obstacles remedy.Plan // why some deleted data cannot be freed today
}

// Advise says what still takes space that could be freed, and the one command that comes next. It reports whether it
// had anything to say. It is silent about a vault whose owner has to wait.
//
// SPEC: It ends with what still takes space, and the next command.
func (r Request) Advise(ctx context.Context, s *vault.Session) bool {
	return (&adviser{Request: r, session: s}).advise(ctx)
}

// AdviseAfterCompact is Advise for a compaction that has found nothing to repack at a limit between 0 and 1.
func (r Request) AdviseAfterCompact(ctx context.Context, s *vault.Session, maxUnused float64) {
	(&adviser{Request: r, session: s, isMeasured: maxUnused <= compact.LeastUnused}).advise(ctx)
}

func (v *adviser) advise(ctx context.Context) bool {
	if !v.WantsAdvice || !diagnosis.NeedsNoWait(v.session) {
		return false
	}
	for _, step := range []func(context.Context) (bool, error){v.waste, v.requested, v.tooLargeToSearch, v.repackable, v.largeFile} {
		advised, err := step(ctx)
		if err != nil && ctx.Err() == nil {
			v.Events(Unknown{"whether more space can be freed", err})
		}
		if advised || err != nil {
			return true
		}
	}
	for _, text := range v.obstacles {
		v.Events(Notice{text})
	}
	return len(v.obstacles) > 0
}

// withKit returns a command with the kit that was typed. Standard input cannot be read twice.
func (r Request) withKit(args ...string) remedy.Command {
	kitFile := r.KitFile
	if kitFile == "" || kitFile == "-" {
		kitFile = "KIT"
	}
	return remedy.Command(args).With("--phrase-file", kitFile)
}

func (v *adviser) waste(ctx context.Context) (bool, error) {
	w, err := v.findWaste(ctx, v.session)
	v.used = w.Used
	if err != nil || w.IsEmpty() {
		return false, err
	}
	size := w.Trash + w.Leftovers + w.Checkpoints.freed
	v.show(w.stakes)
	v.say("the trash and unfinished backups still take %s; next: %v", prose.FormatSize(size), v.withKit("store", "free"))
	return true, nil
}

// requested advises to finish the deletions that the owner has asked for without --now.
func (v *adviser) requested(ctx context.Context) (bool, error) {
	asked, _, err := carry.Deletions(ctx, v.session)
	if err != nil || len(asked) == 0 {
		return false, err
	}
	all, err := v.session.Catalog.Snapshots(ctx, catalog.Filter{Brief: true})
	if err != nil {
		return false, err
	}
	d, err := sortByWaits(ctx, v.session, "snapshot", slices.DeleteFunc(all, func(snap catalog.Snapshot) bool { return !asked[snap.Link.CID].Defined() }))
	if err != nil || len(d.Going) == 0 {
		return false, err
	}
	args := []string{"forget"}
	for _, snap := range d.Going[:min(len(d.Going), MostListed)] {
		args = append(args, snap.ID()[:8])
	}
	d.stakes.addEndedLosses(ctx, v.session, d.entries())
	v.show(d.stakes)
	v.say("the deletion of %s is requested and still waits; to finish it today, without undo: %v",
		prose.Plural(len(d.Going), "snapshot"), v.withKit(append(args, "--now")...))
	return true, nil
}

// lackOfRoom says how much more free space the fullest disk needs for a command that borrows the headroom, and sends
// some bytes to all disks together. It is empty if they fit.
func (v *adviser) lackOfRoom(send int64) string {
	home := v.session.Replica.Home.Dir
	l, err := seats.Load(home)
	if err != nil {
		return "" // the command says what is wrong with the store
	}
	gauges := seats.Gauges(home, l, v.session.Replica.Options.Now())
	if len(gauges) == 0 {
		return ""
	}
	fullest := slices.MinFunc(gauges, func(a, b seats.Gauge) int { return cmp.Compare(a.Free, b.Free) })
	lack := send/int64(len(gauges)) + seats.LedgersReserve + forRecords - fullest.Free
	return prose.Mark(lack > 0, prose.FormatSize(lack)+" more free space on the disk with "+prose.Some(fullest.Paths))
}

// SayHowToDelete names the ways to more space when Advise has found none, and all of it is in use.
func (r Request) SayHowToDelete() {
	r.say("nothing to free: the backups use all the space, as %v shows", remedy.Command{"stats"})
	r.say("to delete a backup today: %v", r.withKit("forget", "SNAP", "--now"))
	r.sayHowToRewrite()
}

func (r Request) sayHowToRewrite() {
	r.say("to take a large file or folder out of all backups: %v", r.rewriteCommand("PATH"))
}

// sayWhatStays ends a deletion. Only after the deletion of chosen snapshots may the others have kept what was meant to go.
func (o *Owner) sayWhatStays(ctx context.Context, s *vault.Session, d Deletion) {
	if o.Advise(ctx, s) || d.Noun != "snapshot" {
		return
	}
	all, err := s.Catalog.Snapshots(ctx, catalog.Filter{Brief: true})
	if err == nil && len(all) > 0 {
		o.say("the rest is in use by other backups; to take a large file or folder out of all of them: %v", o.rewriteCommand("PATH"))
	}
}

func (r Request) rewriteCommand(path string) remedy.Command {
	return r.withKit("rewrite", "--exclude", path, "--now")
}
