//go:build slow

package ageing

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
	"holdfast/testnet"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/local"
)

func TestMain(m *testing.M) {
	effort.InMemory()
	os.Exit(m.Run())
}

const (
	vaultName = "shop"
	hostName  = "till"
)

// life describes a vault with one machine that backs up and forgets at regular steps.
type life struct {
	every  time.Duration // the length of a step
	expiry int           // the charter's D, in steps; the trash time is 7/90 of it
	age    int           // in steps
}

// world is a vault with its nodes, its machine and their clock. All of it lives in one folder.
type world struct {
	life
	t     testing.TB
	dir   string
	net   *testnet.Network
	home  local.Home
	step  int          // since the vault was made
	ahead atomic.Int64 // of the system's clock
}

// aged returns worlds whose nodes do not run, and ages them side by side. It continues those that an earlier
// call has left in dir.
func aged(t testing.TB, dir string, lives ...life) (all []*world) {
	var group sync.WaitGroup
	for _, l := range lives {
		w := &world{life: l, t: t, dir: filepath.Join(dir, fmt.Sprintf("%d-of-%d", l.expiry, l.age))}
		w.home, all = homeIn(w.path("machine")), append(all, w)
		t.Cleanup(w.stop)
		if text, err := os.ReadFile(w.path("step")); err == nil {
			w.setStep(must(strconv.Atoi(string(text))) + 1)
		} else {
			group.Go(w.live)
		}
	}
	group.Wait()
	return all
}

// live brings a new world to its age.
func (w *world) live() {
	began := time.Now()
	check(os.RemoveAll(w.dir), os.MkdirAll(w.path("source"), 0o700))
	past := w.create()
	w.stop()
	past.replay()
	// Without its record of what it has signed, the machine takes the whole lane for its own.
	check(os.Remove(filepath.Join(w.home.VaultDir(vaultName), "signed")), os.RemoveAll(w.home.Cache))
	replayed := time.Since(began)
	w.setStep(w.age - w.expiry)
	w.renewCertificates()
	w.start()
	w.fillWindow()
	w.stop()
	w.nextStep()
	w.t.Logf("%d deleted snapshots took %v, and %d kept ones %v", w.age-w.expiry, replayed.Round(time.Second), w.expiry, (time.Since(began) - replayed).Round(time.Second))
}

func homeIn(dir string) local.Home {
	return local.Home{Dir: filepath.Join(dir, "home"), Cache: filepath.Join(dir, "cache")}
}

func (w *world) path(name string) string { return filepath.Join(w.dir, name) }

func (l life) timeOf(step int) time.Time {
	return ledgertest.Start().Add(time.Duration(step) * l.every)
}

func (w *world) now() time.Time { return time.Now().Add(time.Duration(w.ahead.Load())) }

func (w *world) setStep(step int) {
	w.step = step
	w.ahead.Store(int64(time.Until(w.timeOf(step))))
}

// nextStep moves all clocks on, and notes that the world can be continued from there.
func (w *world) nextStep() {
	w.setStep(w.step + 1)
	check(os.WriteFile(w.path("step"), []byte(strconv.Itoa(w.step)), 0o600))
}

// config puts audits off: their cost follows what is stored, and would fall into the measurements by chance.
func (w *world) config() testnet.Config {
	never := nodeconfig.Duration(10 * 365 * 24 * time.Hour)
	return testnet.Config{
		Dir: w.path("net"), Nodes: 4, Clock: func(string) func() time.Time { return w.now },
		Node: func(_ string, c *nodeconfig.Config) {
			c.AuditEvery, c.InventoryEvery, c.ScrubEvery = never, never, never
		},
	}
}

func (w *world) options() local.Options {
	return local.Options{Now: w.now, Warn: func(text string) { w.t.Logf("warning: %.300s", text) }}
}

// create makes the vault and its first backup, which holds a file that all later ones need.
func (w *world) create() *past {
	w.setStep(0)
	w.net = must(testnet.InProcess(w.t.Context(), w.config()))
	expiry := time.Duration(w.expiry) * w.every
	_, _, err := vault.Create(w.t.Context(), w.home, vault.CreateOptions{
		Name: vaultName, Bootstrap: w.net.Bootstrap(), Rights: ledger.Full, Device: hostName, Options: w.options(),
		Retention: expiry / 3, Cooling: expiry / 6, Trash: expiry * 7 / 90, Expiry: ledger.Expiry{After: int64(expiry.Seconds()), Newer: 7},
		KeepKit: func(local.Kit) error { return nil },
	})
	check(err)
	w.writeFile("unchanged", 20_000)
	s := w.open(w.home)
	defer s.Close()
	must(s.Begin(w.t.Context()))
	return newPast(w, s, w.backupIn(s).Final.Link)
}

// fillWindow makes the snapshots that are still kept, each by a real backup.
func (w *world) fillWindow() {
	s := w.open(w.home)
	defer s.Close()
	// On a busy machine one Sync may not bring all releases.
	for tries := 0; len(s.Replica.Releases.Forgotten) < w.age-w.expiry; tries++ {
		if must(s.Begin(w.t.Context())); tries == 100 {
			panic(fmt.Sprintf("the machine has learned of only %d deletions", len(s.Replica.Releases.Forgotten)))
		}
	}
	for ; w.step < w.age; w.setStep(w.step + 1) {
		w.backupIn(s)
	}
	w.setStep(w.age - 1)
}

func (w *world) backupIn(s *vault.Session) backuprun.Result {
	w.writeFile("changed", 1000)
	return must(backuprun.Run(w.t.Context(), s, backuprun.Backup{Paths: []string{w.path("source")}, Host: hostName, Program: "test"}))
}

func (w *world) writeFile(name string, size int) {
	p := make([]byte, size)
	rand.Read(p)
	check(os.WriteFile(filepath.Join(w.path("source"), name), p, 0o600))
}

func (w *world) open(h local.Home) *vault.Session {
	return must(vault.Open(w.t.Context(), h, vaultName, w.options()))
}

func (w *world) renewCertificates() {
	for _, name := range w.net.Names() {
		key, operator, err := identity.ReadKeyFile(w.net.OperatorKey(w.net.OperatorOf(name)), identity.OperatorKey)
		check(err)
		must(identity.Recertify(w.net.NodeDir(name), key, operator, w.now))
	}
}

// start runs the nodes on new ports. The old addresses are removed first: they may belong to others by now.
func (w *world) start() {
	profile := must(w.home.Load(vaultName))
	for _, path := range append(must(filepath.Glob(w.path("net/nodes/*/addresses"))), w.home.ContactsPath(profile.Vault), filepath.Join(w.home.Dir, "addresses")) {
		check(os.RemoveAll(path))
	}
	w.net = must(testnet.Reopen(w.t.Context(), w.config()))
	profile.Bootstrap = w.net.Bootstrap()
	check(w.home.Save(profile))
}

func (w *world) stop() {
	if w.net != nil {
		check(w.net.Down(context.Background()))
	}
}

func check(errs ...error) {
	if err := errors.Join(errs...); err != nil {
		panic(err)
	}
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
