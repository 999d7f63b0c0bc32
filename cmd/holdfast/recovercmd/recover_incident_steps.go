package recovercmd

import (
	"context"
	"slices"

	"holdfast/app/messages"
	"holdfast/bucket/tablestore"
	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/prose"
	"holdfast/internal/system/shell"
	"holdfast/internal/typed"
	"holdfast/internal/visible"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/recovery/dbrestore"
	"holdfast/vault"
	"holdfast/vault/buckets/bucketview"
	"holdfast/vault/replica/history"
)

// This file holds the list with which recover --at ends at the nodes. Its order is safe: the intruder's keys end first, and
// the new gateway knows no old access key until the buckets are rewound.

// gatewayProfile is the name under which a machine joins the vault as its new gateway.
const gatewayProfile = "gateway"

// recoveryDeviceMessage is printed by recover --at for each device that is not revoked.
type recoveryDeviceMessage struct {
	Name      string        `json:"name"`                // of the device
	Key       string        `json:"key"`                 // of the device
	Rights    ledger.Rights `json:"rights"`              // what it may do
	LastWrite *cli.Time     `json:"last_write,omitzero"` // of its newest entry in the ledger; absent if it has none
	Replaced  bool          `json:"replaced"`            // this recovery replaces its machine, and names its revocation
}

func (recoveryDeviceMessage) MessageType() string { return "recovery_device" }

// oldDevice is one that the intruder may have.
type oldDevice struct {
	history.Device
	hasSources bool // that were restored
	isGateway  bool // it has written the buckets
	isReplaced bool
}

func (p *plan) oldDevices(s *vault.Session) (all []oldDevice) {
	isWholeShop := p.flags.restore.Database.Host == ""
	for _, device := range s.Replica.History.Devices() {
		key := device.Grant.Device
		if device.Revoked || key == s.Replica.Device() {
			continue
		}
		d := oldDevice{Device: device}
		d.hasSources = slices.ContainsFunc(slices.Concat(p.sources, p.dumps), func(s source) bool { return s.device == key })
		d.isGateway = slices.ContainsFunc(s.Replica.History.Lanes[key], history.Link.IsBucketCommit)
		isReplacedGateway := d.isGateway && isWholeShop
		d.isReplaced = d.hasSources || isReplacedGateway
		all = append(all, d)
	}
	return all
}

func (p *plan) printDevices(all []oldDevice) {
	if len(all) > 0 && !p.JSON {
		p.Tell("These devices can use the vault. Revoke any other that the intruder could reach, too:")
	}
	for _, d := range all {
		m := recoveryDeviceMessage{Name: d.Grant.Name, Key: d.Grant.Device.String(), Rights: d.Grant.Rights, Replaced: d.isReplaced}
		last := "no write"
		if !d.Last.IsZero() {
			m.LastWrite = new(cli.Time(d.Last))
			last = "last write " + typed.FormatTime(d.Last)
		}
		p.Report(m, func() {
			cli.Writef(p.Err, "  %-16s %-7s  %s%s\n", visible.Name(m.Name), m.Rights, last, prose.Mark(d.isReplaced, "  replaced"))
		})
	}
}

