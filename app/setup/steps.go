package setup

import (
	"context"
	"errors"

	"holdfast/vault"
)

// This file holds the order of the steps that follow once the vault exists.

// VaultStep is a step that needs the open vault.
type VaultStep int

// The steps in the open vault.
const (
	WritePages     VaultStep = iota + 1 // of the kit; they need no node
	SyncLedger                          // the later steps go by it
	WarnOfNewer                         // the store may hold a newer vault than the kit's
	RebuildNode                         // of the lost machine, from its saved keys; its question comes first
	InheritFromKit                      // what the words give a machine in its network
	WarnOfTimes                         // flags for waiting times come too late
	SettleOld                           // name or revoke the machines that this one may replace
	RecallLost                          // see Run.Recall; it needs to know which were revoked
	GuardMembers                        // see GuardOperators
)

// Opened notes what the open vault says of itself, and returns the steps that are due in it, in their order.
func (p *Plan) Opened(v *vault.Session) []VaultStep {
	p.ID, p.Charter, p.Rights = v.Replica.Vault(), v.Replica.Charter(), v.Replica.Rights()
	p.loadEnrolment()
	if p.Written.Vault != p.ID {
		p.Written = Written{}
	}
	steps := []VaultStep{WritePages, SyncLedger}
	if p.Start == StartKit {
		steps = append(steps, WarnOfNewer)
	}
	if p.Start != StartNew {
		steps = append(steps, RebuildNode)
	}
	if p.Phrase != "" {
		steps = append(steps, InheritFromKit)
	}
	if p.Start != StartNew {
		steps = append(steps, WarnOfTimes)
	}
	return append(steps, SettleOld, RecallLost, GuardMembers)
}

// JobStep is a step that follows those in the open vault.
type JobStep int

// The steps, in the order in which they are taken.
const (
	RereadJobs    JobStep = iota + 1 // the file may have been edited during the questions
	ResumeLost                       // its settings may answer what is still open
	HandOnLost                       // see Successor.HandOn
	PrepareRights                    // see Run.PrepareRights
	TestRoutes                       // see Run.Notify
	WriteJobs                        // see Run.Jobs
	StartLogs                        // see Run.StartLogs
	ScheduleJobs                     // before the first backup, which may be cut off
	BackUp                           // each job that has not done so
	ReportLogs                       // which seconds of each database can be restored
	FinishMove                       // today's files go before the history
	NameLosses                       // of the first backups, against the lost machine's last
	NarrowRights                     // see Run.NarrowRights
	SucceedOld                       // hand on what was kept for the vault that was given up
	ResumeCopies                     // after the first backups, so that the copies get those too
	ScheduleDrill                    // it needs a snapshot
	AddOffsite                       // or offer a copy
	NameNoJob                        // nothing on this machine uses the vault
	NameServers                      // that no job dumps, and the folders that are only linked
	endOfSteps
)

// Progress is what the steps so far have brought about.
type Progress struct {
	HasJobs bool // for this vault
	Saved   bool // every job has a snapshot
	Moving  bool // a move has yet to switch
}

// Stepper takes the steps for a plan.
type Stepper interface {
	Take(context.Context, JobStep) error
	Progress() Progress
}

// TakeJobSteps has each step taken that is due when its turn comes. It goes on after a backup, a move or a copy has
// failed, and returns those errors together. Any other error ends it.
func (p *Plan) TakeJobSteps(ctx context.Context, s Stepper) (failed error) {
	for step := RereadJobs; step < endOfSteps; step++ {
		if !p.isDue(step, s.Progress()) {
			continue
		}
		err := s.Take(ctx, step)
		if step == BackUp || step == FinishMove || step == ResumeCopies {
			failed = errors.Join(failed, err)
		} else if err != nil {
			return err
		}
	}
	return failed
}

func (p *Plan) isDue(step JobStep, done Progress) bool {
	switch {
	case step > NameLosses && done.Moving: // these need the vault under its name
		return false
	case step == FinishMove:
		return done.Moving
	case step == PrepareRights:
		return !done.Moving && p.changesRights()
	case step == NarrowRights:
		return p.Enrolling
	case step == SucceedOld:
		return p.StartOver
	case step == ScheduleDrill:
		return done.Saved && done.HasJobs
	case step == NameLosses, step == AddOffsite:
		return done.Saved
	case step == NameNoJob:
		return !done.HasJobs && len(p.Successor().SettingsHere().AccessKeys) == 0
	}
	return true
}
