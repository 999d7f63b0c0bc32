package setupcmd

import (
	"context"
	"fmt"
	"slices"
	"time"

	"holdfast/app/setup"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/offsite/remote"
	"holdfast/recovery/resume"
	"holdfast/recovery/settings"
)

// This file holds what setup does with the settings that the owner has accepted. Only it and setup.Successor use their values.

// resumeReviewed takes over all that the reviewed file has, and nothing that the vault has said.
func (s *resumer) resumeReviewed(ctx context.Context, record resume.Record) error {
	if !s.plan.TakeOver && !slices.ContainsFunc(record.Machines, resume.Lost.IsGone) {
		s.session.step(resumeStepName, stateSkipped, "%s If the old machine is gone for good, add --take-over.", rehearsal)
		return nil
	}
	drafted := len(record.Machines) > 0 && !slices.ContainsFunc(record.Machines, func(l resume.Lost) bool { return !l.Drafted })
	for _, item := range resume.ItemsOf(s.reviewed.Settings) {
		if slices.Contains(s.plan.Decline, item.ID) {
			continue
		}
		item.Notify = s.plan.Successor().WithFlaggedRoutes(item.Notify)
		if err := s.resumeItem(ctx, item, drafted); err != nil {
			return err
		}
	}
	return nil
}

// resumeItem takes over one accepted item. If that fails, the item stays open, and setup goes on.
func (s *resumer) resumeItem(ctx context.Context, item resume.Item, drafted bool) (err error) {
	if item.HasLog() {
		s.session.step(resumeStepName, stateSkipped, "Not resumed yet: job %s, because the log of a database is set up anew for each server.", item.Jobs[0].Name)
		s.session.todo("continuous", "Once the recovered database runs, keep every second of it again:", s.session.command("setup", "--continuous"))
		return nil
	}
	keys := item.Notify
	if len(item.Jobs) > 0 {
		keys = item.Jobs[0].Keys
	}
	if i := slices.IndexFunc(keys, func(k settings.Key) bool { return k.Withheld }); i >= 0 {
		s.session.step(resumeStepName, stateSkipped, "Not resumed yet: %s, because %s is not filled in.", item.Title, keys[i].Name)
		return nil
	}
	switch {
	case len(item.Copies) > 0:
		s.copies = append(s.copies, item.Copies...)
		return nil
	case len(item.Jobs) > 0:
		err = s.plan.Successor().ResumeJob(item.Jobs[0], drafted)
	case len(item.AccessKeys) > 0:
		err = s.resumeAccessKey(ctx, item.AccessKeys[0])
	case len(item.Notify) > 0:
		err = s.resumeRoutes(ctx, item.Notify)
	}
	return s.endItem(ctx, item, err)
}

func (s *resumer) endItem(ctx context.Context, item resume.Item, failure error) error {
	if failure != nil {
		s.session.failed(resumeStepName, "Setup has NOT resumed "+item.Title, failure)
		return ctx.Err()
	}
	s.session.step(resumeStepName, stateDone, "Resumed: %s.", item.Title)
	return s.plan.Successor().Finish(item.ID)
}

// resumeRoutes saves the routes only after they have taken a test message.
func (s *resumer) resumeRoutes(ctx context.Context, keys settings.Keys) error {
	next, err := s.plan.Draft.WithTable("", setup.EditsOf("", keys)...)
	if err != nil { // the file may have that table
		next, err = s.plan.Draft.WithEdits(setup.EditsOf("", keys)...)
	}
	if err != nil {
		return err
	}
	routes := next.Notify.Config().Routes(unattended.ShellFor(s.plan.Draft.File))
	if err := s.session.asScheduled(func() error {
		return unattended.SendTest(ctx, s.session.part(), routes, unattended.TestMessage(s.plan.ID.String(), ""))
	}); err != nil {
		return fmt.Errorf("the test message has failed: %w", err)
	}
	s.session.say("A test message was sent by %s. Check that it has arrived.", labelsOf(routes))
	return s.plan.Save(next, nil)
}

func (s *resumer) resumeAccessKey(ctx context.Context, old settings.AccessKey) error {
	k, isNew, err := s.plan.Successor().ResumeAccessKey(ctx, old)
	if !isNew {
		return err
	}
	s.session.todo("new_key", "Give the clients of access key "+k.Name+" its new ID and secret:", remote.EnvAccessKey+"="+k.ID, remote.EnvSecretKey+"="+k.Secret)
	return nil
}

// resumeCopies comes after the first backups, so that the copies get those too.
func (s *resumer) resumeCopies(ctx context.Context) error {
	for _, item := range resume.ItemsOf(settings.Settings{Copies: s.copies}) {
		if err := s.endItem(ctx, item, s.resumeCopy(ctx, item.Copies[0])); err != nil {
			return err
		}
	}
	return nil
}

func (s *resumer) resumeCopy(ctx context.Context, old settings.Copy) error {
	address, err := remote.ParseAddress(old.Address)
	if err != nil {
		return err
	}
	wanted := offsiteFlags{address: address.String(), noLocks: !old.Locked}
	if address.IsFriend() && address.SamePlace(s.session.offsite.destination().Address) {
		wanted.line = s.session.offsite.line
	} else if !address.IsFolder() {
		wanted.keyFile = s.reviewed.KeyFiles[old.Address]
	} else if _, err := setup.Stat(address.Folder()); err != nil { // it would be made on this machine's own disk
		return fmt.Errorf("%w; connect its disk", err)
	}
	o := wanted.options()
	o.Yes = s.plan.ReviewedFile != "" // it says that the copy has locks
	if address.IsFriend() {
		o.Name = s.plan.Successor().ResumedName(address, old.Name)
	}
	// The settings may be forged, so their numbers pass the checks of the flags.
	if old.Upload > 0 {
		o.Upload = new(int64)
		if err := (*cli.LineRate)(o.Upload).Set(fmt.Sprintf("%dB", old.Upload)); err != nil {
			return exit.BadValue("limit-upload", err)
		}
	}
	if old.OverdueAfter > 0 {
		o.OverdueAfter = new(time.Duration)
		if err := (*cli.Span)(o.OverdueAfter).Set(fmt.Sprintf("%ds", old.OverdueAfter)); err != nil {
			return exit.BadValue("overdue-after", err)
		}
	}
	return s.session.addCopy(ctx, o)
}
