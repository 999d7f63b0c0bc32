//go:build slow

package claimsearch

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"syscall"

	"holdfast/cmd/holdfast/clitest"
	"holdfast/health/situation"
	"holdfast/internal/remedy"
)

const (
	mostSteps   = 16 // for three faults together
	mostRepeats = 2  // of one hint for one trouble
	mostRounds  = 12 // of three hours each; a silent holder gets a day
)

// trouble is what the owner reads, and the command that has printed it. The zero value is none.
type trouble struct {
	clitest.Advice
	args []string
}

func (t trouble) exists() bool { return t.Subject != "" }

// step is one remedy for a trouble.
type step struct {
	remedy.Remedy
	trouble trouble
}

// printedCommand matches a command with its flags, placeholders, IDs and addresses, and the words that join it to another one.
var printedCommand = regexp.MustCompile(`^holdfast ((?:offsite|store|vault) [a-z]+|[a-z]+)` +
	`((?: (?:--vault [\w-]+|--[a-z-]+|[A-Z]{3,}\b|[0-9a-f]{8}\b|friend-[0-9a-f]+\b|'?(?:/|s3:|friend:)[^\s;,']*[^\s;,'.:]'?))*)( && |; then: )?`)

// answers returns the flags that stand for the owner's answers on a terminal.
func answers(args []string) []string {
	if args[0] == "setup" {
		return []string{"--yes", "--no-schedule", "--no-notify"}
	}
	switch strings.Join(args[:min(2, len(args))], " ") {
	case "store add", "store replace", "vault change", "vault move", "offsite add":
		return []string{"--yes"}
	}
	return nil
}

// followHints plays an owner who does as he is told until all is well. It reports whether the story can go on.
func (w *world) followHints(readable []*item) bool {
	w.logf("== the owner follows the hints")
	w.owed = readable
	seen := map[string]int{}
	for t, steps := w.trouble(), 0; t.exists(); steps++ {
		hint := t.Plan.String()
		seen[hint]++
		if seen[hint] > mostRepeats || steps == mostSteps {
			w.found("the hints do not end the trouble: %s", t)
			return false
		}
		w.logf("-- %s", t)
		before := len(w.heard)
		r, followed := w.follow(t)
		if !followed || w.isOver {
			return false
		}
		w.followSuggestions(w.heard[min(before, len(w.heard)):]...)
		if t = troubleOf(r); !t.exists() {
			t = w.trouble()
		}
	}
	if lost := without(w.owed, w.fromVault(laptop)); len(lost) > 0 {
		w.found("%v could be recovered before the hints, and the vault lacks it after them", lost)
		return false
	}
	return true
}

// follow takes the first step that the owner can take.
func (w *world) follow(t trouble) (result, bool) {
	all := ways()
	all[""] = firstOf((*world).remount, (*world).typeNamed, (*world).askStatus)
	for _, r := range t.Plan {
		if take := all[r.Kind]; take != nil {
			if ended, followed := take(w, step{r, t}); followed {
				return ended, true
			}
		}
	}
	w.found("the hint names no step that the owner can take: %s", t)
	return result{}, false
}

// trouble returns the first thing that is wrong with the status, a backup or the copies.
func (w *world) trouble() trouble {
	if t := w.troubleOfStatus(); t.exists() {
		return t
	}
	if _, saved := w.backUp(); saved.code != 0 {
		return troubleOf(saved)
	}
	if len(w.offsite) == 0 {
		return trouble{}
	}
	r := w.run("offsite", "run")
	if k := w.keeper(); k != nil && r.code == 0 && !strings.Contains(r.text(), k.known+": complete as of") {
		r = w.run("offsite", "run", k.known) // a friend who is away fails only a run that names him
	}
	return troubleOf(r)
}

