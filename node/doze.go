package node

import (
	"context"
	"net/http"
	"path/filepath"
	"slices"
	"time"

	"holdfast/node/nodeconfig"
	"holdfast/node/volume"
	"holdfast/p2p"
	"holdfast/p2p/ledgerrpc"
	"holdfast/store/seats"
)

// This file holds what a seat does so that its disk can sleep. Its store decides when the loops are held. Any other
// node has no bg.Doze, and is always in use.

const (
	// inUseFor is how long after its last use a seat goes on probing its disks and recording the time.
	inUseFor = volume.ProbeEvery + 5*time.Second
	// probeWait is how long the question whether a seat is ready waits for a probe. The caller then asks again.
	probeWait = time.Second
)

func (n *Node) isInUse() bool { return n.doze.Idle() < inUseFor }

// IsSettled reports whether the node has no work that must go on without a request. It touches no disk.
func (n *Node) IsSettled() bool {
	isWritten := n.volume.IsBookWritten() && n.volume.LogsAreSettled()
	isSound := n.probes.Fault(filepath.Join(n.dir, nodeconfig.VolumeName)) == nil && n.steward.IsDone()
	isAwaited := n.notifier != nil || slices.ContainsFunc(n.host.Known(), n.isOfOtherMachine)
	return isWritten && isSound && !isAwaited
}

func (n *Node) isOfOtherMachine(other p2p.Node) bool {
	own, _ := seats.ParseZone(n.config.Zone)
	theirs, isSeat := seats.ParseZone(other.Certificate.Zone)
	return !isSeat || theirs.Machine != own.Machine
}

// wakingAdmin makes each request to the admin listener a use.
func (n *Node) wakingAdmin(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		n.doze.Use()
		next.ServeHTTP(w, r)
	})
}

// wakingAdmit makes each request to a ledger a use, unless a node has sent it. The seats would keep each other awake.
func (n *Node) wakingAdmit(admit func(context.Context, ledgerrpc.Request) error) func(context.Context, ledgerrpc.Request) error {
	if n.doze == nil {
		return admit
	}
	return func(ctx context.Context, r ledgerrpc.Request) error {
		isNode := slices.ContainsFunc(n.host.Known(), func(other p2p.Node) bool { return other.Certificate.Node == r.Peer })
		if !isNode {
			n.doze.Use()
		}
		return admit(ctx, r)
	}
}

// probeDisks leaves the disks alone while nothing uses them.
func (n *Node) probeDisks(ctx context.Context) error {
	if !n.isInUse() {
		n.unprobed.Store(true)
		return nil
	}
	defer n.unprobed.Store(false)
	err := n.volume.ProbeDisks(ctx)
	if n.onProbe != nil {
		n.onProbe(n.diskTrouble())
	}
	return err
}

// hasFreshProbe makes up for the probes that were left out, and reports whether the disks have answered. It also
// repeats one that has failed, since its cause may have been mended.
//
// SPEC: The first command after a pause probes the disks before it uses them.
func (n *Node) hasFreshProbe(ctx context.Context) bool {
	if !n.unprobed.Load() && n.diskTrouble() == nil {
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, probeWait)
	defer cancel()
	return n.probing.TriggerWait(ctx) == nil
}

// probeNow lets the node know of a disk's fault before the client that has met it asks for the cause.
func (n *Node) probeNow(ctx context.Context) {
	n.doze.Use()
	n.unprobed.Store(true)
	n.hasFreshProbe(ctx)
}

// doubtBeforeAct is the doubt of all that acts on the clock. A node that never sleeps has always just recorded the time.
func (n *Node) doubtBeforeAct() error {
	if n.doze == nil {
		return n.clock.Doubt()
	}
	return n.clock.DoubtOrRecord()
}
