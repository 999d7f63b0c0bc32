package releasecmd

import (
	"context"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/atonce"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/deleting"
	"holdfast/ledger"
	"holdfast/vault/deletion/forget"
	"holdfast/vault/jobs"
	"holdfast/vault/local"
)

// JobRules are the keep rules of a job, for the snapshots that it has made on this machine.
type JobRules struct {
	app   *cli.App
	cmd   *cobra.Command // for the hints of a failure
	flags deleting.ForgetFlags
}

// ReadJobRules reads and checks a job's keep rules. It asks no node.
func ReadJobRules(ctx context.Context, outer *cli.App, j jobs.Job, p local.Profile) (*JobRules, error) {
	r := &JobRules{app: outer.ForJob(), cmd: cli.StandIn(ctx, "forget")}
	warnRepeated := defineForget(r.app, r.cmd, &r.flags, new(atonce.Flags))
	if err := r.app.ReadJobKeys(r.cmd, j.Forget(p.Device.Public().String(), cli.Hostname())); err != nil {
		return nil, cli.InJobKeys(j, err)
	}
	if err := r.flags.Finish(nil); err != nil {
		return nil, cli.InJobKeys(j, err)
	}
	warnRepeated()
	return r, nil
}

// For returns the rules as they would work under a charter.
func (r *JobRules) For(charter ledger.Charter) deleting.KeepRules {
	return deleting.KeepRules{Policy: r.flags.Policy, Hold: r.flags.Hold, Charter: charter}
}

// Preview prints and returns what the rules keep and let go. It changes nothing.
func (r *JobRules) Preview(ctx context.Context) (forget.Choice, error) {
	choice, err := runForget(ctx, r.app, nil, r.flags)
	return choice, r.app.Advised(r.cmd, err)
}

// Apply requests the deletions, and carries out what is allowed now. The guardians see the reason.
func (r *JobRules) Apply(ctx context.Context, reason string) error {
	f := r.flags
	f.Apply, f.Reason = true, reason
	_, err := runForget(ctx, r.app, nil, f)
	return r.app.Advised(r.cmd, err)
}