func (w *world) troubleOfStatus() trouble {
	w.switchOn()
	st, r := w.status()
	switch {
	case r.code == 0 && st.Verdict == "safe":
		return trouble{}
	case r.code == 0: // spare data is missing, which is no concern
		return trouble{r.reported.Verdict, r.args}
	case len(r.reported.Concerns) > 0:
		return trouble{r.reported.Concerns[0], r.args}
	}
	return troubleOf(r)
}

// troubleOf returns the error of a command with its remedies.
func troubleOf(r result) trouble {
	if r.code == 0 {
		return trouble{}
	}
	t := trouble{r.reported.Failure, r.args}
	t.Subject = fmt.Sprintf("%s ends with %d: %s", r.args[0], r.code, cmp.Or(t.Subject, r.text()))
	return t
}

func (w *world) places() (all []place) {
	for _, d := range w.holders {
		all = append(all, d)
	}
	for _, c := range w.offsite {
		all = append(all, c.place)
	}
	return all
}

// bringBack returns what is away and named. If nothing is named, it returns all that is away.
func (w *world) bringBack(s step) (result, bool) {
	meant := those(w.places(), func(p place) bool { return strings.Contains(s.trouble.String(), p.name()) })
	if len(meant) == 0 {
		meant = w.places()
	}
	meant = those(meant, func(p place) bool { return p.whereabouts() == away })
	for _, p := range meant {
		w.logf("%s comes back", p.name())
		w.switchOff()
		p.comeBack()
	}
	return result{}, len(meant) > 0
}

func (w *world) remount(s step) (result, bool) {
	meant := those(w.after().holders, func(d *disk) bool { return d.isReadOnly && strings.Contains(s.trouble.String(), d.at) })
	for _, d := range meant {
		w.switchOff()
		d.setReadOnly(false)
	}
	return result{}, len(meant) > 0
}

func (w *world) deleteFilms(s step) (result, bool) {
	if w.keepsFilms && s.trouble.Plan.Has(situation.AddDisk, situation.LargerDisk, situation.MakeRoomOnDisk) {
		return result{}, false
	}
	w.switchOff()
	return result{}, len(those(w.holders, (*disk).deleteFilms)) > 0
}

func (w *world) wait(s step) (result, bool) {
	w.switchOn()
	for range mostRounds {
		w.passHours()
		if !w.troubleOfStatus().Plan.Has(s.Kind) {
			return result{}, true
		}
	}
	w.found("waiting does not help: %s", s.trouble)
	w.isOver = true
	return result{}, true
}

func (w *world) commitWrites(step) (result, bool) {
	return w.withGateway(syscall.SIGTERM, func(string) {}), true
}

// deleteDamaged ends the story where friends have seats, since a deletion then takes weeks.
func (w *world) deleteDamaged(step) (result, bool) {
	var ids []string
	for _, d := range messages[damage](w, w.run("check", "--read-data", "--json"), "damage") {
		if slices.ContainsFunc(w.owed, func(it *item) bool { return strings.HasSuffix(d.Path, it.name) }) {
			w.found("the hint is to delete the snapshot of %s, which can be recovered", d.Path)
		}
		if d.SnapshotID != "" && !slices.Contains(ids, d.SnapshotID) {
			ids = append(ids, d.SnapshotID)
		}
	}
	if w.isOver = w.friends > 0; w.isOver || len(ids) == 0 {
		return result{}, w.isOver
	}
	w.backUp()
	return w.run(slices.Concat([]string{"forget"}, ids, []string{"--now", "--yes", "--phrase-file", w.kit()})...), true
}

// giveUp adds the flag by which a command goes on without some data. Otherwise it deletes what is lost.
func (w *world) giveUp(s step) (result, bool) {
	switch typed := remedy.Command(s.trouble.args); {
	case s.Command != nil:
		return w.typeIn(s)
	case typed[0] == "store":
		return w.typeCommand(s.trouble, typed.With("--accept-loss")), true
	case typed[0] == "vault":
		return w.typeCommand(s.trouble, typed.With("--switch-anyway")), true
	}
	return w.deleteDamaged(s)
}

