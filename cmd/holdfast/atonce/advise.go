package atonce

import (
	"cmp"
	"context"
	"slices"

	"holdfast/app/diagnosis"
	"holdfast/cmd/holdfast/cli"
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
	app     *cli.App
	session *vault.Session
	kitFile string
	// isMeasured says that the command has just found nothing to repack at the lowest limit.
	isMeasured bool

	used      int64    // by the vault, on all disks together
	obstacles []string // why some deleted data cannot be freed today
}

// Advise says what still takes space that could be freed, and the one command that comes next. It reports whether it
// had anything to say. It is silent about a vault whose owner has to wait. KitFile is as typed, or empty.
//
// SPEC: It ends with what still takes space, and the next command.
func Advise(ctx context.Context, a *cli.App, s *vault.Session, kitFile string) bool {
	return (&adviser{app: a, session: s, kitFile: kitFile}).advise(ctx)
}

// AdviseAfterCompact is Advise for a compaction that has found nothing to repack at a limit between 0 and 1.
func AdviseAfterCompact(ctx context.Context, a *cli.App, s *vault.Session, kitFile string, maxUnused float64) {
	(&adviser{app: a, session: s, kitFile: kitFile, isMeasured: maxUnused <= compact.LeastUnused}).advise(ctx)
}

func (v *adviser) advise(ctx context.Context) bool {
	a := v.app
	isUnread := a.Quiet || a.JSON
	if isUnread || !diagnosis.NeedsNoWait(v.session) {
		return false
	}
	for _, step := range []func(context.Context) (bool, error){v.waste, v.requested, v.tooLargeToSearch, v.repackable, v.largeFile} {
		advised, err := step(ctx)
		if err != nil && ctx.Err() == nil {
			a.Warn("it is not known whether more space can be freed: %v", err)
		}
		if advised || err != nil {
			return true
		}
	}
	for _, text := range v.obstacles {
		a.Say("%s", text)
	}
	return len(v.obstacles) > 0
}

// withKit returns a command with the kit that was typed. Standard input cannot be read twice.
func withKit(kitFile string, args ...string) remedy.Command {
	if kitFile == "" || kitFile == "-" {
		kitFile = "KIT"
	}
	return remedy.Command(args).With("--phrase-file", kitFile)
}

func (v *adviser) waste(ctx context.Context) (bool, error) {
	w, err := FindWaste(ctx, v.app, v.session)
	v.used = w.Used
	if err != nil || w.IsEmpty() {
		return false, err
	}
	size := w.Trash + w.Leftovers + w.Checkpoints.freed
	w.stakes.show(v.app)
	v.app.Say("the trash and unfinished backups still take %s; next: %v", prose.FormatSize(size), withKit(v.kitFile, "store", "free"))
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
	for _, snap := range d.Going[:min(len(d.Going), mostListed)] {
		args = append(args, snap.ID()[:8])
	}
	d.stakes.addEndedLosses(ctx, v.session, d.entries())
	d.stakes.show(v.app)
	v.app.Say("the deletion of %s is requested and still waits; to finish it today, without undo: %v",
		prose.Plural(len(d.Going), "snapshot"), withKit(v.kitFile, append(args, "--now")...))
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
func SayHowToDelete(a *cli.App, kitFile string) {
	a.Say("nothing to free: the backups use all the space, as %v shows", remedy.Command{"stats"})
	a.Say("to delete a backup today: %v", withKit(kitFile, "forget", "SNAP", "--now"))
	sayHowToRewrite(a, kitFile)
}

func sayHowToRewrite(a *cli.App, kitFile string) {
	a.Say("to take a large file or folder out of all backups: %v", rewriteCommand(kitFile, "PATH"))
}

// sayWhatStays ends a deletion. Only after the deletion of chosen snapshots may the others have kept what was meant to go.
func (o *Owner) sayWhatStays(ctx context.Context, s *vault.Session, d Deletion) {
	if Advise(ctx, o.app, s, o.kitFile) || d.Noun != "snapshot" {
		return
	}
	all, err := s.Catalog.Snapshots(ctx, catalog.Filter{Brief: true})
	if err == nil && len(all) > 0 {
		o.app.Say("the rest is in use by other backups; to take a large file or folder out of all of them: %v", rewriteCommand(o.kitFile, "PATH"))
	}
}

func rewriteCommand(kitFile, path string) remedy.Command {
	return withKit(kitFile, "rewrite", "--exclude", path, "--now")
}