// incidentSteps prints the devices, and returns the steps that follow the plan's own. Resume has those that end any recovery.
func (f recoverFlags) incidentSteps(ctx context.Context, s *vault.Session, st poll.Standing, resume []messages.NextStep) []messages.NextStep {
	p := f.plan
	devices := p.oldDevices(s)
	p.printDevices(devices)
	isPlainSetup := len(resume) == 1 && f.hasKit() // otherwise the backups need a new vault, which ends all devices
	if !isPlainSetup {
		return resume
	}
	var which []string
	if names, _ := s.Replica.Home.Names(); len(names) > 1 {
		which = repeated("--vault", s.Replica.Profile.Name)
	}
	for _, d := range devices {
		if d.isReplaced {
			p.incident.first = append(p.incident.first, f.revokeStep(d, devices, which))
		}
	}
	setup := resume[0]
	setup.Command += " " + shell.Words("--as-of", typed.FormatTime(p.incident.at)) // later settings and backups are the intruder's
	hasLogs := len(p.incident.databases) > 0
	if hasLogs {
		setup.Text = "Once the database runs, resume its log, the backups and all else that the lost machine did:"
		setup.Command += " --take-over --continuous"
	}
	buckets := f.bucketsThen(ctx, s, st)
	i := slices.IndexFunc(devices, func(d oldDevice) bool { return d.isGateway && d.isReplaced })
	switch {
	case i < 0:
		return append([]messages.NextStep{setup}, p.rewindSteps(buckets, nil)...)
	case devices[i].hasSources && hasLogs: // setup replaces that gateway
		return append([]messages.NextStep{setup}, p.rewindSteps(buckets, which)...)
	case devices[i].hasSources:
		return slices.Concat([]messages.NextStep{setup, f.takeOverStep(nil, which)}, p.rewindSteps(buckets, which))
	}
	gateway := repeated("--vault", gatewayProfile)
	join := slices.Concat([]string{"vault", "join", "--name", gatewayProfile, "--rights", "gateway"}, f.kitFlag(),
		repeated("--bootstrap", f.bootstrap...))
	steps := append([]messages.NextStep{f.takeOverStep(join, gateway)}, p.rewindSteps(buckets, gateway)...)
	if len(p.sources)+len(p.dumps) == 0 {
		return steps
	}
	if which == nil { // the gateway may be on this machine
		setup.Command += " " + shell.Words("--vault", s.Replica.Profile.Name)
	}
	return append(steps, setup)
}

func (f recoverFlags) revokeStep(d oldDevice, all []oldDevice, which []string) messages.NextStep {
	ref := d.Grant.Name
	if slices.ContainsFunc(all, func(other oldDevice) bool { return other.Grant.Name == ref && other.Grant.Device != d.Grant.Device }) {
		ref = d.Grant.Device.Short()
	}
	return messages.NextStep{
		Kind: "revoke", Text: "Unless machine " + visible.Name(d.Grant.Name) + " is safe and stays in use, revoke it first:",
		Command: commandOf([]string{"vault", "device", "revoke", ref}, f.kitFlag(), which),
	}
}

// takeOverStep begins with a join, unless that is nil.
func (f recoverFlags) takeOverStep(join, which []string) messages.NextStep {
	step := messages.NextStep{
		Kind: "take_over", Text: "Start the new gateway, and keep it running. It knows none of the old access keys:",
		Command: commandOf([]string{"serve", "s3", "--take-over"}, f.kitFlag(), which),
	}
	if join != nil {
		step.Command = commandOf(join) + " && " + step.Command
	}
	return step
}

func (p *plan) rewindSteps(buckets, which []string) (steps []messages.NextStep) {
	for _, name := range buckets {
		steps = append(steps, messages.NextStep{
			Kind:    "rewind",
			Text:    "On the gateway's machine, preview the rewind of bucket " + name + ". Repeat it without --dry-run, and only then make access keys with holdfast s3 key add:",
			Command: commandOf([]string{"bucket", "rewind", name, "--to", typed.FormatTime(p.incident.at), "--dry-run"}, which),
		})
	}
	return steps
}

// bucketsThen returns the buckets that there were at the incident's time. A database's log is never rewound.
func (f recoverFlags) bucketsThen(ctx context.Context, s *vault.Session, st poll.Standing) (names []string) {
	if !s.Catalog.HasBuckets() {
		return nil
	}
	t, err := bucketview.OpenWith(ctx, s.Replica, st, func(ctx context.Context, l tablestore.Ledger, dir string) (*tablestore.Snapshot, error) {
		return tablestore.OpenAt(ctx, l, f.plan.incident.at, dir)
	})
	if err == nil {
		defer t.Close()
		names, err = t.Names(ctx)
	}
	if err != nil && ctx.Err() == nil {
		f.plan.Warn("the buckets of that time cannot be listed: %v", err)
	}
	return slices.DeleteFunc(names, dbrestore.IsLog)
}
