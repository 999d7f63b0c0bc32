//go:build slow

package claimsearch

import (
	"os/exec"
	"slices"
	"strings"
)

// rollbacks come before a story's other faults, so that those meet a copy with two branches or two vaults.
func rollbacks() []fault {
	return []fault{{"set-back-machine", true, setMachineBack}, {"set-back-store", true, setStoreBack}}
}

// rollback returns the story's, if it has one. They take turns, so that twenty seeds have both.
func (s story) rollback() (fault, bool) {
	if s.friends > 0 {
		return rollbacks()[0], len(s.copies) > 0 && s.seed%2 == 0
	}
	return rollbacks()[s.seed/3%2], len(s.copies) > 0 && s.seed%3 == 0
}

// loseDays sets some folders and all holders back by two backups, which have reached the copies.
func (w *world) loseDays(folders ...string) {
	for _, d := range w.holders {
		folders = append(folders, d.at)
	}
	w.switchOff()
	var images []string
	for i, folder := range folders {
		images = append(images, w.path(w.fresh("image")))
		w.must(exec.Command("cp", "-a", folder, images[i]).Run())
	}
	w.switchOn()
	for range 2 {
		_, saved := w.backUp()
		w.succeed(saved)
	}
	w.succeed(w.run("offsite", "run"))
	w.switchOff()
	for i, folder := range folders {
		w.must(exec.Command("find", folder, "-mindepth", "1", "-delete").Run(), exec.Command("cp", "-a", images[i]+"/.", folder).Run())
	}
	w.switchOn()
}

func setStoreBack(w *world) { w.loseDays() }

// setMachineBack holds that backups go on, that the fork is an alarm, and that each copy has both branches.
func setMachineBack(w *world) {
	w.t.Chdir(w.dir) // a job has entered the laptop's home
	w.loseDays(w.path(laptop))
	for range w.random.IntN(4) { // the new branch is absent, shorter, as long, or longer
		if _, saved := w.backUp(); saved.code != 0 {
			w.found("a rollback stops the backups: %s", saved)
		}
	}
	if r := w.run("offsite", "run"); r.code == 0 || strings.Contains(r.text(), "complete as of") {
		w.found("a copy has backups that the vault lacks, but: %s", r)
	}
	owed := w.owedByCopies()
	t, end := w.beginTrial()
	defer end()
	for _, c := range w.offsite {
		if lost := without(owed, t.fromCopy(w.kit(), c)); len(lost) > 0 {
			w.found("after a rollback, %v cannot be recovered from %s", lost, c.name())
		}
	}
}

// survivesRollback reports whether the story can go on. The hints must bring every backup into the vault again.
func (w *world) survivesRollback() bool {
	f, has := w.rollback()
	if !has {
		return true
	}
	w.logf("== %s", f.name)
	f.strike(w)
	goesOn := w.followHints(w.owed)
	w.kits = []string{w.kit()} // an old vault is no way of recovery
	return goesOn
}

// keepBranch looks at the other branch, and takes the step that is printed for one's own backups.
func (w *world) keepBranch(s step) (result, bool) {
	shown, _ := w.typeIn(s)
	keep := s.Command[:slices.Index(s.Command, "show")].With("keep", "--phrase-file", "KIT")
	if !strings.Contains(shown.text(), keep.String()) {
		return shown, shown.code != 0
	}
	return w.typeCommand(s.trouble, keep), true
}
