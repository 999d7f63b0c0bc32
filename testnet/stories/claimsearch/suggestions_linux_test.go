//go:build slow

package claimsearch

import (
	"regexp"
	"slices"
	"strings"
)

// This file follows what commands print after a success.
//
// The invariant: such a command costs no item that the vault or a copy in use has, and no file of the next backup.

// suggestion is one kind of command that a success can name. Follow is nil if the owner has no occasion for it.
type suggestion struct {
	pattern string
	follow  func(w *world, command string)
}

func allSuggestions() []suggestion {
	return []suggestion{
		{`--other-branch`, nil}, // keepBranch makes that choice
		{`^holdfast offsite keep .*--end`, (*world).typeAtKeeper},
		{`^holdfast (config change|offsite (run|check|remove)|check|repair|store (list|free)|vault move --late)\b`, (*world).typeSuggested},
		{`^holdfast (status|snapshots|news|doctor|drill|run|vault paper)\b`, nil},             // they are routine, or need a printer
		{`^holdfast (offsite (add|keep)|store add|s3 key add|network|guardian|setup)\b`, nil}, // they need more disks, people or answers
		{`^holdfast rewrite\b`, nil}, // the owner has no file to take out
		{`^holdfast recover\b`, nil}, // it is for the kit, and the judge has its own
	}
}

// suggestedCommand matches a command up to the end of its line or clause.
var suggestedCommand = regexp.MustCompile(`holdfast [a-z][^\n;"]*`)

// followSuggestions runs the commands that successes have printed. An unknown one fails the test.
func (w *world) followSuggestions(printed ...result) {
	var steps []func()
	for _, r := range those(printed, func(r result) bool { return r.code == 0 && !slices.Contains(r.args, "--json") }) {
		for _, command := range suggestedCommand.FindAllString(r.out+r.said, -1) {
			all := allSuggestions()
			switch i := slices.IndexFunc(all, func(s suggestion) bool { return regexp.MustCompile(s.pattern).MatchString(command) }); {
			case i < 0:
				w.found("holdfast %s suggests an unknown step: %s", r.args[0], command)
			case all[i].follow != nil:
				steps = append(steps, func() { all[i].follow(w, command) })
			}
		}
	}
	if len(steps) == 0 {
		return
	}
	before := w.holdings()
	for _, step := range steps {
		step()
	}
	after := w.holdings()
	for name, items := range before {
		if now, isInUse := after[name]; isInUse && len(without(items, now)) > 0 {
			w.found("a suggested step has cost %s %v", name, without(items, now))
		}
	}
	if it, saved := w.backUp(); saved.code == 0 && !slices.Contains(w.fromVault(laptop), it) {
		w.found("after a suggested step, a backup leaves %v out", it)
	}
}

// holdings returns what the vault and each copy in use bring back, by their names.
func (w *world) holdings() map[string][]*item {
	w.switchOn()
	all := map[string][]*item{"the vault": w.fromVault(laptop)}
	t, end := w.beginTrial()
	for _, c := range w.offsite {
		all[c.name()] = t.fromCopy(w.kit(), c)
	}
	end()
	w.switchOn()
	return all
}

func (w *world) typeSuggested(command string) {
	if r, _ := w.typeLine(trouble{}, command); r.code == usageError {
		w.found("a suggested command does not work as printed: %s", r)
	}
}

const usageError = 64

// typeAtKeeper has the friend type a command, if he still keeps a copy in use.
func (w *world) typeAtKeeper(command string) {
	if k := w.keeper(); k != nil {
		m := printedCommand.FindStringSubmatch(command)
		w.runOn(k.machine, append(strings.Fields(m[1]+m[2]), "--yes")...)
	}
}
