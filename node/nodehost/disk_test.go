//go:build slow

package nodehost

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/node/nodeconfig"
)

func TestNodeLetsGoOfADiskThatWasAway(t *testing.T) {
	for _, returns := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "node")
			lock := filepath.Join(dir, nodeconfig.LockName)
			if err := errors.Join(os.MkdirAll(filepath.Dir(lock), 0o700), os.WriteFile(lock, nil, 0o600)); err != nil {
				t.Fatal(err)
			}
			ctx, stop := WhileOnDisk(t.Context(), dir)
			defer stop()
			time.Sleep(time.Hour)
			err := os.Rename(dir, dir+".away")
			time.Sleep(2 * time.Minute)
			if err != nil || ctx.Err() != nil {
				t.Fatal("the node had no time for its alert:", err)
			}
			wait := diskPatience
			if returns {
				wait = 2 * diskLookEvery
				err = os.Rename(dir+".away", dir)
			}
			time.Sleep(wait)
			if err != nil || !errors.Is(context.Cause(ctx), ErrDiskGone) {
				t.Errorf("returns %t: %v, %v", returns, err, context.Cause(ctx))
			}
		})
	}
}

func TestServiceDoesNotGiveUpOnALateDisk(t *testing.T) {
	s := service(PackageProgram, "/mnt/my-disk/node", "")
	unit := s.Unit()
	if slices.Contains(s.Final, 64) || strings.Contains(unit, "Requires") || !strings.Contains(unit, `After=mnt.mount mnt-my\x2ddisk.mount `) {
		t.Error(unit)
	}
}
