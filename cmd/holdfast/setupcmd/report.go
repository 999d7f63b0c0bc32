package setupcmd

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/system/shell"
	"holdfast/ledger"
	"holdfast/recovery/paper"
	"holdfast/vault/jobs"
)

// state is how a step has ended.
type state string

const (
	stateDone    state = "done"
	statePresent state = "present" // an earlier run, or another command, has done it
	stateSkipped state = "skipped"
	stateFailed  state = "failed"
)

// report is what the steps have found and left.
type report struct {
	saved  bool     // every job has a snapshot
	idle   bool     // the timers are installed, and their scheduler does not run
	broken []string // the steps that have failed, apart from the backup
	left   []messages.Todo
}

func (s *session) step(name string, st state, format string, args ...any) {
	s.Record(stepMessage{Step: name, State: st, Message: fmt.Sprintf(format, args...)})
	if !s.brief || !isRoutine(name, st) {
		s.say(format, args...)
	}
}

// failed reports a step whose failure does not stop the others. Cure are commands that fix the cause.
func (s *session) failed(name, verdict string, err error, cure ...string) {
	s.step(name, stateFailed, "%s: %s", verdict, prose.Cut(prose.OneLine(jobs.Redact(err.Error())), 400))
	s.broken = append(s.broken, name)
	s.todo("fix_"+name, verdict+". Fix the cause that is named above, and run setup again.", cure...)
}

func (s *session) todo(kind, text string, items ...string) {
	s.left = append(s.left, messages.Todo{Kind: kind, Message: text, Items: prose.ListOf(items)})
}

// namedConfig returns holdfast.toml if it is not in its usual place.
func (s *session) namedConfig() string {
	if s.plan.Draft.File == filepath.Join(s.plan.Home.Dir, jobs.FileName) {
		return ""
	}
	return s.plan.Draft.File
}

// command returns a command line of this program that reads the same holdfast.toml.
func (s *session) command(words ...string) string {
	if file := s.namedConfig(); file != "" {
		words = append(words, "--config", shell.Quote(file))
	}
	return strings.Join(append([]string{"holdfast"}, words...), " ")
}

// conclude prints the summary, also after a failure: the kit has to be printed in any case.
func (s *installer) conclude(err error) error {
	s.session.left = append(s.session.papersLeft(), s.session.left...)
	if err == nil && len(s.session.broken) > 0 {
		verdict := "your files are backed up, but"
		if len(s.plan.JobNames) == 0 {
			verdict = "no job backs up this machine, and"
		}
		err = exit.WithHint(errors.New(verdict+" these steps have failed: "+strings.Join(s.session.broken, ", ")), exit.Attention,
			"fix the cause and run the same command again: it does only what is missing")
	}
	err = cmp.Or(err, s.copyLacks)
	if s.session.JSON {
		s.session.Emit(messages.SetupEnd{
			Name: s.plan.Name, Vault: s.plan.ID.String(), Complete: err == nil, Saved: s.session.saved, Config: s.plan.Draft.File,
			Jobs: prose.ListOf(s.plan.JobNames), Todo: append([]messages.Todo{}, s.session.left...), Open: openTodo(s.session.left),
		})
		return err
	}
	if s.session.brief && s.session.saved {
		s.session.say("The first snapshot of %s is saved.", prose.Some(s.plan.Sources.Paths))
	} else {
		s.session.line("")
	}
	if err == nil && openTodo(s.session.left) == "" {
		s.session.say("Setup is complete. To check on your backups: %v", remedy.Command{"status"})
	} else {
		s.session.say("Setup is NOT complete.")
	}
	if s.session.showsStoreOnTerminal() {
		s.showNextSteps()
		return err
	}
	if len(s.session.left) > 0 {
		s.session.say("\nWhat you still have to do:")
	}
	s.session.showTodo(s.session.left)
	return err
}

// openTodo returns the kind of the gravest todo that leaves a set-up incomplete; empty if there is none.
func openTodo(all []messages.Todo) string {
	for _, kind := range []string{todoSuddenLoss, todoNoJob, todoNotResumed, todoUnfinished, todoNarrow} {
		if slices.ContainsFunc(all, func(t messages.Todo) bool { return t.Kind == kind }) {
			return kind
		}
	}
	return ""
}

func (s *session) showTodo(all []messages.Todo) {
	for i, t := range all {
		s.say("%d. %s", i+1, t.Message)
		for _, item := range t.Items {
			s.line("     %s", item)
		}
	}
}

// papersLeft says what to do with the kit and the cards, by the files that are there now. It asks no node.
func (s *session) papersLeft() []messages.Todo {
	p, err := s.plan.Home.Load(s.writtenVault())
	if err != nil || p.Vault != s.plan.Written.Vault {
		return nil
	}
	charter := s.plan.Charter
	if !s.plan.ID.Defined() {
		charter, _ = p.FirstCharter() // the vault was not opened, and that error is reported
	}
	return s.papersOf(charter)
}

func (s *session) papersOf(charter ledger.Charter) (all []messages.Todo) {
	if files := s.plan.Written.Files(); len(files) > 0 {
		what := "the kit"
		if files[0] == paper.PagePath(s.plan.Written.File) {
			what = "the kit's page"
		}
		all = append(all,
			messages.Todo{Kind: "print_kit", Message: "Print " + what + ", and keep it in another building:", Items: files[:1]},
			messages.Todo{Kind: "delete_kit", Message: "Then remove these secret files with \"holdfast vault paper --printed\":", Items: files})
	}
	if cards := s.plan.Written.Cards(s.plan.Name, charter); len(cards) > 0 {
		all = append(all, messages.Todo{Kind: "hand_out_cards", Message: "Give each guardian their card, which says what to do:", Items: cards})
	}
	return all
}

// announcePapers ends the step kit. The first backup can take hours, and the kit must not wait for it.
func (s *session) announcePapers(st state, verdict string) {
	left := s.papersLeft()
	s.Record(stepMessage{"kit", st, verdict, left})
	if s.showsCaption() { // see backupCaption
		return
	}
	s.say("%s Do this now, while setup goes on:", verdict)
	s.showTodo(left)
	s.line("")
}
