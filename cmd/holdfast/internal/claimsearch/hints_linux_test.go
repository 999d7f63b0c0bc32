//go:build slow

package claimsearch

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"syscall"
)

const (
	mostSteps   = 16 // for three faults together
	mostRepeats = 2  // of one hint for one trouble
	mostRounds  = 12 // of three hours each; a silent holder gets a day
)

// trouble is what the owner reads. The zero value is none.
type trouble struct{ subject, hint string }

func (t trouble) String() string { return t.subject + "; next: " + t.hint }

// advice is one kind of step that a hint can name. Follow reports false if the owner cannot take it. Otherwise it
// returns the result of the command that it has run, if any.
type advice struct {
	pattern string
	follow  func(w *world, t trouble, match []string) (result, bool)
}

// allAdvice is in the order in which the owner tries it: what is harmless comes first.
func allAdvice() []advice {
	return []advice{
		{`holdfast offsite run (\S+) --other-branch show`, (*world).keepBranch},
		{`plug in|mount the disk|bring back|at the provider|gone for good|when more (nodes|operators)`, (*world).bringBack},
		{`ask your friend to switch the machine on`, ofKeeper((*keeper).switchOn)},
		{`line of holdfast offsite keep (--address-line|--new-line).* holdfast offsite add LINE`, ofKeeper((*keeper).sendLine)},
		{`more room: holdfast offsite keep --offer`, ofKeeper((*keeper).offerMore)},
		{`whose clock is wrong, and set it; then: (holdfast offsite run)`, ofKeeper((*keeper).setClock)},
		{`if he keeps this space after all: (holdfast offsite run)`, ofKeeper((*keeper).replaceDisk)},
		{`add another copy, and then: (holdfast offsite remove.*)`, ofKeeper((*keeper).giveUp)},
		{`read-only`, (*world).remount},
		{`delete other files|make room there|free space there|for more space`, (*world).deleteFilms},
		{`while it rebuilds|time to repair`, (*world).wait},
		{`run holdfast serve s3`, (*world).commitWrites},
		{`delete the damaged snapshots`, (*world).deleteDamaged},
		{`(\S+) is in the way; move it aside, or delete it`, (*world).deleteFolder},
		{`another path now: (holdfast store add DIR)`, (*world).typeIfMoved},
		{`(holdfast (?:offsite (?:run|add|remove)|check|backup).*)`, (*world).typeIn},
		{`gone for good: (holdfast vault move.*)`, (*world).typeIn},
		{`use it (?:t?here): (holdfast store add.*)`, (*world).typeIn},
		{`(holdfast (?:store replace|setup|vault change|vault move).*)`, (*world).typeIn},
		{`(holdfast store add.*)`, (*world).typeIn},
	}
}

// printedCommand matches a command with its flags, placeholders, IDs and addresses, and the words that join it to another one.
var printedCommand = regexp.MustCompile(`^holdfast ((?:offsite|store|vault) [a-z]+|[a-z]+)` +
	`((?: (?:--vault [\w-]+|--[a-z-]+|[A-Z]{3,}\b|[0-9a-f]{8}\b|friend-[0-9a-f]+\b|'?(?:/|s3:|friend:)[^\s;,']*[^\s;,'.:]'?))*)( && |; then: )?`)

