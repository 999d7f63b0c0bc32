package recovercmd

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/access"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/fromcopy"
	"holdfast/cmd/holdfast/restoring"
	"holdfast/recovery/room"
	"holdfast/recovery/settings"
	"holdfast/vault/catalog"
	"holdfast/vault/restore"
)

// plan is what a recovery of all hosts does around the restore. Before it reads data, the owner chooses the sources
// to put back, and the room is checked. Afterwards those are moved, and the next commands are named.
type plan struct {
	*cli.App
	flags    *recoverFlags
	source   *fromcopy.Flags
	accepted []string // by --put-back
	secrets  access.Secrets

	prepared, restored bool
	sources            []source            // files and folders, the outer ones first
	dumps              []source            // the newest first
	machines           []settings.Machine  // also those that were replaced
	steps              []messages.NextStep // that come before setup
	incident           incident            // of --at
	flawed             []restore.Flawed    // what is not put back
}

const restoredFiles = "the restored files"

// blockSize is about what a file takes beyond its content.
const blockSize = 4 << 10

func (p *plan) before(ctx context.Context, src restore.Source, hosts catalog.AllHosts) error {
	return p.prepare(ctx, src, hosts, nil, false)
}

// prepare does nothing at a second call. Needs is what else the recovery writes.
func (p *plan) prepare(ctx context.Context, src restore.Source, hosts catalog.AllHosts, needs []room.Need, dry bool) error {
	if p.prepared {
		return nil
	}
	p.prepared = true
	p.findSources(hosts)
	if err := p.choose(ctx, dry, src.MayFollowLoss(ctx, hosts)); err != nil {
		return err
	}
	target := p.flags.restore.Options.Target
	for _, s := range p.sources {
		if s.chosen && !room.Shared(target, s.old) {
			needs = append(needs, room.Need{For: "the files that are put back", Path: s.old, Bytes: s.bytes})
		}
	}
	most := needs[:len(needs):len(needs)]
	for _, snap := range hosts.Snapshots() {
		most = append(most, room.Need{For: restoredFiles, Path: target, Bytes: snap.Info.Stats.Bytes + snap.Info.Stats.Files*blockSize})
	}
	if p.source.CheckRoom(most) == nil {
		return nil
	}
	return p.checkRoom(append(needs, p.measure(ctx, src, hosts)...))
}

// measure reads all folders. Unlike the snapshots' sums, it leaves out what is excluded, is in two sources, or is there already.
func (p *plan) measure(ctx context.Context, src restore.Source, hosts catalog.AllHosts) (needs []room.Need) {
	cfg := restore.Config{Options: p.flags.restore.Options, OverwriteInUse: true}
	cfg.Options.DryRun = true
	cfg.Tell = func(e restore.Event) {
		if ended, ok := e.(restore.Ended); ok {
			for folder, bytes := range ended.Summary.Room {
				needs = append(needs, room.Need{For: restoredFiles, Path: folder, Bytes: bytes})
			}
		}
	}
	_ = restore.New(src, cfg).Hosts(ctx, hosts) // the restore reports what cannot be read
	return needs
}

// checkRoom only warns with --first, since the files that matter most may fit.
func (p *plan) checkRoom(needs []room.Need) error {
	err := p.source.CheckRoom(needs)
	if err != nil && len(p.flags.restore.First) > 0 {
		p.Warn("not everything will fit: %v", err)
		return nil
	}
	return err
}

// finish follows a restore that has ended with err, and returns the result of the command.
func (p *plan) finish(ctx context.Context, err error, machines func() []settings.Machine) (result error) {
	if errors.Is(err, restoring.ErrAfterLoss) { // no dump is to be loaded and no backup resumed before the owner has chosen
		if p.hasChosen() {
			p.Warn("nothing was put back")
		}
		return err
	}
	isUsable := err == nil || ctx.Err() == nil && exit.Explain(err).Exit == exit.Unread
	if p.restored = p.prepared && isUsable; !p.restored {
		return err
	}
	hasSeveral := slices.ContainsFunc(p.sources, func(s source) bool { return s.device != p.sources[0].device })
	if len(p.dumps) > 0 || hasSeveral {
		for _, m := range machines() {
			p.machines = append(append(p.machines, m), m.Former...)
		}
	}
	p.findLoads()
	defer func() { result = cmp.Or(result, p.incident.failed) }()
	if flawed, is := errors.AsType[*restoring.FlawedError](err); is && flawed.RestIsWhole {
		p.flawed = flawed.Flawed
		failed := p.putBack(ctx)
		return cmp.Or(err, failed)
	}
	if err != nil {
		p.keepAll()
		return err
	}
	return p.putBack(ctx)
}
