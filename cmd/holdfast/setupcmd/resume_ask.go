package setupcmd

import (
	"context"
	"errors"
	"os/exec"
	"slices"
	"strings"

	"holdfast/app/setup"
	"holdfast/internal/notify"
	"holdfast/internal/prose"
	"holdfast/internal/typed"
	"holdfast/internal/visible"
	"holdfast/recovery/resume"
	"holdfast/recovery/settings"
)

// This file holds the dialogue about a lost machine's settings.

const rehearsal = "This is a rehearsal, so nothing is taken over."

// The answers about an item.
const (
	answerYes   = "yes"
	answerLater = "later"
	answerNever = "never"
	answerNone  = "none" // for a value
)

// offerMachine shows what is open of the record's machine at an index. Only a person can accept any of it.
func (s *resumer) offerMachine(ctx context.Context, index int, l resume.Lost) (err error) {
	open := l.Open(s.plan.Successor().SettingsHere())
	if !s.session.asks(true) { // setup is about to make jobs for the typed paths, which may be all that is open
		open = slices.DeleteFunc(open, s.plan.Successor().IsAboutToBeMade)
	}
	if len(open) == 0 {
		return nil
	}
	s.introduce(l, open)
	if !s.session.asks(true) {
		for _, item := range open {
			s.showItem(item)
		}
		s.session.line("")
		return nil
	}
	if !l.IsGone() {
		if l.Replaced, err = s.session.confirmOr(ctx, "Is "+l.Name()+" gone for good, and does this machine replace it?", "no"); err != nil {
			return err
		}
		if !l.Replaced {
			s.session.step(resumeStepName, stateSkipped, rehearsal)
			return nil
		}
		if err := s.plan.Successor().Book().Update(func(r *resume.Record) { r.Machines[index].Replaced = true }); err != nil {
			return err
		}
	}
	for _, item := range open {
		if err := s.offerItem(ctx, item, l.Drafted); err != nil {
			return err
		}
	}
	return nil
}

func (s *resumer) introduce(l resume.Lost, open []resume.Item) {
	s.session.say("\nThe machine %s%s last stored something on %s. It had: %s.", l.Name(), prose.Mark(l.Revoked, ", which is revoked,"),
		typed.FormatTime(l.Last), resume.Titles(open))
	if l.Drafted {
		s.session.say("The vault lacks its settings, so these jobs are drafted from its snapshots. Its commands, schedules, alarm routes, off-site copies and access keys are unknown.")
	} else {
		s.session.say("These settings date from %s. After a break-in, a thief may have written them; --as-of TIME shows earlier ones.", typed.FormatTime(l.Changed))
	}
}

func (s *resumer) showItem(item resume.Item) {
	s.session.line("")
	for _, line := range item.Lines() {
		s.session.line("  %s", line)
	}
}

// offerRules shows the rules that the new jobs inherit, before they store anything.
func (s *resumer) offerRules(ctx context.Context) error {
	heirs := slices.DeleteFunc(s.plan.Successor().Heirs(), func(h setup.Heir) bool { return len(h.Rules) == 0 })
	if len(heirs) == 0 {
		return nil
	}
	s.session.say("\nAn earlier machine had these exclusions and keep rules, and the new jobs get them. Read them, since a thief may have written them.")
	for _, h := range heirs {
		item := resume.Item{Jobs: []settings.Job{{Name: h.Name, Keys: h.Rules.With("paths", h.Paths...)}}}
		s.showItem(item)
		s.session.Record(stepMessage{Step: "rules", State: stateDone, Message: strings.Join(item.Lines(), "\n")})
	}
	if !s.session.asks(true) {
		s.session.say("\nWith --decline rules, setup adds jobs without them. To change them later, edit %s.", s.plan.Draft.File)
		return nil
	}
	s.session.line("")
	accepted, err := s.session.confirmOr(ctx, "Apply these rules? Type no to go without them", answerYes)
	if !accepted {
		s.plan.Decline = append(s.plan.Decline, setup.DeclineRules)
	}
	return err
}

// showReviewed shows in a dry run what --resume would take over.
func (s *resumer) showReviewed() {
	items := slices.DeleteFunc(resume.ItemsOf(s.reviewed.Settings), func(item resume.Item) bool { return slices.Contains(s.plan.Decline, item.ID) })
	if len(items) == 0 {
		return
	}
	s.session.say("\nTo be resumed from %s: %s.", s.plan.ReviewedFile, resume.Titles(items))
	for _, item := range items {
		s.showItem(item)
	}
}

