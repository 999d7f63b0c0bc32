package setupcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"holdfast/app/messages"
	"holdfast/app/setup"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/internal/notify"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/store/seats"
)

func (s *session) openQuestions() []messages.Question {
	var times []string
	for _, t := range waitingTimes {
		if !s.given(t.flag) {
			times = append(times, "--"+t.flag)
		}
	}
	worded := map[setup.Question]messages.Question{
		setup.AskOperators: {ID: "operators", Flags: "--operator"},
		setup.AskGuardians: {ID: "guardians", Flags: "--guardian or --no-guardians"},
		setup.AskKit:       {ID: "kit", Flags: "--kit"},
		setup.AskSchedule:  {ID: "schedule", Flags: "--schedule or --no-schedule"},
		setup.AskNotify:    {ID: "notify", Flags: "--mail, --webhook, --exec or --no-notify"},
		setup.AskTimes:     {ID: "times", Flags: strings.Join(times, ", ")},
	}
	open := []messages.Question{}
	for _, q := range s.plan.Questions() {
		open = append(open, worded[q])
	}
	return open
}

func (s *session) puts(q setup.Question) bool { return s.asks(slices.Contains(s.plan.Questions(), q)) }

// decide settles every question, or fails. It makes nothing.
func (s *installer) decide(ctx context.Context) error {
	if err := cmp.Or(s.checkKits(), s.checkAdditions(), s.session.refused(s.plan.CheckRestored())); err != nil {
		return err
	}
	if s.plan.Start == setup.StartNew {
		named := !s.session.puts(setup.AskGuardians) || s.plan.Threshold < 2 // or else the dialogue names them, and checks
		if err := s.plan.CheckGuardians(); err != nil && named {
			return exit.BadValue("guardian", err)
		}
	}
	if s.plan.Start == setup.StartNew && !s.plan.OnStore() {
		if err := s.session.survey(ctx); err != nil {
			return err
		}
	}
	if err := cmp.Or(s.session.checkTimes(), s.checkAnswerable()); err != nil {
		return err
	}
	s.plan.Survey(ctx)
	if err := s.offerLinks(ctx); err != nil {
		return err
	}
	s.plan.HasSQL = s.plan.OffersSmallChunks() && s.plan.Sources.HasDatabase(ctx)
	s.findLogs(ctx)
	if s.session.JSON {
		if err := s.assessLogs(ctx); err != nil {
			return err
		}
		s.findOldMachines(ctx)
		s.session.Emit(s.planMessage())
	}
	steps := []func(context.Context) error{s.showExisting, s.settleSchedule, s.settleNotify}
	if s.plan.Start == setup.StartNew {
		steps = []func(context.Context) error{s.session.settleOperators, s.session.settleGuardians, s.session.settleKit, s.settleSchedule, s.settleNotify, s.session.settleTimes}
	}
	if s.plan.Start == setup.StartNew && s.plan.OnStore() {
		steps = []func(context.Context) error{s.session.showStore, s.session.settleKit, s.settleSchedule, s.settleNotify, s.session.settleTimes}
	}
	steps = append(steps, s.settleDumps, s.settleLogs)
	if s.lost.mayResume() { // the lost machine's settings may answer these
		steps, s.lost.deferred = steps[:1], steps[1:]
	}
	for _, settle := range steps {
		if err := settle(ctx); err != nil {
			return err
		}
	}
	s.showExcluded()
	return nil
}

func (s *installer) checkAnswerable() error {
	var missing []string
	for _, q := range s.session.openQuestions() {
		missing = append(missing, q.Flags)
	}
	takesDefaults := s.session.yes || s.session.timers.Dry || s.plan.ReviewedFile != ""
	if len(missing) == 0 || takesDefaults || s.session.asks(true) {
		return nil
	}
	return exit.WithHint(fmt.Errorf("there is no terminal to ask on, and answers are missing: %s", strings.Join(missing, "; ")), exit.Usage,
		"add these flags, or --yes to take the defaults, which --dry-run shows; nothing was made")
}

func (s *installer) checkAdditions() error {
	return s.session.refused(s.session.applying().CheckAdditions())
}

func (s *installer) showExcluded() {
	if len(s.plan.Unlisted.Exclude) > 0 {
		s.session.say("\nThe backups leave out holdfast's own keys and data:")
	}
	for _, path := range s.plan.Unlisted.Exclude {
		s.session.line("  %s", path)
	}
}

// showExisting also names the flags that come too late.
func (s *installer) showExisting(context.Context) error {
	s.session.say("Vault %s exists. Setup does only what is missing.", s.plan.Name)
	late := []string{"operator", "guardian", "threshold", "kit", "long-past", "keep-monthly", "keep-yearly"}
	for _, t := range waitingTimes {
		late = append(late, t.flag)
	}
	if late = slices.DeleteFunc(late, func(flag string) bool { return !s.session.given(flag) }); len(late) > 0 {
		s.session.Warn("only a new vault takes --%s; %v prints this one's rules, and %v alters them; lowering its protection needs guardians",
			strings.Join(late, ", --"), remedy.Command{"vault", "show"}, remedy.Command{"vault", "change"})
	}
	return nil
}

