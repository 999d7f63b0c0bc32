package setupcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"holdfast/app/setup"
	"holdfast/bucket/accesskeys"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/offsite/destination"
	"holdfast/offsite/remote"
	"holdfast/recovery/resume"
	"holdfast/recovery/settings"
	"holdfast/vault/jobs"
)

// This file holds what setup does with the settings that the owner has accepted. Nothing else of setup uses their values.

// resumeReviewed takes over all that the reviewed file has, and nothing that the vault has said.
func (s *session) resumeReviewed(ctx context.Context, record resume.Record) error {
	if !s.takeOver && !slices.ContainsFunc(record.Machines, resume.Lost.IsGone) {
		s.step(resumeStepName, stateSkipped, "%s If the old machine is gone for good, add --take-over.", rehearsal)
		return nil
	}
	drafted := len(record.Machines) > 0 && !slices.ContainsFunc(record.Machines, func(l resume.Lost) bool { return !l.Drafted })
	for _, item := range resume.ItemsOf(s.reviewed.Settings) {
		if slices.Contains(s.decline, item.ID) {
			continue
		}
		item.Notify = s.withFlaggedRoutes(item.Notify)
		if err := s.resumeItem(ctx, item, drafted); err != nil {
			return err
		}
	}
	return nil
}

// withFlaggedRoutes lets --webhook and its like supply or replace the values of recovered routes.
func (s *session) withFlaggedRoutes(routes settings.Keys) settings.Keys {
	if len(routes) == 0 {
		return nil
	}
	for _, k := range settings.RoutesOf(s.tell) {
		routes = routes.With(k.Name, k.Values...)
	}
	return routes
}

// resumeItem takes over one accepted item. If that fails, the item stays open, and setup goes on.
func (s *session) resumeItem(ctx context.Context, item resume.Item, drafted bool) (err error) {
	keys := item.Notify
	if len(item.Jobs) > 0 {
		keys = item.Jobs[0].Keys
	}
	if i := slices.IndexFunc(keys, func(k settings.Key) bool { return k.Withheld }); i >= 0 {
		s.step(resumeStepName, stateSkipped, "Not resumed yet: %s, because %s is not filled in.", item.Title, keys[i].Name)
		return nil
	}
	switch {
	case len(item.Copies) > 0:
		s.copies = append(s.copies, item.Copies...)
		return nil
	case len(item.Jobs) > 0:
		err = s.resumeJob(item.Jobs[0], drafted)
	case len(item.AccessKeys) > 0:
		err = s.resumeAccessKey(ctx, item.AccessKeys[0])
	case len(item.Notify) > 0:
		err = s.resumeRoutes(ctx, item.Notify)
	}
	return s.endItem(ctx, item, err)
}

func (s *session) endItem(ctx context.Context, item resume.Item, failure error) error {
	if failure != nil {
		s.failed(resumeStepName, "Setup has NOT resumed "+item.Title, failure)
		return ctx.Err()
	}
	s.step(resumeStepName, stateDone, "Resumed: %s.", item.Title)
	return s.finish(item.ID)
}

func editsOf(job string, keys settings.Keys) (edits []jobs.Edit) {
	for _, k := range keys {
		edits = append(edits, jobs.Edit{Job: job, Key: k.Name, Values: k.Values})
	}
	return edits
}

// resumeRoutes saves the routes only after they have taken a test message.
func (s *session) resumeRoutes(ctx context.Context, keys settings.Keys) error {
	next, err := s.draft.WithTable("", editsOf("", keys)...)
	if err != nil { // the file may have that table
		next, err = s.draft.WithEdits(editsOf("", keys)...)
	}
	if err != nil {
		return err
	}
	routes := next.Notify.Config().Routes(unattended.ShellFor(s.draft.File))
	if err := s.asScheduled(func() error {
		return unattended.SendTest(ctx, s.part(), routes, unattended.TestMessage(s.id.String(), ""))
	}); err != nil {
		return fmt.Errorf("the test message has failed: %w", err)
	}
	s.say("A test message was sent by %s. Check that it has arrived.", labelsOf(routes))
	return s.save(next, nil)
}