func (s *resumer) offerItem(ctx context.Context, item resume.Item, drafted bool) error {
	if item.Omitted > 0 {
		return nil
	}
	s.showItem(item)
	answer := answerLater
	err := s.session.ask(ctx, "Resume "+item.Title+"? Type yes, later or never", &answer, func(text string) error {
		if !slices.Contains([]string{answerYes, "y", answerLater, "no", "n", answerNever}, strings.ToLower(text)) {
			return errors.New("type yes, later or never")
		}
		return nil
	})
	switch answer = strings.ToLower(answer); {
	case err != nil:
		return err
	case answer == answerNever:
		s.session.step(resumeStepName, stateSkipped, "Declined: %s.", item.Title)
		s.plan.Decline = append(s.plan.Decline, item.ID)
		return s.plan.Successor().Finish(item.ID)
	case answer != answerYes && answer != "y":
		return nil
	case item.HasLog(): // none of its values is needed
		return s.resumeItem(ctx, item, drafted)
	}
	if len(item.Jobs) > 0 && item.Jobs[0].Stream() != "" {
		if loaded, err := s.session.confirmOr(ctx, "Have you loaded its last dump into the database?", "no"); !loaded {
			s.session.step(resumeStepName, stateSkipped, "Load it first, or the dump of an empty database would become the newest.")
			return err
		}
	}
	if len(item.Jobs) > 0 {
		j := item.Jobs[0]
		j.Keys, err = s.askSecrets(ctx, j.Keys)
		item.Jobs = []settings.Job{j}
	} else {
		item.Notify, err = s.askSecrets(ctx, s.plan.Successor().WithFlaggedRoutes(item.Notify))
	}
	if err != nil {
		return err
	}
	return s.resumeItem(ctx, item, drafted)
}

// askSecrets asks for the values of accepted keys that have not travelled, and for files with secrets that are gone.
func (s *resumer) askSecrets(ctx context.Context, keys settings.Keys) (_ settings.Keys, err error) {
	for _, k := range keys {
		var answer string
		switch {
		case k.Withheld:
			s.session.say("The value of %s was not stored, because it may hold a secret.%s", k.Name,
				prose.Mark(len(k.Values) > 0, " It began with "+visible.Text(strings.Join(k.Values, " "))))
			answer, err = s.askWithheld(ctx, k.Name)
		case k.IsRoute() && strings.HasSuffix(k.Name, "-file") && checkSecretFile(strings.Join(k.Values, "")) != nil:
			err = s.session.ask(ctx, "A file with the secret for "+k.Name+", or Enter for later", &answer, checkSecretFile)
			answer = prose.Mark(answer != "", typedPath(answer))
		}
		switch {
		case err != nil:
			return nil, err
		case answer == answerNone:
			keys = keys.Without(k.Name)
		case answer != "" && k.Name == "command":
			keys = keys.With(k.Name, commandWords(answer)...)
		case answer != "":
			keys = keys.With(k.Name, answer)
		}
	}
	return keys, nil
}

// askWithheld reads a value without echo. It is empty if the owner leaves it for later.
func (s *resumer) askWithheld(ctx context.Context, key string) (answer string, err error) {
	isURL := key == "notify.webhook" || strings.HasPrefix(key, "notify.ping-")
	for {
		err = s.session.AskHidden(ctx, "Type it, "+answerNone+" to do without, or Enter for later", func(text string) error {
			answer = strings.TrimSpace(text)
			return nil
		})
		if err != nil || !isURL || answer == "" || answer == answerNone {
			return answer, err
		}
		if notify.CheckURL(answer) == nil {
			return answer, nil
		}
		s.session.say("That is no URL. It begins with https://.")
	}
}

func checkSecretFile(file string) error {
	return notify.Config{PasswordFile: prose.Mark(file != "", typedPath(file))}.CheckFiles()
}

// commandWords returns the program and arguments for a typed line. Where bash is there, a pipe cannot hide a failed dump.
func commandWords(line string) []string {
	if !strings.ContainsAny(line, "|&;<>()$`'\"*?~") && !strings.Contains(strings.Fields(line)[0], "=") {
		return strings.Fields(line)
	}
	if _, err := exec.LookPath("bash"); err == nil {
		return []string{"bash", "-o", "pipefail", "-c", line}
	}
	return []string{"sh", "-c", line}
}
