package setupcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/app/setup"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/internal/notify"
	"holdfast/store/seats"
	"holdfast/vault/guardian"
	"holdfast/vault/jobs"
)

// question is one that this run has to settle, and that no flag has answered.
type question struct {
	ID    string `json:"id"`    // operators, guardians, kit, schedule, notify or times
	Flags string `json:"flags"` // that answer it, in words
}

func (s *session) openQuestions() []question {
	open, isNew := []question{}, s.start == startNew
	var times []string
	for _, t := range waitingTimes {
		if !s.given(t.flag) {
			times = append(times, "--"+t.flag)
		}
	}
	add := func(isOpen bool, id, flags string) {
		takesDefault := s.onStore() && id != "notify" && id != "times" // with the mail server, that makes three questions
		if isOpen && !takesDefault {
			open = append(open, question{id, flags})
		}
	}
	add(isNew && len(s.operators) == 0, "operators", "--operator")
	add(isNew && len(s.guardians) == 0 && !s.noGuardians, "guardians", "--guardian or --no-guardians")
	add(isNew && !s.given("kit"), "kit", "--kit")
	add(s.needsJob() && !s.given("schedule") && !s.noSchedule, "schedule", "--schedule or --no-schedule")
	notifyAnswered := s.tell.HasRoute() || s.noNotify
	add(s.needsJob() && !notifyAnswered && !s.draft.Notify.Config().HasRoute(), "notify", "--mail, --webhook, --exec or --no-notify")
	add(isNew && len(times) > 0, "times", strings.Join(times, ", "))
	return open
}

func (s *session) puts(id string) bool {
	return s.asks(slices.ContainsFunc(s.openQuestions(), func(q question) bool { return q.ID == id }))
}

// decide settles every question, or fails. It makes nothing.
func (s *session) decide(ctx context.Context) error {
	if err := cmp.Or(s.checkKits(), s.checkAdditions(), s.checkResumed()); err != nil {
		return err
	}
	if s.start == startNew {
		named := !s.puts("guardians") || s.threshold < 2 // or else the dialogue names them, and checks
		if err := s.checkGuardians(); err != nil && named {
			return exit.Usagef("--guardian: %w", err)
		}
	}
	if s.start == startNew && !s.onStore() {
		if err := s.survey(ctx); err != nil {
			return err
		}
	}
	if err := cmp.Or(s.checkTimes(), s.checkAnswerable()); err != nil {
		return err
	}
	s.servers = setup.FindServers(ctx, s.sources)
	s.hasSQL = s.offersSmallChunks() && s.sources.HasDatabase(ctx)
	if s.JSON {
		s.findOldMachines(ctx)
		s.Emit(s.planMessage())
	}
	steps := []func(context.Context) error{s.showExisting, s.settleSchedule, s.settleNotify}
	if s.start == startNew {
		steps = []func(context.Context) error{s.settleOperators, s.settleGuardians, s.settleKit, s.settleSchedule, s.settleNotify, s.settleTimes}
	}
	if s.start == startNew && s.onStore() {
		steps = []func(context.Context) error{s.showStore, s.settleKit, s.settleSchedule, s.settleNotify, s.settleTimes}
	}
	steps = append(steps, s.settleDumps)
	if s.mayResume() { // the lost machine's settings may answer these
		steps, s.deferred = steps[:1], steps[1:]
	}
	for _, settle := range steps {
		if err := settle(ctx); err != nil {
			return err
		}
	}
	s.showExcluded()
	return nil
}

func (s *session) checkAnswerable() error {
	var missing []string
	for _, q := range s.openQuestions() {
		missing = append(missing, q.Flags)
	}
	takesDefaults := s.yes || s.timers.Dry || s.reviewedFile != ""
	if len(missing) == 0 || takesDefaults || s.asks(true) {
		return nil
	}
	return exit.WithHint(fmt.Errorf("there is no terminal to ask on, and answers are missing: %s", strings.Join(missing, "; ")), exit.Usage,
		"add these flags, or --yes to take the defaults, which --dry-run shows; nothing was made")
}

