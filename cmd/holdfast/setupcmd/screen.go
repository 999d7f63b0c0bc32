package setupcmd

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"holdfast/app/messages"
	"holdfast/app/setup"
	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/visible"
)

// This file fits the first setup of a store on one screen. It shows the rules before they are fixed, leaves out the
// routine steps, and ends with the result and the next steps. A pipe and --json get every step.

// showsStoreOnTerminal reports whether a person watches the setup of this machine's own store.
func (s *session) showsStoreOnTerminal() bool {
	return s.plan.OnStore() && !s.JSON && cli.Terminal(s.Out)
}

// fitsOneScreen reports whether this run is that person's first.
func (s *installer) fitsOneScreen() bool {
	return s.session.showsStoreOnTerminal() && s.plan.Start == setup.StartNew && !s.plan.StartOver && !s.session.timers.Dry
}

// isRoutine reports whether the rules, the result or a next step say all that matters about a step.
func isRoutine(step string, st state) bool {
	switch step {
	case "store", "vault", "guardians", "job", "backup", "drill":
		return st != stateFailed
	case "notify", "schedule":
		return st == stateSkipped
	}
	return false
}

// showRulesBriefly shows all that a new vault fixes.
func (s *session) showRulesBriefly() {
	s.say("%s", s.timesText())
	s.showTimeRows()
	if past := s.longPast(); past.On() {
		s.say("The vault also keeps %s. Deleted or changed files take space for that long.", past.Keeping("backup"))
	}
	if len(s.plan.People) == 0 {
		s.say("Moving most of the store into a network needs guardians: people you trust.")
	}
}

// showsCaption reports whether progress bars will be drawn, with backupCaption above them.
func (s *session) showsCaption() bool {
	return s.showsStoreOnTerminal() && !s.Quiet && cli.Terminal(s.Err)
}

// backupCaption is shown while the first backup runs. That can take hours, and the kit must not wait for it.
func (s *session) backupCaption(doing string) []string {
	lines := []string{doing}
	if files := s.plan.Written.Files(); len(files) > 0 {
		lines = append(lines, "Meanwhile, print your recovery kit: "+files[0])
	}
	return lines
}

// urgency ranks a kind of next step, and the gravest is 0. Data that is not backed up comes first, then backups
// that could not be opened, and then backups that one event would destroy.
func urgency(kind string) int {
	if strings.HasPrefix(kind, "fix_") {
		return 0
	}
	switch kind {
	case "start_scheduler", "run_job", "test_notify", "dump", todoNoJob, todoNotResumed, todoSuddenLoss, "review":
		return 0
	case "print_kit", "delete_kit":
		return 1
	case "offsite":
		return 3
	case "notify":
		return 4
	case "run_drill":
		return 5
	}
	return 2
}

// showNextSteps lists what is left, gravest first. The two steps for the kit are shown as one.
func (s *installer) showNextSteps() {
	steps := slices.DeleteFunc(slices.Clone(s.session.left), func(t messages.Todo) bool {
		comesWithSchedule := t.Kind == "run_drill" && slices.Contains(s.session.broken, "schedule")
		return t.Kind == "delete_kit" || comesWithSchedule
	})
	slices.SortStableFunc(steps, func(a, b messages.Todo) int { return cmp.Compare(urgency(a.Kind), urgency(b.Kind)) })
	if len(steps) > 0 {
		s.session.say("What you still have to do:")
	}
	for i, t := range steps {
		switch t.Kind {
		case "print_kit":
			s.session.showNumbered(i+1, "Print the kit, the key to your data, and keep it in another building:", t.Items)
			s.session.line("   Then remove it from this machine: %v", remedy.Command{"vault", "paper", "--printed"})
		case "offsite":
			s.session.showNumbered(i+1, s.session.Sprintf("Fire or ransomware here would end all backups. Keep a copy at a friend, in a bucket or on a disk. To see how: %v",
				remedy.Command{"offsite", "add", "--help"}), nil)
		default:
			s.session.showNumbered(i+1, t.Message, t.Items)
		}
	}
}

func (s *session) showNumbered(number int, text string, items []string) {
	for _, line := range prose.Fold(fmt.Sprintf("%d. %s", number, visible.Text(text)), "   ", s.Width()) {
		s.line("%s", line)
	}
	for _, item := range items {
		s.line("     %s", item)
	}
}
