package cli

import (
	"slices"

	"holdfast/cmd/holdfast/exit"
	"holdfast/health/situation"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/p2p/poll"
	"holdfast/vault/jobs"
)

// This file holds the error of a command that needs a disk which a job keeps unmounted between its runs.
//
// SPEC: A command that needs the disk names the job, and offers to start over only after such a job has failed.

// RefuseUnmounted returns that error at once if no part of a vault is within reach, and otherwise nil.
func (a *App) RefuseUnmounted(vault string) error {
	by, isAway := a.betweenRuns(vault)
	h, noHome := Home()
	if !isAway || noHome != nil || a.CheckOnly {
		return nil
	}
	store := situation.OfProfile(h, vault)
	if !store.Alone || len(store.Faulty()) < len(store.Folders) {
		return nil
	}
	return a.unmountedError(by, exit.WithRemedy(poll.ErrNetwork, exit.Network, store.Next()...))
}

// withUnmounter rewords a failure that a missing disk explains, if a job has unmounted that disk.
func (a *App) withUnmounter(err error) error {
	if !exit.PlanOf(err).Has(situation.PlugIn) {
		return err
	}
	if by, isAway := a.betweenRuns(a.VaultRef()); isAway {
		return a.unmountedError(by, err)
	}
	return err
}

// betweenRuns is UnmountedBy, except during a run of that job, which should have mounted the disk.
func (a *App) betweenRuns(vault string) (_ jobs.State, isAway bool) {
	if a.UnmountedBy == nil {
		return jobs.State{}, false
	}
	by, isAway := a.UnmountedBy(vault)
	return by, isAway && !by.Open
}

func (a *App) unmountedError(by jobs.State, missing error) error {
	plan := remedy.Plan{{Kind: situation.PlugIn, Names: by.Unmounted, Text: "mount that disk, and try again; the job's hooks are in " + by.File}}
	h, _ := Home() // the job was found there
	mayBeDead := slices.ContainsFunc(jobs.OpenBook(h.Dir).Look(a.Clock()), func(s jobs.State) bool { return s.ExcusesDisk() && s.Error != "" })
	if mayBeDead {
		plan = append(plan, slices.DeleteFunc(exit.PlanOf(missing), func(r remedy.Remedy) bool { return r.Kind == situation.PlugIn })...)
	}
	text := "job " + by.Name + " has unmounted the disk with " + prose.Some(by.Unmounted)
	return exit.WithRemedy(FolderError{text, missing}, exit.Explain(missing).Exit, plan...)
}
