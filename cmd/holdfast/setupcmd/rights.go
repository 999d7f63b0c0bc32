package setupcmd

import (
	"cmp"
	"slices"

	"holdfast/app/setup"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/prose"
	"holdfast/internal/system/shell"
	"holdfast/ledger"
)

// This file words the rights that a replacement inherits. Its rules are in setup.Plan.Inherited.

const (
	fullRightsFlag = "full-rights"
	rightsStep     = "rights"
	todoNarrow     = "narrow_rights"
)

func (s *session) checkFullRights() error {
	if s.plan.FullRights && s.plan.Phrase == "" {
		return exit.Usagef("--%s needs --phrase-file", fullRightsFlag)
	}
	return nil
}

// withKit returns the flags with which a later setup can change this machine's rights.
func (s *session) withKit(flags ...string) []string {
	kit := "KIT"
	if s.plan.Phrase != "-" {
		kit = cmp.Or(s.plan.Phrase, kit)
	}
	return append(flags, "--phrase-file", shell.Quote(kit))
}

func (s *session) setupWithKit(flags ...string) string {
	if s.plan.NoSchedule {
		flags = append(flags, "--no-schedule")
	}
	return s.command(append([]string{"setup"}, s.withKit(flags...)...)...)
}

// noteRights reports the failure of a step about the rights, which does not stop the others.
func (s *session) noteRights(err error) {
	if err != nil && !slices.Contains(s.broken, rightsStep) {
		s.failed(rightsStep, "This machine does NOT have its final rights yet", err, s.setupWithKit())
	}
}

func (s narrator) rightsSet(e setup.RightsSet) {
	quota := prose.Mark(e.Quota > 0, ", and a quota of "+prose.FormatSize(e.Quota))
	if s.plan.FullRights {
		s.session.step(rightsStep, stateDone, "This machine now has full rights, without a quota.")
		return
	}
	s.session.step(rightsStep, stateDone, "Like the machine that it replaces, this one has the rights %s%s. For full rights without a quota, run:", e.Rights, quota)
	s.session.line("  %s", s.session.setupWithKit("--"+fullRightsFlag))
	if e.Rights != ledger.Append {
		return
	}
	var folders []string
	for _, name := range s.plan.OtherProfiles(func(r ledger.Rights) bool { return r == ledger.Read }) {
		folders = append(folders, s.plan.Home.VaultDir(name))
	}
	if len(folders) > 0 {
		s.session.todo("delete_reader", "Another recovery has left keys that read the vault. Delete their folders:", folders...)
	}
	if s.plan.Phrase != "-" {
		s.session.todo("remove_kit", "The kit gives all rights. Remove it from this machine once you have it elsewhere:", s.plan.Phrase)
	}
}

func (s narrator) rightsWait(e setup.RightsWait) {
	s.session.step(rightsStep, stateSkipped, "This machine still has full rights.")
	s.session.todo(todoNarrow, "This machine can still read and delete all backups. After its first backup, this gives it the old machine's quota and its rights, "+
		string(e.Rights)+":", s.session.setupWithKit())
}
