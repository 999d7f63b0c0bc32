//go:build slow

package flushes

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/app/setup"
	"holdfast/bucket/accesskeys"
	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/powercut"
	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/node/identity"
	"holdfast/offsite/destination"
	"holdfast/offsite/friend"
	"holdfast/offsite/remote"
	"holdfast/p2p/mailrpc"
	"holdfast/p2p/network/pass"
	"holdfast/vault/devices"
	"holdfast/vault/guardian"
	"holdfast/vault/local"
)

func TestMain(m *testing.M) {
	effort.InMemory()
	effort.Patient()
	os.Exit(m.Run())
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func errorOf[T any](_ T, err error) error { return err }

// newHome returns a home whose folder does not exist yet, nor do those above it.
func newHome(t *testing.T, disk *powercut.Disk) local.Home {
	return local.Home{Dir: filepath.Join(disk.Dir, ".config", "holdfast"), Cache: t.TempDir()}
}

// files returns the content of each file below a folder, except locks and temporary files.
func files(t *testing.T, dir string) map[string]string {
	all := map[string]string{}
	must(t, filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() || atomicfile.IsTemp(e) || strings.HasSuffix(path, "lock") {
			return err
		}
		p, err := os.ReadFile(path)
		all[strings.TrimPrefix(path, dir)] = string(p)
		return err
	}))
	return all
}

// record is a write to a home. What it needs first is durable, and may be nil.
type record struct {
	needs, write func(h local.Home) error
	mayBeBlank   bool // it takes its file's name before it writes
}

// check wants each file to be the old one or the new one until the write has returned, and the new one from then on.
func (r record) check(t *testing.T) {
	disk := powercut.New(t)
	h := newHome(t, disk)
	if r.needs != nil {
		must(t, r.needs(h))
	}
	disk.FlushAll()
	before := files(t, disk.Dir)
	must(t, r.write(h))
	written, after := disk.Now(), files(t, disk.Dir)
	if maps.Equal(before, after) {
		t.Fatal("nothing was written")
	}
	disk.EachCut(t, func(cut powercut.Cut) {
		got := files(t, disk.Dir)
		if cut.Step >= written && !maps.Equal(got, after) {
			t.Errorf("the files are not as they were written: %q of %q", slices.Sorted(maps.Keys(got)), slices.Sorted(maps.Keys(after)))
		}
		for name, content := range got {
			old, existed := before[name]
			isOld, isBlank := existed && content == old, r.mayBeBlank && content == ""
			if content != after[name] && !isOld && !isBlank {
				t.Errorf("%s is torn", name)
			}
		}
	})
}

func checkAll(t *testing.T, records map[string]record) {
	for name, r := range records {
		t.Run(name, r.check)
	}
}

var shop = ident.SumDagCBOR([]byte("shop"))

func reserve(h local.Home) error { return h.Reserve("shop") }

func TestPowerCutKeepsKeys(t *testing.T) {
	checkAll(t, map[string]record{
		"of a guardian": {write: func(h local.Home) error {
			return errorOf(guardian.Init(guardian.StoreIn(h.Dir).KeyPath(), "Anna"))
		}},
		"of an operator": {write: func(h local.Home) error {
			return errorOf(identity.GenerateKeyFile(filepath.Join(h.Dir, "operator.key"), identity.OperatorKey, "Ben"))
		}},
		"of a request to join": {write: func(h local.Home) error {
			_, _, err := devices.RequestToJoin(h, "shop", "till", local.Options{})
			return err
		}},
		"for a closed network": {write: func(h local.Home) error { return errorOf(pass.Begin(h.Dir, shop)) }},
		"of a machine that keeps copies": {write: func(h local.Home) error {
			return friend.Home{Dir: h.Dir}.Change(func(*friend.Settings) error { return nil })
		}},
		"of an off-site copy": {write: func(h local.Home) error {
			key := remote.FriendCredentials(ident.NewPrivateKey([ident.SeedSize]byte{1}))
			return destination.Open(h, local.Profile{Name: "shop"}).SaveCredentials("copy", key)
		}},
		"for S3": {needs: reserve, write: func(h local.Home) error {
			return accesskeys.Add(t.Context(), h.AccessKeyFile("shop"), accesskeys.Generate("app"))
		}},
		"that were removed": {needs: reserve, write: func(h local.Home) error {
			removal := accesskeys.NewBook("app " + strings.Repeat("0", 32) + " removed TAG")
			return accesskeys.Remember(t.Context(), accesskeys.BookFile(h.VaultDir("shop")), removal, time.Now())
		}},
	})
}

func TestPowerCutKeepsTheKit(t *testing.T) {
	kit := local.Kit{Vault: shop, Network: "test", Name: "shop"}
	checkAll(t, map[string]record{
		"of vault create": {mayBeBlank: true, write: func(h local.Home) error {
			dir := filepath.Dir(filepath.Dir(h.Dir))
			return (&local.KitFiles{Kit: filepath.Join(dir, "kit.txt"), Words: filepath.Join(dir, "words.txt")}).Write(kit)
		}},
		"of setup": {mayBeBlank: true, write: func(h local.Home) error {
			unlock, err := setup.Lock(t.Context(), h)
			if err != nil {
				return err
			}
			defer unlock()
			return setup.KeepKit(h, kit, filepath.Join(setup.KitDir(h), "kit.txt"))
		}},
	})
}

func TestPowerCutKeepsSmallRecords(t *testing.T) {
	keyFile := filepath.Join(t.TempDir(), "guardian.key")
	must(t, errorOf(guardian.Init(keyFile, "Anna")))
	setAside := func(h local.Home) error { return errors.Join(reserve(h), h.SetAside("shop", true)) }
	checkAll(t, map[string]record{
		"a vault is set aside":  {write: setAside},
		"a vault is used again": {needs: setAside, write: func(h local.Home) error { return h.SetAside("shop", false) }},
		"a vault is renamed":    {needs: setAside, write: func(h local.Home) error { return h.Rename("shop", "old-shop") }},
		"a vault is guarded": {write: func(h local.Home) error {
			return errorOf(guardian.StoreIn(h.Dir).Add("shop", keyFile, guardian.Place{Vault: shop, Network: "test"}))
		}},
		"a guardian has a mail address": {write: func(h local.Home) error { return guardian.StoreIn(h.Dir).KeepMail(mailrpc.Address{}) }},
	})
}
