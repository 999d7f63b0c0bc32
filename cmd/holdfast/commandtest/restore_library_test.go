//go:build slow

package commandtest

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/clitest"
	"holdfast/internal/dev/effort"
	"holdfast/snapshot"
	"holdfast/snapshot/restorer"
	"holdfast/testnet/stories/shoptest"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/local"
	"holdfast/vault/object"
)

// openLatest opens the shop's vault as a Go program does.
func openLatest(s *shoptest.Shop) (*vault.Session, catalog.Snapshot) {
	h, err := cli.Home()
	s.Must(err)
	session, err := vault.Open(s.Context(), h, "shop", local.Options{Reads: true})
	s.Must(err)
	s.Cleanup(func() { session.Close() })
	_, err = session.Replica.Sync(s.Context())
	s.Must(err)
	snap, err := session.Catalog.Resolve(s.Context(), catalog.Latest, catalog.Filter{})
	s.Must(err)
	return session, snap
}

func plant(s *shoptest.Shop, dir string, names ...string) {
	for _, name := range names {
		s.Must(os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o700))
		s.Must(os.WriteFile(filepath.Join(dir, name), []byte(name), 0o600))
	}
}

func TestLibraryDeletesWhatTheCommandDeletes(t *testing.T) {
	effort.Slow(t)
	s := shoptest.New(t)
	plant(s, s.Path("srv"), "shop/orders", "shop/today.log", "shop/cache/.skip", "shop/cache/page")
	s.Run(0, "backup", "--exclude", "*.log", "--exclude-if-present", ".skip", s.Path("srv", "shop"))
	spared := []string{"shop/today.log", "shop/cache/page", "neighbour/letter"}
	check := func(door string, restore func(target string) error) {
		target := t.TempDir()
		srv := filepath.Join(target, snapshot.PathIn(s.Path("srv")))
		plant(s, srv, append(spared, "shop/extra")...)
		s.Must(restore(target))
		for _, name := range append(spared, "shop/extra", "shop/orders") {
			if _, err := os.Lstat(filepath.Join(srv, name)); (err != nil) != (name == "shop/extra") {
				t.Errorf("%s: %s: %v", door, name, err)
			}
		}
	}
	check("the command", func(target string) error {
		s.Run(0, "restore", "latest", "--delete", "--target", target)
		return nil
	})
	session, snap := openLatest(s)
	check("Session.Restore", func(target string) error {
		_, err := session.Restore(t.Context(), snap, vault.Restore{Target: target, Delete: true})
		return err
	})
	view, err := session.Catalog.Read(t.Context(), snap, nil)
	s.Must(err)
	defer view.Close()
	direct := func(src snapshot.Source, sub, target string) error {
		r := restorer.Restorer{Source: src, Options: restorer.Options{Target: target, Delete: true}}
		_, err := r.Restore(t.Context(), snap.Info.Root, sub)
		return err
	}
	check("a Restorer", func(target string) error { return direct(view, "/", target) })
	if err := direct(view.Stored, "/", t.TempDir()); !errors.Is(err, restorer.ErrDeleteUnsafe) {
		t.Errorf("chunks without their snapshot: %v", err)
	}

	keys, shop := session.Replica.Home.VaultDir("shop"), snapshot.PathIn(s.Path("srv", "shop"))
	if err := direct(view, shop, keys); !errors.Is(err, restorer.ErrDeleteUnsafe) {
		t.Errorf("into the folder of the keys: %v", err)
	}
	s.Must(direct(view, shop, session.Replica.Home.Dir))
	got, err := session.Restore(t.Context(), snap, vault.Restore{Path: shop, Target: session.Replica.Home.Dir, Delete: true})
	if _, lost := session.Replica.Home.Load("shop"); err != nil || lost != nil || len(got.Own) != 1 {
		t.Errorf("above the folder of the keys: %+v, %v, %v", got, err, lost)
	}
}

func TestSessionRestoreSaysWhatWentWrong(t *testing.T) {
	effort.Slow(t)
	s := shoptest.New(t)
	s.Backup("pos", "film", clitest.Noise(3<<20))
	session, snap := openLatest(s)
	pos := snapshot.PathIn(s.Path("pos"))
	var group sync.WaitGroup
	for i := range 3 {
		group.Go(func() {
			got, err := session.Restore(t.Context(), snap, vault.Restore{Path: pos, Target: s.Path(fmt.Sprint(i)), Exclude: []string{"none"}, Verify: true})
			if err != nil || got.Files != 1 || !slices.Equal(got.Unmatched, []string{"none"}) {
				t.Errorf("beside others: %+v, %v", got, err)
			}
		})
	}
	group.Wait()

	plant(s, s.Path("blocked"), "film/in the way")
	for want, r := range map[error]vault.Restore{
		fs.ErrInvalid:              {},
		snapshot.ErrPattern:        {Target: s.Path("out"), Include: []string{"["}},
		snapshot.ErrNotFound:       {Target: s.Path("out"), Path: "absent"},
		vault.ErrNothingMatches:    {Target: s.Path("out"), Include: []string{"absent"}},
		vault.ErrRestoreIncomplete: {Target: s.Path("blocked"), Path: pos},
	} {
		if _, err := session.Restore(t.Context(), snap, r); !errors.Is(err, want) || errors.Is(err, object.ErrLost) {
			t.Errorf("got %v, want %v", err, want)
		}
	}
	for _, p := range s.ShardFiles() {
		if info, err := os.Stat(p); err == nil && info.Size() > 100<<10 {
			s.Must(os.Remove(p))
		}
	}
	got, err := session.Restore(t.Context(), snap, vault.Restore{Target: s.Path("out")})
	if !errors.Is(err, object.ErrLost) || !errors.Is(err, vault.ErrRestoreIncomplete) || got.Failed != 1 {
		t.Errorf("without shards: %+v, %v", got, err)
	}
}