// defaultKeys are the schedule and the keep rules that setup gives to a new job.
func (s *session) defaultKeys() (keys settings.Keys) {
	j := s.jobBase()
	if j.Schedule != "" {
		keys = keys.With("schedule", j.Schedule)
	}
	if j.Keep != (jobs.Keep{}) {
		keys = keys.With("keep.within", fmt.Sprintf("%dd", j.Keep.Days)).With("keep.monthly", strconv.Itoa(j.Keep.Monthly)).With("keep.hold", "true")
	}
	return keys
}

func isKeepRule(k settings.Key) bool { return strings.HasPrefix(k.Name, "keep.") }

// resumeJob writes a job into holdfast.toml. It completes a job that setup has made for the same sources.
func (s *session) resumeJob(old settings.Job, drafted bool) error {
	keys := slices.Concat(settings.Keys{}.With("vault", s.name), old.Keys.Without("vault"))
	for _, k := range s.defaultKeys() {
		_, has := keys.Find(k.Name)
		hasOwnRules := isKeepRule(k) && slices.ContainsFunc(old.Keys, isKeepRule)
		if drafted && !has && !hasOwnRules {
			keys = append(keys, k)
		}
	}
	twin, hasTwin := s.twinOf(old)
	sources, err := s.checkSources(old, resume.Union(keys.Values("exclude"), twin.Values("exclude")))
	if err != nil {
		return err
	}
	keys = keys.With("exclude", sources.Exclude...)
	name, next := twin.Name, s.draft
	if hasTwin {
		for _, rule := range twin.Settings() { // setup's own rules would mix with the old ones
			if _, has := keys.Find(rule.Key()); !has && isKeepRule(settings.Key{Name: rule.Key()}) && slices.ContainsFunc(keys, isKeepRule) {
				keys = append(keys, settings.Key{Name: rule.Key()})
			}
		}
		next, err = next.WithEdits(editsOf(name, keys)...)
	} else {
		name = freeName(old.Name, s.nameTaken)
		next, err = next.WithTable(name, editsOf(name, keys)...)
	}
	if err = s.save(next, err); err == nil {
		s.resumed = append(s.resumed, name)
	}
	return err
}

// twinOf returns the job of this vault that stores nothing but an old job's sources. One of the same name comes first.
func (s *session) twinOf(old settings.Job) (twin jobs.Job, found bool) {
	for _, j := range s.jobsOfVault() {
		paths := setup.SourcesOfJob(j).Paths
		hasNoOthers := len(resume.Union(old.Paths(), paths)) == len(old.Paths())
		isSame := j.Value("stdin-name") == old.Stream() && hasNoOthers && slices.Equal(j.Values("files-from"), old.Keys.Values("files-from"))
		if isSame && j.Name == old.Name {
			return j, true
		}
		if isSame && !s.hadJob(j.Name) {
			twin, found = j, true
		}
	}
	return twin, found
}

// hadJob reports whether a lost machine had a job of a name.
func (s *session) hadJob(name string) bool {
	record, _ := s.lostBook().Load()
	isIt := func(j settings.Job) bool { return j.Name == name }
	return slices.Contains(s.resumed, name) || slices.ContainsFunc(record.Machines, func(l resume.Lost) bool { return slices.ContainsFunc(l.Jobs, isIt) })
}

// checkSources refuses a job whose files are not back, or that would store a kit. It adds holdfast's own folders to the exclusions.
func (s *session) checkSources(old settings.Job, exclude []string) (setup.Sources, error) {
	const restore = "restore it first, or change or remove its path in the file for the review"
	sources, err := setup.SourcesOf(old.Paths(), s.ownFolders())
	for _, list := range old.Keys.Values("files-from") {
		_, missing := setup.Stat(list)
		err = errors.Join(err, missing)
	}
	if err != nil {
		return sources, fmt.Errorf("%w; %s", err, restore)
	}
	sources.Exclude = resume.Union(exclude, sources.Exclude)
	for _, file := range s.kitsHere() {
		sources = sources.WithoutKitOnOtherDisk(file)
		if err := sources.CheckKit(file); err != nil {
			return sources, err
		}
	}
	if path := sources.FirstEmpty(); path != "" && !s.wasEmpty(old.Name) {
		return sources, fmt.Errorf("%s holds no data; %s", path, restore)
	}
	return sources, nil
}

