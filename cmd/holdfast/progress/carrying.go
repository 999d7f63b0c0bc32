package progress

import (
	"context"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/object"
)

// Carrying shows the progress of run, which makes snapshots of existing ones.
func Carrying(ctx context.Context, a *cli.App, s *vault.Session, run func(backuprun.Backup) error) error {
	defer cli.CollectForBackup()()
	count := &object.Counters{}
	bars := Start(ctx, a, []Stage{{Name: "place", Done: count.Placed.Load, Total: count.Coded.Load}}, func(m messages.Status) cli.Message {
		placed := m.BytesDone
		m.BytesPlaced = &placed
		return m
	})
	bars.Over(s)
	defer bars.Close()
	return run(backuprun.Backup{Program: "holdfast " + cli.Version(), Count: count})
}

// Fetching shows how many bytes have come from nodes, until end is called. The total is not known.
func Fetching(ctx context.Context, a *cli.App, received func() int64) (end func()) {
	return Start(ctx, a, []Stage{{Name: "fetch", Done: received, Total: func() int64 { return 0 }}}, nil).Close
}
