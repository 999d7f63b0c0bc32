package setup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"holdfast/bucket/accesskeys"
	"holdfast/offsite/destination"
	"holdfast/offsite/remote"
	"holdfast/recovery/resume"
	"holdfast/recovery/settings"
	"holdfast/vault/jobs"
)

// This file holds what setup makes of the settings that the owner has accepted.

// WithFlaggedRoutes lets --webhook and its like supply or replace the values of recovered routes.
func (s Successor) WithFlaggedRoutes(routes settings.Keys) settings.Keys {
	if len(routes) == 0 {
		return nil
	}
	for _, k := range settings.RoutesOf(s.Tell) {
		routes = routes.With(k.Name, k.Values...)
	}
	return routes
}

// EditsOf returns the edits that give a job some keys.
func EditsOf(job string, keys settings.Keys) (edits []jobs.Edit) {
	for _, k := range keys {
		edits = append(edits, jobs.Edit{Job: job, Key: k.Name, Values: k.Values})
	}
	return edits
}

// defaultKeys are the schedule and the keep rules that setup gives to a new job.
func (s Successor) defaultKeys() (keys settings.Keys) {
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

// ResumeJob writes a job into holdfast.toml. It completes a job that setup has made for the same sources.
func (s Successor) ResumeJob(old settings.Job, drafted bool) error {
	keys := slices.Concat(settings.Keys{}.With("vault", s.Name), old.Keys.Without("vault"))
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
	name, next := twin.Name, s.Draft
	if hasTwin {
		for _, rule := range twin.Settings() { // setup's own rules would mix with the old ones
			if _, has := keys.Find(rule.Key()); !has && isKeepRule(settings.Key{Name: rule.Key()}) && slices.ContainsFunc(keys, isKeepRule) {
				keys = append(keys, settings.Key{Name: rule.Key()})
			}
		}
		next, err = next.WithEdits(EditsOf(name, keys)...)
	} else {
		name = freeName(old.Name, s.nameTaken)
		next, err = next.WithTable(name, EditsOf(name, keys)...)
	}
	if err = s.Save(next, err); err == nil {
		s.Resumed = append(s.Resumed, name)
	}
	return err
}

// twinOf returns the job of this vault that stores nothing but an old job's sources. One of the same name comes first.
func (s Successor) twinOf(old settings.Job) (twin jobs.Job, found bool) {
	for _, j := range s.JobsOfVault() {
		paths := SourcesOfJob(j).Paths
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
func (s Successor) hadJob(name string) bool {
	record, _ := s.Book().Load()
	isIt := func(j settings.Job) bool { return j.Name == name }
	return slices.Contains(s.Resumed, name) || slices.ContainsFunc(record.Machines, func(l resume.Lost) bool { return slices.ContainsFunc(l.Jobs, isIt) })
}

// checkSources refuses a job whose files are not back, or that would store a kit. It adds holdfast's own folders to the exclusions.
func (s Successor) checkSources(old settings.Job, exclude []string) (Sources, error) {
	const restore = "restore it first, or change or remove its path in the file for the review"
	sources, err := SourcesOf(old.Paths(), s.OwnFolders())
	for _, list := range old.Keys.Values("files-from") {
		_, missing := Stat(list)
		err = errors.Join(err, missing)
	}
	if err != nil {
		return sources, fmt.Errorf("%w; %s", err, restore)
	}
	sources.Exclude = resume.Union(exclude, sources.Exclude)
	for _, file := range s.KitsHere() {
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
func (s Successor) wasEmpty(job string) bool {
	record, _ := s.Book().Load()
	return slices.ContainsFunc(record.Machines, func(l resume.Lost) bool {
		last, ran := l.SourceOf(job)
		return ran && last.Bytes == 0
	})
}

// ResumedName returns the name that a friend had, or none if it is invalid, or taken. The copy matters more than its name.
func (s Successor) ResumedName(friend remote.Address, old string) string {
	known := destination.KnownIn(s.Home)
	name, err := known.NameFor(known.At(friend), old)
	if err != nil {
		return ""
	}
	return name
}

// ResumeAccessKey makes a key of the old name and rights, unless the machine has one. Its secret is new, so no revoked or
// derived key returns.
func (s Successor) ResumeAccessKey(ctx context.Context, old settings.AccessKey) (k accesskeys.Key, isNew bool, _ error) {
	if slices.ContainsFunc(s.SettingsHere().AccessKeys, func(k settings.AccessKey) bool { return k.Name == old.Name }) {
		return k, false, nil
	}
	k = accesskeys.Generate(old.Name)
	k.CreateBuckets, k.NoDerivedLocks = old.CreateBuckets, old.NoDerivedLocks
	for _, text := range old.Rights {
		right, err := accesskeys.ParseRight(text)
		if err != nil {
			return k, false, err
		}
		k.Rights = append(k.Rights, right)
	}
	if err := accesskeys.Add(ctx, s.Home.AccessKeyFile(s.Name), k); err != nil {
		return k, false, err
	}
	return k, true, nil
}