func (s *session) settleOperators(ctx context.Context) error {
	l, err := seats.Load(s.plan.Home.Dir)
	offeredLocalStore := err == nil && l.Network() == s.plan.Offer.Network && l.Listen == ""
	if offeredLocalStore && len(s.plan.Chosen) == seats.Count {
		s.say("It is kept in this machine's store. %v", thisstore.PromiseOf(l))
		return nil
	}
	s.showOperators()
	if err := s.refused(s.plan.CheckEnough()); err != nil {
		return err
	}
	warned := s.patronText()
	if warned != "" {
		s.Warn("%s", warned)
	}
	if !s.puts(setup.AskOperators) {
		s.say("Chosen: %s.", namesOf(s.plan.Chosen))
	} else if err := s.confirmOperators(ctx); err != nil {
		return err
	}
	if err := s.refused(s.plan.CheckEnough()); err != nil {
		return err
	}
	if text := s.patronText(); text != "" && text != warned {
		s.Warn("%s", text)
	}
	s.say("%s", s.survivalText())
	return nil
}

func (s *session) settleGuardians(ctx context.Context) error {
	if len(s.plan.People) == 0 {
		s.say("\nGuardians are people you trust. Together they can recover the vault, and a request to delete needs their approval. Without guardians:")
		for _, text := range s.unguardedTexts() {
			s.line("  - %s", text)
		}
	}
	s.warnOfInvited()
	for s.puts(setup.AskGuardians) {
		var err error
		if s.plan.People, err = s.askGuardians(ctx); err != nil {
			return err
		}
		if err = s.plan.CheckGuardians(); err == nil {
			break
		}
		s.say("That is not possible: %v. Start again.", err)
	}
	if len(s.plan.People) > 0 {
		s.say("\nAny %d of these %d guardians can recover the vault, and approve a deletion or a new operator. You have compared the words of those that you invited. Compare a key below only if it came as a file:", s.plan.Needed(), len(s.plan.People))
		for _, p := range s.plan.People {
			s.line("  %-16s %s", p.Name, p.Key.String())
		}
	}
	return nil
}

// typedPath does what a shell would have done with ~/.
func typedPath(text string) string { return cli.Absolute(typed.WithHome(text)) }

func (s *session) settleKit(ctx context.Context) error {
	if !s.puts(setup.AskKit) {
		if s.timers.Dry {
			s.say("\nThe kit would be written to %s", s.plan.KitFile)
		}
		return nil
	}
	if s.summarizes && s.plan.CheckNewKit(s.plan.KitFile) == nil {
		return nil
	}
	s.say("\nThe kit opens the vault on any machine. You will print it and delete its files.")
	return s.askKit(ctx)
}

func (s *session) askKit(ctx context.Context) error {
	err := s.ask(ctx, "Write it to", &s.plan.KitFile, func(text string) error { return s.plan.CheckNewKit(typedPath(text)) })
	s.plan.KitFile = typedPath(s.plan.KitFile)
	return err
}

func (s *installer) settleSchedule(ctx context.Context) error {
	if s.session.summarizes {
		return nil
	}
	if s.session.puts(setup.AskSchedule) {
		s.session.line("")
		return s.session.askSchedule(ctx)
	}
	if s.session.timers.Dry && s.plan.NeedsJob() && !s.plan.NoSchedule {
		s.session.say("Backups would run %s.", s.plan.Schedule)
	} else if s.plan.OnStore() && !s.session.brief && s.session.asks(s.plan.NeedsJob() && !s.plan.NoSchedule) {
		s.session.say("Backups will run %s; --schedule sets another time.", s.plan.Schedule)
	}
	return nil
}

func (s *session) askSchedule(ctx context.Context) error {
	return s.ask(ctx, "When is this machine on, to back up?", &s.plan.Schedule, checkSchedule)
}

func (s *installer) settleNotify(ctx context.Context) error {
	if !s.session.puts(setup.AskNotify) {
		return nil
	}
	prompt := "Who gets alarms? A mail address, a webhook URL, or Enter for no one"
	if !s.session.brief {
		s.session.say("\nWho is told when a backup fails, or when a deletion is requested?")
		prompt = "A mail address, a chat's webhook URL, or Enter for no one"
	}
	var answer string
	err := s.session.ask(ctx, prompt, &answer, func(text string) error {
		s.plan.Tell.Webhook, s.plan.Tell.Mail = "", nil
		if strings.Contains(text, "://") {
			s.plan.Tell.Webhook = text
		} else if text != "" {
			s.plan.Tell.Mail = []string{text}
		}
		return s.plan.Tell.Check()
	})
	if err == nil && len(s.plan.Tell.Mail) > 0 && !s.session.given("smtp") {
		err = s.askMailServer(ctx)
	}
	return cmp.Or(err, s.checkAdditions())
}

func (s *installer) askMailServer(ctx context.Context) error {
	t := &s.plan.Tell
	err := s.session.ask(ctx, "The mail server", &t.SMTP, func(text string) error { return notify.Config{SMTP: text}.Check() })
	if s.plan.OnStore() {
		s.session.say("If that server needs a login, give it with --smtp-user and --smtp-password-file.")
		return err
	}
	if err == nil && t.SMTP != notify.DefaultSMTP {
		err = s.session.ask(ctx, "Your user name there, or Enter for none", &t.SMTPUser, func(string) error { return nil })
	}
	if err != nil || t.SMTPUser == "" {
		return err
	}
	err = s.session.ask(ctx, "A file with the password", &t.PasswordFile, func(text string) error {
		if text == "" {
			return errors.New("save the password in a file that only you can read, and name that file")
		}
		return notify.Config{PasswordFile: typedPath(text)}.CheckFiles()
	})
	t.PasswordFile = typedPath(t.PasswordFile)
	return err
}

func (s *session) settleTimes(ctx context.Context) error {
	if s.summarizes {
		return s.confirmSetup(ctx)
	}
	if s.puts(setup.AskTimes) {
		return s.askTimes(ctx)
	}
	s.showTimes()
	return nil
}
