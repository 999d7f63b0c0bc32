package releasecmd

import (
	"cmp"
	"context"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/deleting"
	"holdfast/ledger"
	"holdfast/snapshot/retention"
	"holdfast/vault/deletion/forget"
	"holdfast/vault/jobs"
	"holdfast/vault/local"
)

// JobRules are the keep rules of a job, for the snapshots that it has made on this machine.
type JobRules struct {
	app   *cli.App
	flags deleting.ForgetFlags
}

// ReadJobRules reads and checks a job's keep rules. It asks no node.
func ReadJobRules(outer *cli.App, j jobs.Job, p local.Profile) (*JobRules, error) {
	a, err := outer.ForJob(j)
	if err != nil {
		return nil, err
	}
	f, err := forgetOfJob(j, p.Device.Public().String(), cli.Hostname())
	if err != nil {
		return nil, err
	}
	return &JobRules{app: a, flags: f}, nil
}

// forgetOfJob returns what a job's keep rules ask for. Other machines may have a job of the same name.
//
// SPEC: Keep rules see only snapshots with that tag from this device and host
func forgetOfJob(j jobs.Job, device, hostname string) (f deleting.ForgetFlags, err error) {
	f.Filter.Tags, f.Filter.Devices = []string{j.Tag()}, []string{device}
	host := cmp.Or(j.Value("host"), hostname)
	if err := cli.UnlessEmpty(cli.AddTo(&f.Filter.Hosts))(host); err != nil {
		return f, cli.KeyError("host", host, err)
	}
	if err := cli.ReadKeys(j, func(k cli.KeyFlags) { KeepFlags(k, &f) }); err != nil {
		return f, err
	}
	if j.Has("keep.group-by") && j.Value("keep.group-by") == "" { // an empty list means no grouping
		if f.Policy.By, err = retention.ParseGrouping(""); err != nil {
			return f, err
		}
	}
	err = f.Finish(nil)
	return f, err
}

// For returns the rules as they would work under a charter.
func (r *JobRules) For(charter ledger.Charter) deleting.KeepRules {
	return deleting.KeepRules{Policy: r.flags.Policy, Hold: r.flags.Hold, Charter: charter}
}

// Preview prints and returns what the rules keep and let go. It changes nothing.
func (r *JobRules) Preview(ctx context.Context) (forget.Choice, error) {
	choice, err := runForget(ctx, r.app, nil, r.flags)
	return choice, r.app.Advised(ctx, "forget", err)
}

// Apply requests the deletions, and carries out what is allowed now. The guardians see the reason.
func (r *JobRules) Apply(ctx context.Context, reason string) error {
	f := r.flags
	f.Apply, f.Reason = true, reason
	_, err := runForget(ctx, r.app, nil, f)
	return r.app.Advised(ctx, "forget", err)
}
