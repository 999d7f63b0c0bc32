package diagnosis

import (
	"slices"

	"holdfast/health/situation"
	"holdfast/internal/errkind"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/p2p/poll"
	"holdfast/vault/jobs"
)

// This file holds the error of a command that needs a disk which a job keeps unmounted between its runs.
//
// SPEC: A command that needs the disk names the job, and offers to start over only after such a job has failed.

// RefuseUnmounted returns that error at once if no part of a vault is within reach, and otherwise nil.
func (r Request) RefuseUnmounted(vault string) error {
	by, isAway := r.betweenRuns(vault)
	if !isAway || r.Home.Dir == "" {
		return nil
	}
	store := situation.OfProfile(r.Home, vault)
	if !store.Alone || len(store.Faulty()) < len(store.Folders) {
		return nil
	}
	return r.unmountedError(by, remedy.Fail(poll.ErrNetwork, errkind.Network, store.Next()...))
}

// withUnmounter rewords a failure that a missing disk explains, if a job has unmounted that disk.
func (r Request) withUnmounter(err error) error {
	if !r.planOf(err).Has(situation.PlugIn) {
		return err
	}
	if by, isAway := r.betweenRuns(r.Vault); isAway {
		return r.unmountedError(by, err)
	}
	return err
}

// betweenRuns is UnmountedBy, except during a run of that job, which should have mounted the disk.
func (r Request) betweenRuns(vault string) (_ jobs.State, isAway bool) {
	if r.UnmountedBy == nil {
		return jobs.State{}, false
	}
	by, isAway := r.UnmountedBy(vault)
	return by, isAway && !by.Open
}

func (r Request) unmountedError(by jobs.State, missing error) error {
	plan := remedy.Plan{{Kind: situation.PlugIn, Names: by.Unmounted, Text: "mount that disk, and try again; the job's hooks are in " + by.File}}
	mayBeDead := slices.ContainsFunc(jobs.OpenBook(r.Home.Dir).Look(r.Now()), func(s jobs.State) bool { return s.ExcusesDisk() && s.Error != "" })
	if mayBeDead {
		plan = append(plan, slices.DeleteFunc(r.planOf(missing), func(step remedy.Remedy) bool { return step.Kind == situation.PlugIn })...)
	}
	text := "job " + by.Name + " has unmounted the disk with " + prose.Some(by.Unmounted)
	return remedy.Fail(FolderError{text, missing}, r.kindOf(missing), plan...)
}
