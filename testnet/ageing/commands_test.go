//go:build slow

package ageing

import (
	"os"
	"time"

	"holdfast/internal/ident"
	"holdfast/snapshot/restorer"
	"holdfast/snapshot/retention"
	"holdfast/testnet"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/deletion/forget"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/local"
	"holdfast/vault/status"
)

// command makes the calls of one command of the program, and checks their result.
type command struct {
	name string
	run  func(*world, *vault.Session)
	cold bool // it runs on a machine without a cache
}

// commands returns what a step consists of.
func commands() []command {
	return []command{
		{"backup", (*world).backup, false},
		{"forget", (*world).forget, false},
		{"snapshots", (*world).snapshots, false},
		{"status", (*world).status, false},
		{"recover", (*world).recover, true},
	}
}

func (w *world) homeOf(c command) local.Home {
	if c.cold {
		return homeIn(w.path("new machine"))
	}
	return w.home
}

// run runs a command in a session of its own, and returns the bytes that it sent and received.
func (w *world) run(c command) int64 {
	home := w.homeOf(c)
	if c.cold {
		check(os.RemoveAll(w.path("new machine")), os.MkdirAll(home.VaultDir(vaultName), 0o700), home.Save(must(w.home.Load(vaultName))))
	}
	s := w.open(home)
	c.run(w, s)
	bytes := s.Replica.Host.Written() + s.Replica.Host.Received()
	check(s.Close())
	return bytes
}

// warmUp runs the job until its first snapshot has expired.
func (w *world) warmUp() {
	for range 2 {
		w.run(command{run: (*world).backup})
		w.run(command{run: (*world).forget})
		w.nextStep()
	}
}

func (w *world) backup(s *vault.Session) {
	must(s.Begin(w.t.Context()))
	if r := w.backupIn(s); r.Snapshot.Stats.Added > 10_000 {
		w.t.Errorf("a backup stored %d bytes: the unchanged file was sent again", r.Snapshot.Stats.Added)
	}
	w.news(s)
}

func (w *world) news(s *vault.Session) {
	cases, _, err := s.Requests.CasesHeard(w.t.Context())
	check(err)
	must(s.News.News(w.t.Context(), cases))
}

func (w *world) forget(s *vault.Session) {
	ctx := w.t.Context()
	must(s.Replica.Sync(ctx))
	// The half step keeps the limit away from the snapshots' times.
	choice := must(s.Forget.Choose(ctx, forget.Forget{Policy: retention.Policy{Within: time.Duration(w.expiry+1)*w.every + w.every/2}}))
	must(s.Forget.AskedVersions(ctx, choice))
	if leave := choice.Unasked(); len(leave) > 0 {
		must(s.Requests.Request(ctx, leave, "", ident.PrivateKey{}))
	}
	for _, k := range must(s.Requests.Cases(ctx)) {
		if choice.Covers(k) && k.Due() {
			must(s.Requests.CarryOut(ctx, k))
		}
	}
	if k, ok := requests.Leftover(must(s.Requests.Cases(ctx))); ok {
		must(s.Requests.CarryOut(ctx, k))
	}
}

func (w *world) snapshots(s *vault.Session) {
	must(s.Replica.Sync(w.t.Context()))
	all := must(s.Catalog.Snapshots(w.t.Context(), catalog.Filter{}))
	if len(all) < w.expiry || len(all) > w.expiry+2 || !all[0].Open {
		w.t.Errorf("%d snapshots are listed where %d are kept", len(all), w.expiry)
	}
	w.news(s)
}

func (w *world) status(s *vault.Session) {
	ctx := w.t.Context()
	must(s.Replica.Sync(ctx))
	if st := must(s.Inspector.Status(ctx, status.StatusSamples)); !st.Whole() || st.Report.Shards < int64(4*w.expiry) {
		w.t.Errorf("status has found %d of %d shards", st.Report.Live, st.Report.Shards)
	}
	must(s.Catalog.Sources(ctx))
	w.news(s)
}

func (w *world) recover(s *vault.Session) {
	ctx, target := w.t.Context(), w.path("new machine/restored")
	must(s.Replica.Sync(ctx))
	snap := must(s.Catalog.Resolve(ctx, catalog.Latest, catalog.Filter{}))
	view := must(s.Catalog.Read(ctx, snap, nil))
	defer view.Close()
	r := restorer.Restorer{Source: view, Options: restorer.Options{Target: target}}
	must(r.Restore(ctx, snap.Info.Root, w.path("source")))
	must(testnet.Compare(ctx, w.path("source"), target))
}
