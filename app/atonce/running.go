package atonce

import (
	"context"
	"fmt"
	"slices"

	"holdfast/internal/errkind"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/visible"
	"holdfast/node/ownstore"
	"holdfast/vault"
	"holdfast/vault/catalog"
)

// This file holds how a backup that another machine is running is told from one that has failed.
//
// SPEC: While another machine is running a backup, `store free` erases only the trash.

// runningElsewhere names the other machines whose unfinished backups are still in touch with the seats. This machine's
// own are excluded by the lock that the command holds.
func runningElsewhere(ctx context.Context, store ownstore.Store, s *vault.Session, checkpoints []catalog.Snapshot) (names []string, _ error) {
	l, err := store.Layout()
	if err != nil {
		return nil, err
	}
	for _, u := range ownstore.Uploads(ctx, l, s.Replica.Vault()) {
		hasCheckpoint := slices.ContainsFunc(checkpoints, func(snap catalog.Snapshot) bool { return snap.Link.Entry.Lane == u.Device })
		if u.Device != s.Replica.Device() && (u.Open || hasCheckpoint) {
			names = append(names, visible.Text(s.Replica.History.DeviceName(u.Device)))
		}
	}
	slices.Sort(names)
	return slices.Compact(names), nil
}

// errRunning returns nil if no machine is named.
func errRunning(names []string) error {
	if len(names) == 0 {
		return nil
	}
	return remedy.Fail(fmt.Errorf("leftovers and checkpoints stay, because %s is running a backup", prose.Some(names)), errkind.Busy,
		remedy.Stepf("run the same command again when that has ended; stop any other holdfast on that machine too, such as its gateway"))
}

// Unfinished returns why some waste has to stay for now, or nil.
func (w Waste) Unfinished() error { return errRunning(w.running) }