// answers returns the flags that stand for the owner's answers on a terminal.
func answers(verb string) []string {
	switch verb {
	case "setup":
		return []string{"--yes", "--no-schedule", "--no-notify"}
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
	for t, steps := w.trouble(), 0; t != (trouble{}); steps++ {
		if seen[t.hint]++; seen[t.hint] > mostRepeats || steps == mostSteps {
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
		if t = troubleOf(w, r); t == (trouble{}) {
			t = w.trouble()
		}
	}
	if lost := without(w.owed, w.fromVault(laptop)); len(lost) > 0 {
		w.found("%v could be recovered before the hints, and the vault lacks it after them", lost)
		return false
	}
	return true
}

func (w *world) follow(t trouble) (result, bool) {
	for _, a := range allAdvice() {
		if match := regexp.MustCompile(a.pattern).FindStringSubmatch(t.String()); match != nil {
			if r, followed := a.follow(w, t, match); followed {
				return r, true
			}
		}
	}
	w.found("the hint is unknown, or names no step that the owner can take: %s", t)
	return result{}, false
}

// trouble returns the first thing that is wrong with the status, a backup or the copies.
func (w *world) trouble() trouble {
	if t := w.troubleOfStatus(); t != (trouble{}) {
		return t
	}
	if _, saved := w.backUp(); saved.code != 0 {
		return troubleOf(w, saved)
	}
	if len(w.offsite) == 0 {
		return trouble{}
	}
	r := w.run("offsite", "run")
	if k := w.keeper(); k != nil && r.code == 0 && !strings.Contains(r.text(), k.known+": complete as of") {
		r = w.run("offsite", "run", k.known) // a friend who is away fails only a run that names him
	}
	return troubleOf(w, r)
}

func (w *world) troubleOfStatus() trouble {
	w.switchOn()
	st, r := w.status()
	if r.code == 0 && st.Verdict == "safe" {
		return trouble{}
	} else if r.code == 0 { // spare data is missing, and only the text has a next step
		line, _, _ := strings.Cut(w.run("status").out, "\n")
		subject, hint, _ := strings.Cut(line, "; next: ")
		if hint == "" && strings.Contains(line, "every byte is there") { // it was repaired just now
			return trouble{}
		}
		return trouble{subject, hint}
	}
	if len(st.Concerns) > 0 {
		return trouble{st.Concerns[0].Subject, st.Concerns[0].Next}
	}
	return troubleOf(w, r)
}

// troubleOf returns the error of a command with its hint.
func troubleOf(w *world, r result) trouble {
	if r.code == 0 {
		return trouble{}
	}
	for _, m := range messages[struct {
		Error struct{ Message, Hint string }
	}](w, r, "exit_error") {
		return trouble{m.Error.Message, m.Error.Hint}
	}
	said := strings.Join(strings.Fields(r.said), " ")
	subject, hint, _ := strings.Cut(said[max(0, strings.LastIndex(said, "error: ")):], " hint: ")
	return trouble{fmt.Sprintf("%s ends with %d: %s", r.args[0], r.code, subject), hint}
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
func (w *world) bringBack(t trouble, _ []string) (result, bool) {
	meant := those(w.places(), func(p place) bool { return strings.Contains(t.String(), p.name()) })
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

func (w *world) remount(t trouble, _ []string) (result, bool) {
	meant := those(w.after().holders, func(d *disk) bool { return d.isReadOnly && strings.Contains(t.String(), d.at) })
	for _, d := range meant {
		w.switchOff()
		d.setReadOnly(false)
	}
	return result{}, len(meant) > 0
}

func (w *world) deleteFilms(t trouble, _ []string) (result, bool) {
	if w.keepsFilms && regexp.MustCompile(`holdfast store (add|replace)`).MatchString(t.hint) {
		return result{}, false
	}
	w.switchOff()
	return result{}, len(those(w.holders, (*disk).deleteFilms)) > 0
}

func (w *world) wait(t trouble, match []string) (result, bool) {
	w.switchOn()
	for range mostRounds {
		if w.passHours(); !strings.Contains(w.troubleOfStatus().hint, match[0]) {
			return result{}, true
		}
	}
	w.found("waiting does not help: %s", t)
	w.isOver = true
	return result{}, true
}

func (w *world) commitWrites(trouble, []string) (result, bool) {
	return w.withGateway(syscall.SIGTERM, func(string) {}), true
}

// deleteDamaged ends the story where friends have seats, since a deletion then takes weeks.
func (w *world) deleteDamaged(trouble, []string) (result, bool) {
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

func (w *world) deleteFolder(_ trouble, match []string) (result, bool) {
	w.found("the hints end in the advice to delete %s, which the store needs", match[1])
	w.isOver = true
	return result{}, true
}

// typeIn runs a command as it is printed, and those that are joined to it.
func (w *world) typeIn(t trouble, match []string) (r result, followed bool) {
	for text := match[1]; r.code == 0; {
		m := printedCommand.FindStringSubmatch(text)
		if m == nil {
			break
		}
		args := strings.Fields(strings.ReplaceAll(m[1]+m[2], "'", ""))
		for i, word := range args {
			args[i] = w.fillIn(word, t)
		}
		if w.switchOn(); m[1] == "backup" {
			_, r = w.backUp()
		} else {
			r = w.run(append(args, answers(m[1])...)...)
		}
		if followed, text = true, text[len(m[0]):]; m[3] == "" {
			break
		}
	}
	if r.code == 0 {
		w.discardUnused()
	}
	return r, followed
}

// movedIn returns the disks that a trouble names by a path which they no longer have.
func (w *world) movedIn(t trouble) []*disk {
	return those(w.after().holders, func(d *disk) bool { return d.former != "" && strings.Contains(t.String(), d.former) })
}

func (w *world) typeIfMoved(t trouble, match []string) (result, bool) {
	if len(w.movedIn(t)) == 0 {
		return result{}, false
	}
	return w.typeIn(t, match)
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
