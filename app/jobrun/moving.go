package jobrun

import (
	"context"
	"errors"
	"fmt"

	"holdfast/app/messages"
	"holdfast/internal/typed"
	"holdfast/vault"
	"holdfast/vault/jobs"
	"holdfast/vault/local"
	"holdfast/vault/oldvault"
)

// This file holds the rule of where a job writes while its vault is being moved.

// unfinishedMove returns the move out of a job's vault, if the new vault may take backups.
func (r Runner) unfinishedMove(j jobs.Job) (old local.Profile, m oldvault.Move, found bool) {
	old, noVault := ProfileOf(r.Home, j)
	if noVault == nil { // otherwise the backup says why
		m, found = oldvault.Unfinished(r.Home, old.Vault)
	}
	return old, m, found
}

// awaitedProfile returns the vault whose nodes a job waits for. During a move, the old one may never answer.
func (r Runner) awaitedProfile(j jobs.Job) (local.Profile, error) {
	if _, m, found := r.unfinishedMove(j); found {
		return r.Home.Load(m.NewName)
	}
	return ProfileOf(r.Home, j)
}

// followMove gives a job the new vault of an unfinished move, if the old one takes no backups. Release is nil if it has
// not. Otherwise it ends the job's hold on the old vault's lock, which keeps the switch from renaming the new one.
//
// SPEC: Only while the old vault takes no backups from this machine, jobs write to the new one.
func (r Runner) followMove(ctx context.Context, j jobs.Job) (release func(), _ error) {
	old, _, found := r.unfinishedMove(j)
	if !found || r.takesBackups(ctx, old.Name) {
		return nil, nil
	}
	wait, _ := typed.ParseDuration(j.Value("retry-lock"), typed.Minutes) // the backup reports a wrong one
	unlock, err := r.Home.Lock(ctx, old.Name, local.Options{Wait: wait})
	if errors.Is(err, local.ErrBusy) || errors.Is(err, context.Canceled) {
		return nil, err
	}
	if err != nil { // the switch has renamed the folder
		return nil, nil //nolint:nilerr // the job's own vault is the new one now
	}
	_, m, found := r.unfinishedMove(j)
	if !found {
		unlock()
		return nil, nil
	}
	j.Override("vault", m.NewName, "the unfinished move")
	text := fmt.Sprintf("job %s backs up into the new vault %s, because vault %s takes no backups; until the move is finished, a recovery needs both kits",
		j.Name, m.NewName, m.Name)
	r.Events(Warning{Kind: messages.WarnNewerVault, Text: text})
	return unlock, nil
}

// takesBackups reports whether this machine may write to a vault, and a quorum of its members votes now.
func (r Runner) takesBackups(ctx context.Context, name string) bool {
	o := r.Options
	o.Warn = func(string) {} // the backup has its own warnings
	s, err := vault.Open(ctx, r.Home, name, o)
	if err != nil {
		return false
	}
	defer s.Close()
	if !s.Replica.Rights().CanAppend() {
		return false
	}
	_, _ = s.Replica.Sync(ctx) // any failure but a lack of votes is for the backup to report
	return s.Replica.Voters().Accept()
}