// wasEmpty reports whether the last snapshot of a lost machine's job held no data either.
func (s *session) wasEmpty(job string) bool {
	record, _ := s.lostBook().Load()
	return slices.ContainsFunc(record.Machines, func(l resume.Lost) bool {
		last, ran := l.SourceOf(job)
		return ran && last.Bytes == 0
	})
}

// resumeAccessKey makes a key of the old name and rights. Its secret is new, so no revoked or derived key returns.
func (s *session) resumeAccessKey(ctx context.Context, old settings.AccessKey) error {
	if slices.ContainsFunc(s.settingsHere().AccessKeys, func(k settings.AccessKey) bool { return k.Name == old.Name }) {
		return nil
	}
	k := accesskeys.Generate(old.Name)
	k.CreateBuckets, k.NoDerivedLocks = old.CreateBuckets, old.NoDerivedLocks
	for _, text := range old.Rights {
		right, err := accesskeys.ParseRight(text)
		if err != nil {
			return err
		}
		k.Rights = append(k.Rights, right)
	}
	if err := accesskeys.Add(ctx, s.home.AccessKeyFile(s.name), k); err != nil {
		return err
	}
	s.todo("new_key", "Give the clients of access key "+k.Name+" its new ID and secret:", remote.EnvAccessKey+"="+k.ID, remote.EnvSecretKey+"="+k.Secret)
	return nil
}

// resumeCopies comes after the first backups, so that the copies get those too.
func (s *session) resumeCopies(ctx context.Context) error {
	for _, item := range resume.ItemsOf(settings.Settings{Copies: s.copies}) {
		if err := s.endItem(ctx, item, s.resumeCopy(ctx, item.Copies[0])); err != nil {
			return err
		}
	}
	return nil
}

func (s *session) resumeCopy(ctx context.Context, old settings.Copy) error {
	address, err := remote.ParseAddress(old.Address)
	if err != nil {
		return err
	}
	wanted := offsiteFlags{address: address.String(), noLocks: !old.Locked}
	if address.IsFriend() && address.SamePlace(s.offsite.destination().Address) {
		wanted.line = s.offsite.line
	} else if !address.IsFolder() {
		wanted.keyFile = s.reviewed.KeyFiles[old.Address]
	} else if _, err := setup.Stat(address.Folder()); err != nil { // it would be made on this machine's own disk
		return fmt.Errorf("%w; connect its disk", err)
	}
	o := wanted.options()
	o.Yes = s.reviewedFile != "" // it says that the copy has locks
	if address.IsFriend() {
		o.Name = s.resumedName(address, old.Name)
	}
	// The settings may be forged, so their numbers pass the checks of the flags.
	if old.Upload > 0 {
		o.Upload = new(int64)
		if err := (*cli.LineRate)(o.Upload).Set(fmt.Sprintf("%dB", old.Upload)); err != nil {
			return exit.Usagef("--limit-upload: %w", err)
		}
	}
	if old.OverdueAfter > 0 {
		o.OverdueAfter = new(time.Duration)
		if err := (*cli.Span)(o.OverdueAfter).Set(fmt.Sprintf("%ds", old.OverdueAfter)); err != nil {
			return exit.Usagef("--overdue-after: %w", err)
		}
	}
	return s.addCopy(ctx, o)
}

// resumedName returns the name that a friend had, or none if it is invalid, or taken. The copy matters more than its name.
func (s *session) resumedName(friend remote.Address, old string) string {
	known := destination.KnownIn(s.home)
	name, err := known.NameFor(known.At(friend), old)
	if err != nil {
		return ""
	}
	return name
}
