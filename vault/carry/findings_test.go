//go:build slow

package carry

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/ledger"
	"holdfast/snapshot"
	"holdfast/testnet"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/local"
)

func TestMoreExcludedChunksThanFitGiveTheSamePlan(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ctx, dir, home := t.Context(), t.TempDir(), local.Home{Dir: t.TempDir() + "/home", Cache: t.TempDir()}
	n, err := testnet.InProcess(ctx, testnet.Config{Nodes: 4, Operators: 4, Dir: t.TempDir()})
	must(err)
	defer n.Down(context.Background())
	_, _, err = vault.Create(ctx, home, vault.CreateOptions{
		Name: "shop", Bootstrap: n.Bootstrap(), Rights: ledger.Full, Device: "machine", KeepKit: func(local.Kit) error { return nil },
	})
	must(err)
	s, err := vault.Open(ctx, home, "shop", local.Options{})
	must(err)
	defer s.Close()
	_, err = s.Begin(ctx)
	must(err)
	for night := range 3 {
		for i := range 10 {
			must(os.WriteFile(filepath.Join(dir, fmt.Sprint(night, i, ".key")), fmt.Append(nil, night, i), 0o600))
		}
		must(os.WriteFile(filepath.Join(dir, fmt.Sprint(night, ".old")), fmt.Append(nil, night, 0), 0o600))
		_, err := backuprun.Run(ctx, s, backuprun.Backup{Paths: []string{dir}})
		must(err)
	}
	exclude, err := snapshot.NewMatcher([]string{"*.key"}, nil)
	must(err)
	whole, err := PlanRewrite(ctx, s, Selection{}, exclude)
	must(err)
	parts, err := planRewrite(ctx, s, Selection{}, exclude, 8)
	must(err)
	if len(whole.barred) != 3 || !maps.Equal(parts.barred, whole.barred) || len(parts.Findings) != 3 {
		t.Fatalf("%d segments and %d snapshots; in one pass %d segments", len(parts.barred), len(parts.Findings), len(whole.barred))
	}
	for i, f := range parts.Findings {
		want := whole.Findings[i]
		if slices.Sort(f.Copies); f.Action != Replace || !f.Shares || f.Files != want.Files || f.Matches != want.Matches || !slices.Equal(f.Copies, want.Copies) || len(f.Copies) != i+1 {
			t.Errorf("snapshot %d: %s of %d files, copies %q; in one pass %d files, copies %q", i, f.Action, f.Files, f.Copies, want.Files, want.Copies)
		}
	}
}