// checkAdditions finds out early whether holdfast.toml can take what the flags ask for.
func (s *session) checkAdditions() (err error) {
	d := s.draft
	if have := unattended.RoutesOf(jobs.Setup{File: d.File, Notify: d.Notify}); len(have) > 0 {
		if len(unattended.AddRoutes(have, s.tell.Routes(unattended.ShellFor(d.File)))) > len(have) {
			return exit.WithHint(fmt.Errorf("%s says already who is told", d.File), exit.Usage, "leave out --mail, --webhook and --exec, or edit its [notify] table")
		}
	} else if s.tell.HasRoute() {
		d, err = d.WithNotify(s.tell)
	}
	if err == nil && s.needsJob() {
		_, err = d.WithJob(s.newJob())
	}
	if err != nil {
		return s.badConfig(err)
	}
	return nil
}

// checkResumed keeps an empty snapshot from becoming the newest of a vault whose files are not restored yet.
func (s *session) checkResumed() error {
	if s.start != startKit {
		return nil
	}
	if path := s.sources.FirstEmpty(); path != "" {
		return exit.WithHint(fmt.Errorf("%s holds no data, and a snapshot without it would become the vault's newest", path), exit.Usage,
			"restore your files first: holdfast recover --phrase-file KIT --target DIR")
	}
	return nil
}

func (s *session) showExcluded() {
	if len(s.unlisted.Exclude) > 0 {
		s.say("\nThe backups leave out holdfast's own keys and data:")
	}
	for _, path := range s.unlisted.Exclude {
		s.line("  %s", path)
	}
}

// showExisting also names the flags that come too late.
func (s *session) showExisting(context.Context) error {
	s.say("Vault %s exists. Setup does only what is missing.", s.name)
	late := []string{"operator", "guardian", "threshold", "kit", "long-past", "keep-monthly", "keep-yearly"}
	for _, t := range waitingTimes {
		late = append(late, t.flag)
	}
	if late = slices.DeleteFunc(late, func(flag string) bool { return !s.given(flag) }); len(late) > 0 {
		s.Warn("only a new vault takes --%s; holdfast vault show prints this one's rules, and holdfast vault change alters them; lowering its protection needs guardians", strings.Join(late, ", --"))
	}
	return nil
}

func (s *session) settleOperators(ctx context.Context) error {
	l, err := seats.Load(s.home.Dir)
	offeredLocalStore := err == nil && l.Network() == s.offer.Network && l.Listen == ""
	if offeredLocalStore && len(s.chosen) == seats.Count {
		s.say("It is kept in this machine's store. %s", thisstore.PromiseOf(l, s.OutWords))
		return nil
	}
	s.showOperators()
	if err := s.checkEnough(len(s.chosen)); err != nil {
		return err
	}
	warned := s.patronText()
	if warned != "" {
		s.Warn("%s", warned)
	}
	if !s.puts("operators") {
		s.say("Chosen: %s.", namesOf(s.chosen))
	} else if err := s.confirmOperators(ctx); err != nil {
		return err
	}
	if err := s.checkEnough(len(s.chosen)); err != nil {
		return err
	}
	if text := s.patronText(); text != "" && text != warned {
		s.Warn("%s", text)
	}
	s.say("%s", s.survivalText())
	return nil
}

func (s *session) checkGuardians() error {
	if len(s.people) == 0 && s.threshold == 0 {
		return nil
	}
	return guardian.Check(s.people, s.needed())
}

// needed is how many guardians must agree.
func (s *session) needed() int {
	if len(s.people) == 0 {
		return s.threshold
	}
	return cmp.Or(s.threshold, guardian.Majority(len(s.people)))
}