// listLost is for an owner who has no other machine. It leaves a hint that gives the data up to its later steps.
func (w *world) listLost(s step) (result, bool) {
	if s.trouble.Plan.Has(situation.GiveUp) {
		return result{}, false
	}
	return w.deleteDamaged(s)
}

// askStatus follows the advice of status, where the hint of another command has nothing else.
func (w *world) askStatus(s step) (result, bool) {
	return result{}, s.trouble.args[0] != "status" && strings.Contains(s.String(), "holdfast status")
}

// typeIn runs the command of a step, and those of the later steps of its kind.
func (w *world) typeIn(s step) (r result, followed bool) {
	for _, same := range s.trouble.Plan {
		if same.Kind == s.Kind && same.Command != nil && r.code == 0 {
			r, followed = w.typeCommand(s.trouble, same.Command), true
		}
	}
	return r, followed
}

// mendingCommand finds a command that can end a trouble.
var mendingCommand = regexp.MustCompile(`holdfast (offsite (run|add|remove)|check|repair|backup|store (replace|add)|setup|vault (change|move))\b.*`)

// typeNamed is for a step that has only words.
func (w *world) typeNamed(s step) (result, bool) {
	return w.typeLine(s.trouble, mendingCommand.FindString(s.Text))
}

// typeLine runs the command with which a text begins, and those that are joined to it.
func (w *world) typeLine(t trouble, text string) (r result, followed bool) {
	for r.code == 0 {
		m := printedCommand.FindStringSubmatch(text)
		if m == nil {
			break
		}
		r, followed = w.typeCommand(t, strings.Fields(strings.ReplaceAll(m[1]+m[2], "'", ""))), true
		if m[3] == "" {
			break
		}
		text = text[len(m[0]):]
	}
	return r, followed
}

// typeCommand fills in a command, and runs it.
func (w *world) typeCommand(t trouble, command remedy.Command) (r result) {
	var args []string
	for _, word := range command {
		args = append(args, w.fillIn(word, t))
	}
	w.switchOn()
	if args[0] == "backup" {
		_, r = w.backUp()
	} else {
		r = w.run(append(args, answers(args)...)...)
	}
	if r.code == 0 {
		w.discardUnused()
	}
	return r
}

// movedIn returns the disks that a trouble names by a path which they no longer have.
func (w *world) movedIn(t trouble) []*disk {
	return those(w.after().holders, func(d *disk) bool { return d.former != "" && strings.Contains(t.String(), d.former) })
}

// useNewPath is of use only if a disk has come up elsewhere.
func (w *world) useNewPath(s step) (result, bool) {
	if slices.Contains(s.Command, "DIR") && len(w.movedIn(s.trouble)) == 0 {
		return result{}, false
	}
	return w.typeIn(s)
}

// fillIn replaces a placeholder. For a folder, the owner names a disk that has come up elsewhere, and otherwise buys one.
func (w *world) fillIn(word string, t trouble) string {
	switch word {
	case "KIT":
		return w.kit()
	case "FILE":
		return w.keyFile()
	case "PATH":
		return w.shop()
	case "NEW", "DIR", "LARGER":
		if moved := w.movedIn(t); len(moved) > 0 {
			return moved[0].at
		}
		return w.newStoreDisk().at
	}
	return word
}

// discardUnused throws away the disks that the store has given up, so that no recovery counts on them.
func (w *world) discardUnused() {
	list := w.run("store", "list", "--json").out
	for _, d := range those(w.holders, ofStore) {
		if strings.Contains(list, d.at) {
			d.former = ""
		}
		isListed := strings.Contains(list, cmp.Or(d.former, d.at))
		if !isListed && d.state != gone {
			w.logf("%s is thrown away", d)
			w.switchOff()
			d.discard()
		}
	}
}
