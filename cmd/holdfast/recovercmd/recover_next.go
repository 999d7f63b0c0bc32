package recovercmd

import (
	"cmp"
	"context"
	"os"
	"slices"
	"strings"

	"holdfast/app/messages"
	"holdfast/app/move"
	"holdfast/cmd/holdfast/fromcopy"
	"holdfast/cmd/holdfast/restoring"
	"holdfast/internal/prose"
	"holdfast/internal/system/shell"
	"holdfast/internal/typed"
	"holdfast/store/seats"
	"holdfast/vault"
)

// This file holds the commands with which a recovery ends.

// The kinds of steps.
const (
	stepPutBack = "put_back"
	stepLoad    = "load_dump"
	stepJoin    = "join"
	stepMove    = "move"
	stepSetup   = "setup"
)

// printNext prints the plan's own steps and then the last ones, if the files are restored.
func (p *plan) printNext(last []messages.NextStep) {
	if !p.restored {
		return
	}
	for _, step := range slices.Concat(p.incident.first, p.steps, last, p.incident.last) {
		restoring.PrintStep(p.App, step)
	}
}

const resumeText = "To resume the backups and all else that the lost machine did, run:"

// repeated returns a flag before each of its values that is not empty.
func repeated(flag string, values ...string) (args []string) {
	for _, v := range values {
		if v != "" {
			args = append(args, flag, v)
		}
	}
	return args
}

func commandOf(args ...[]string) string {
	return shell.Words(append([]string{"holdfast"}, slices.Concat(args...)...)...)
}

// kitFlag asks for the words again if they were typed.
func (f recoverFlags) kitFlag() []string { return repeated("--phrase-file", cmp.Or(f.phrase, "-")) }

func (f recoverFlags) hasKit() bool {
	return len(f.plan.secrets.Shares)+len(f.shares)+len(f.guardians) == 0
}

// setupSteps follow a recovery from the nodes of a network or of a store.
func (f recoverFlags) setupSteps(ctx context.Context, s *vault.Session) []messages.NextStep {
	var which []string
	if names, _ := s.Replica.Home.Names(); len(names) > 1 {
		which = repeated("--vault", s.Replica.Profile.Name)
	}
	if st, stopped := move.StoppageOf(ctx, s); stopped {
		return f.stoppedSteps(st, which)
	}
	if !f.hasKit() {
		return []messages.NextStep{
			{Kind: stepMove, Text: "Without the kit, backups need a new vault. This carries everything into one:", Command: commandOf([]string{"vault", "move"}, which)},
			{Kind: stepSetup, Text: resumeText, Command: commandOf([]string{"setup"}, which)},
		}
	}
	where := repeated("--store", f.store...)
	if len(where) == 0 {
		where = repeated("--bootstrap", f.bootstrap...)
	}
	return []messages.NextStep{{Kind: stepSetup, Text: resumeText, Command: commandOf([]string{"setup"}, f.kitFlag(), where, which)}}
}

// stoppedSteps follow a recovery from a vault without a quorum. Setup saves today's files before it carries the history.
func (f recoverFlags) stoppedSteps(st move.Stoppage, which []string) (steps []messages.NextStep) {
	text := "The vault can be read, but " + st.String() + ". If the nodes of " + prose.Some(st.Silent) + " are only off, have them started. "
	if st.MustJoin {
		steps = append(steps, messages.NextStep{Kind: stepJoin, Text: text + "A new vault needs a place in the network. If you have your node's saved keys, skip this step: setup asks for them. " +
			"Otherwise ask an operator for an invitation, and run:", Command: move.Joining().Command.String()})
		text = ""
	}
	how := []string{"--move"}
	if f.hasKit() {
		how = slices.Concat(f.kitFlag(), repeated("--bootstrap", f.bootstrap...))
		text += "If nodes are gone for good, setup offers a new vault, as holdfast vault move does. "
	} else {
		text += "If the quorum returns, run holdfast vault move first. Otherwise setup makes the new vault. "
	}
	return append(steps, messages.NextStep{Kind: stepSetup, Text: text + resumeText, Command: commandOf([]string{"setup"}, how, which)})
}

// copySteps follow a recovery from an off-site copy. They propose the kit's disks for the new store.
func (f offlineFlags) copySteps(c *fromcopy.Copy) []messages.NextStep {
	holdsStore := func(dir string) bool { _, err := os.Stat(seats.Folder{Path: dir}.Dir()); return err == nil }
	disks, which := f.plan.secrets.Kit.Disks, "Mount empty disks at the folders of --store, or name others."
	if len(disks) == 0 || slices.ContainsFunc(disks, holdsStore) {
		disks, which = []string{"DIR"}, "For DIR, name an empty folder; in a network that this machine has joined, leave --store out."
	}
	asOf := f.offsite.AsOf
	if asOf != "" && !strings.Contains(asOf, "-") { // an age would mean a later time by then
		asOf = typed.FormatTime(c.AsOf)
	}
	from := slices.Concat(repeated("--from-offsite", c.Named(f.offsite)), repeated("--key-file", f.offsite.KeyFile),
		repeated("--as-of", asOf), repeated("--branch", f.offsite.Branch), repeated("--copy-to", f.copyTo), repeated("--store", disks...))
	const reserve = 2 * seats.LedgersReserve // no store is made on a disk with less
	size := prose.FormatSize(c.SizeWithout(nil)*seats.Count/seats.Readable + reserve)
	text := "The backups need a new store of about " + size + ". " + which + " "
	if f.hasKit() {
		return []messages.NextStep{{Kind: stepSetup, Text: text + resumeText, Command: commandOf([]string{"setup"}, f.kitFlag(), from)}}
	}
	return []messages.NextStep{
		{Kind: stepMove, Text: text + "This fills it:", Command: commandOf([]string{"vault", "move"}, repeated("--share", f.shares...), from)},
		{Kind: stepSetup, Text: resumeText, Command: commandOf([]string{"setup"})},
	}
}

// newVaultSteps follow a recovery from the disks of dead nodes, whose vault takes no more backups.
func (p *plan) newVaultSteps() []messages.NextStep {
	var paths []string
	for _, s := range p.sources {
		if s.chosen {
			paths = append(paths, s.old)
		}
	}
	if len(paths) == 0 {
		paths = []string{"PATH"}
	}
	text := "If these disks will not run again, the backups need a new vault. For DIR, name an empty folder:"
	return []messages.NextStep{{Kind: stepSetup, Text: text, Command: commandOf([]string{"setup"}, paths, []string{"--store", "DIR"})}}
}