func (s *session) settleGuardians(ctx context.Context) error {
	if len(s.people) == 0 {
		s.say("\nGuardians are people you trust. Together they can recover the vault, and a request to delete needs their approval. Without guardians:")
		for _, text := range s.unguardedTexts() {
			s.line("  - %s", text)
		}
	}
	s.warnOfInvited()
	for s.puts("guardians") {
		var err error
		if s.people, err = s.askGuardians(ctx); err != nil {
			return err
		}
		if err = s.checkGuardians(); err == nil {
			break
		}
		s.say("That is not possible: %v. Start again.", err)
	}
	if len(s.people) > 0 {
		s.say("\nAny %d of these %d guardians can recover the vault, and approve a deletion or a new operator. You have compared the words of those that you invited. Compare a key below only if it came as a file:", s.needed(), len(s.people))
		for _, p := range s.people {
			s.line("  %-16s %s", p.Name, p.Key.String())
		}
	}
	return nil
}

// typedPath does what a shell would have done with ~/.
func typedPath(text string) string {
	if rest, ok := strings.CutPrefix(text, "~/"); ok {
		if home, err := os.UserHomeDir(); err == nil {
			return filepath.Join(home, rest)
		}
	}
	return cli.Absolute(text)
}

func (s *session) settleKit(ctx context.Context) error {
	if !s.puts("kit") {
		if s.timers.Dry {
			s.say("\nThe kit would be written to %s", s.kit)
		}
		return nil
	}
	if s.summarizes && s.checkNewKit(s.kit) == nil {
		return nil
	}
	s.say("\nThe kit opens the vault on any machine. You will print it and delete its files.")
	return s.askKit(ctx)
}

func (s *session) askKit(ctx context.Context) error {
	err := s.ask(ctx, "Write it to", &s.kit, func(text string) error { return s.checkNewKit(typedPath(text)) })
	s.kit = typedPath(s.kit)
	return err
}

func (s *session) settleSchedule(ctx context.Context) error {
	if s.summarizes {
		return nil
	}
	if s.puts("schedule") {
		s.line("")
		return s.askSchedule(ctx)
	}
	if s.timers.Dry && s.needsJob() && !s.noSchedule {
		s.say("Backups would run %s.", s.schedule)
	} else if s.onStore() && !s.brief && s.asks(s.needsJob() && !s.noSchedule) {
		s.say("Backups will run %s; --schedule sets another time.", s.schedule)
	}
	return nil
}

func (s *session) askSchedule(ctx context.Context) error {
	return s.ask(ctx, "When is this machine on, to back up?", &s.schedule, checkSchedule)
}

func (s *session) settleNotify(ctx context.Context) error {
	if !s.puts("notify") {
		return nil
	}
	prompt := "Who gets alarms? A mail address, a webhook URL, or Enter for no one"
	if !s.brief {
		s.say("\nWho is told when a backup fails, or when a deletion is requested?")
		prompt = "A mail address, a chat's webhook URL, or Enter for no one"
	}
	var answer string
	err := s.ask(ctx, prompt, &answer, func(text string) error {
		s.tell.Webhook, s.tell.Mail = "", nil
		if strings.Contains(text, "://") {
			s.tell.Webhook = text
		} else if text != "" {
			s.tell.Mail = []string{text}
		}
		return s.tell.Check()
	})
	if err == nil && len(s.tell.Mail) > 0 && !s.given("smtp") {
		err = s.askMailServer(ctx)
	}
	return cmp.Or(err, s.checkAdditions())
}

func (s *session) askMailServer(ctx context.Context) error {
	t := &s.tell
	err := s.ask(ctx, "The mail server", &t.SMTP, func(text string) error { return notify.Config{SMTP: text}.Check() })
	if s.onStore() {
		s.say("If that server needs a login, give it with --smtp-user and --smtp-password-file.")
		return err
	}
	if err == nil && t.SMTP != notify.DefaultSMTP {
		err = s.ask(ctx, "Your user name there, or Enter for none", &t.SMTPUser, func(string) error { return nil })
	}
	if err != nil || t.SMTPUser == "" {
		return err
	}
	err = s.ask(ctx, "A file with the password", &t.PasswordFile, func(text string) error {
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
	if s.puts("times") {
		return s.askTimes(ctx)
	}
	s.showTimes()
	return nil
}
