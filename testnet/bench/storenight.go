package bench

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
)

const (
	opFirstNight = "first backup of the tiny files"
	opNight      = "unchanged backup of the tiny files"

	nights = 3 // unchanged backups of each program in one run
)

// storeNight has holdfast and kopia take turns with tiny files that do not change.
func (b *bench) storeNight(ctx context.Context, dir string) error {
	b.Progress(fmt.Sprintf("make %d tiny files", b.Many))
	files, err := writeTiny(ctx, filepath.Join(dir, "many"), b.Many, b.Seed)
	if err != nil {
		return err
	}
	programs := filepath.Join(dir, "programs")
	err = b.withStore(ctx, filepath.Join(programs, Holdfast), func(own contender) error {
		all := []contender{own}
		err := b.withKopia(ctx, filepath.Join(programs, "kopia"), func(peer contender) error {
			all = append(all, peer) // it has no process that would end with this call
			return nil
		})
		if err != nil {
			return err
		}
		return b.takeTurns(ctx, all, files.dir)
	})
	return errors.Join(err, removeTree(programs))
}

func (b *bench) takeTurns(ctx context.Context, all []contender, path string) error {
	op := opFirstNight
	for range 1 + nights {
		for _, c := range all {
			if err := b.untilFlushed(op, c, func() (cost, error) { return c.backup(ctx, path) }); err != nil {
				return err
			}
		}
		op = opNight
	}
	return nil
}
