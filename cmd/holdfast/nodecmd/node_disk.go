package nodecmd

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisnode"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/internal/system/diskfault"
	"holdfast/node"
	"holdfast/node/nodeconfig"
	"holdfast/node/nodehost"
	"holdfast/node/relocate"
)

// serviceDiskWait is how long a service waits for its disk before it has itself started again. A confined service
// may see a new mount only then.
const serviceDiskWait = 5 * time.Minute

// runOnDisk runs a node until ctx ends, also if the disk with its folder comes late or is plugged in again.
func runOnDisk(ctx context.Context, dir string, o node.Options) error {
	if err := awaitFirstMount(ctx, dir, o.Log); err != nil {
		return err
	}
	for ctx.Err() == nil {
		if err := runWhileMounted(ctx, dir, o); !errors.Is(err, nodehost.ErrDiskGone) {
			return err
		}
		if hasService(ctx, dir) && nodehost.DiskAway(dir) {
			return diskGone(dir)
		}
		o.Log.Warn("the node's disk was taken away; the node starts again as soon as it is back", "folder", dir)
		nodehost.AwaitDisk(ctx, dir)
	}
	return nil
}

// awaitFirstMount waits only for a folder that has a service. Any other may be mistyped.
func awaitFirstMount(ctx context.Context, dir string, log *slog.Logger) error {
	if !nodehost.DiskAway(dir) {
		return nil
	}
	if !hasService(ctx, dir) {
		if _, err := nodeconfig.ReadConfig(dir); diskfault.Of(err) == diskfault.Failing { // a dead mount, not a wrong configuration
			return diskGone(dir)
		}
		return nil
	}
	log.Warn("the node's folder cannot be read; waiting for its disk", "folder", dir)
	limited, cancel := context.WithTimeout(ctx, serviceDiskWait)
	defer cancel()
	if nodehost.AwaitDisk(limited, dir) || ctx.Err() != nil {
		return nil
	}
	return diskGone(dir)
}

func runWhileMounted(ctx context.Context, dir string, o node.Options) error {
	n, err := node.Open(ctx, dir, o)
	if err != nil {
		return err
	}
	mounted, stop := nodehost.WhileOnDisk(ctx, dir)
	defer stop()
	running, end := relocate.UntilAsked(mounted, dir)
	defer end()
	err = n.Run(running)
	if cause := context.Cause(running); errors.Is(cause, relocate.ErrAsked) {
		o.Log.Info(cause.Error())
	}
	if cause := context.Cause(mounted); errors.Is(cause, nodehost.ErrDiskGone) {
		return cause
	}
	return err
}

func hasService(ctx context.Context, dir string) bool {
	return slices.ContainsFunc([]bool{true, false}, func(ofUser bool) bool {
		s, _ := thisnode.ServiceOf(dir, ofUser) // its name needs no home
		return s.Name != "" && len(unattended.SchedulersWith(ctx, s)) > 0
	})
}

// diskGone has an exit code after which every scheduler starts the node again.
func diskGone(dir string) error {
	return exit.WithHint(fmt.Errorf("%w: %s", nodehost.ErrDiskGone, dir), exit.Failed, "mount the disk; the node's service then starts it by itself")
}
