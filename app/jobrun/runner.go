package jobrun

import (
	"context"
	"time"

	"holdfast/app/backup"
	"holdfast/internal/notify"
	"holdfast/node/ownstore"
	"holdfast/vault/jobs"
	"holdfast/vault/local"
	"holdfast/vault/replica/lookup"
)

// Runner runs the jobs of one machine.
type Runner struct {
	Home    local.Home // with an absolute folder, since a job runs in that of its file
	Book    jobs.Book
	Store   ownstore.Store // which need not exist
	Options local.Options
	Now     func() time.Time
	Program string // this executable, if it may be started again

	Commands Commands
	Failures Failures
	Events   func(Event)
}

// Commands is the work of other commands that a run needs.
type Commands interface {
	// Backup calls stored, unless that is nil, as soon as the snapshot is final.
	Backup(ctx context.Context, j jobs.Job, stored func(backup.Result)) error
	Forget(context.Context, jobs.Job) error
	// RunWaitingDrill starts the drill that waits for a job of a vault.
	RunWaitingDrill(ctx context.Context, job, vault string) error
	// Restart has a job's scheduler run it once more.
	Restart(context.Context, jobs.State) error

	// UpdateCopies updates a vault's off-site copies. Stopped says that another command has ended that.
	UpdateCopies(ctx context.Context, vaultName string) (failed, stopped bool)
	// StopCopies interrupts the off-site runs of all vaults.
	StopCopies(context.Context) error

	Routes(jobs.Setup) []notify.Route
	// ForwardNews looks at a vault, and sends what the routes have not had. Unseen says that the look has failed.
	ForwardNews(ctx context.Context, vault string, routes []notify.Route) (unseen, failed error)

	// Await returns when a quorum of a vault's members answers, or at the limit.
	Await(ctx context.Context, where lookup.Lookup, limit time.Duration)
	Answers(context.Context, lookup.Lookup) bool

	// ReleaseStore ends this process's use of the store. StopStore also stops the store, and the off-site runs.
	ReleaseStore(context.Context)
	StopStore(context.Context) error
	// BeginCheck is for a timer's look at a vault, which may be in the store.
	BeginCheck(timer, vault string) Check
}

// Check is one look of a timer at a vault.
type Check interface {
	// SparesSleep reports whether the store sleeps, and need not wake for this look.
	SparesSleep(context.Context) bool
	// Done records that the vault was seen.
	Done()
}

// Failures words and classifies the failures of a run.
type Failures interface {
	// Explain gives the failure of a job's work the steps that apply to a job.
	Explain(context.Context, jobs.Job, error) error
	LacksNodes(error) bool
	// Alarm returns the message for a job's alarm, or without one for its recovery.
	Alarm(jobs.State) notify.Message

	// These are the functions of jobs.Recording.
	Describe(error) string
	DiskAdvice(error) string
	ExitName(error) string
}
