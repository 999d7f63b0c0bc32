package jobrun

import (
	"context"
	"io"
	"time"

	"holdfast/app/backup"
	"holdfast/internal/notify"
	"holdfast/node/ownstore"
	"holdfast/vault/jobs"
	"holdfast/vault/local"
)

// Runner runs the jobs of one machine.
type Runner struct {
	Home    local.Home // with an absolute folder, since a job runs in that of its file
	Book    jobs.Book
	Store   ownstore.Store // which need not exist
	Options local.Options
	Now     func() time.Time
	Program string    // this executable, if it may be started again
	Output  io.Writer // of the processes that it starts
	Events  func(Event)

	// UsesStore reports whether this process has woken the store, and ReleaseStore ends that use.
	UsesStore    func(context.Context) bool
	ReleaseStore func(context.Context)

	// These steps show their progress and their results as the commands of the same work do.

	// Backup calls stored, unless that is nil, as soon as the snapshot is final.
	Backup func(ctx context.Context, j jobs.Job, stored func(backup.Result)) error
	Forget func(context.Context, jobs.Job) error
	// UpdateCopies updates a vault's off-site copies. Stopped says that another command has ended that.
	UpdateCopies func(ctx context.Context, vaultName string) (failed, stopped bool)
	// StopCopies interrupts the off-site runs of all vaults.
	StopCopies func(context.Context) error
	// ForwardNews looks at a vault, and sends what the routes have not had. Unseen says that the look has failed.
	ForwardNews func(ctx context.Context, vault string, routes []notify.Route) (unseen, failed error)
	// Restart has a job's scheduler run it once more.
	Restart func(context.Context, jobs.State) error

	// These know the exit codes and the messages.

	// Explain gives the failure of a job's work the steps that apply to a job.
	Explain    func(context.Context, jobs.Job, error) error
	Describe   func(error) jobs.Failure
	LacksNodes func(error) bool
	// Alarm returns the message for a job's alarm, or without one for its recovery.
	Alarm func(jobs.State) notify.Message
}
