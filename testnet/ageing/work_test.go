//go:build slow

package ageing

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/vault"
	"holdfast/vault/catalog"
	vaultcheck "holdfast/vault/check"
)

// TestWorkFollowsWhatIsKept is the short form of BenchmarkAgeing. It counts bytes and bodies, not time.
func TestWorkFollowsWhatIsKept(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	const expiry = 18
	const every = 5 * 24 * time.Hour // so D is 90 days, and the ages are 120 and 1,200
	worlds := aged(t, t.TempDir(), life{every, expiry, 24}, life{every, expiry, 240})
	for _, w := range worlds {
		w.start()
		w.warmUp()
	}
	young, old := worlds[0], worlds[1]
	for _, c := range commands() {
		before, after := young.run(c), old.run(c)
		most := before * 3 / 2
		if c.cold {
			most = before * 3
		}
		if t.Logf("%s: %d bytes, and %d at ten times the age", c.name, before, after); after > most {
			t.Errorf("%s moves more than %d bytes", c.name, most)
		}
	}

	for name, run := range map[string]func(*world, *vault.Session){
		"recover": (*world).recover, "status": (*world).status, "check": (*world).check, "receipt": (*world).receipt, "backup": (*world).backup,
	} {
		if name == "backup" { // the machine has lost its cache
			check(os.RemoveAll(old.home.Cache))
		}
		c := command{name, run, name != "backup"}
		old.run(c)
		// Besides the kept ones: the enrolment, the first backup, and a few that the search for it has tried.
		if bodies := must(filepath.Glob(filepath.Join(old.homeOf(c).Cache, "*", "bodies", "*"))); len(bodies) == 0 || len(bodies) > expiry+10 {
			t.Errorf("%s without a cache has fetched %d bodies, where %d snapshots are kept", name, len(bodies), expiry)
		}
	}
}

func (w *world) check(s *vault.Session) {
	must(s.Replica.Sync(w.t.Context()))
	h := must(vaultcheck.Run(w.t.Context(), s, vaultcheck.Options{ReadData: 1, Trees: true}))
	if !h.Safe() || h.Missing > 0 || h.Snapshots < w.expiry {
		w.t.Errorf("check: %+v", h)
	}
}

func (w *world) receipt(s *vault.Session) {
	ctx := w.t.Context()
	must(s.Replica.Sync(ctx))
	proof := must(s.Receipts.Issue(ctx, must(s.Catalog.Resolve(ctx, catalog.Latest, catalog.Filter{})), false))
	if shown := must(proof.Verify()); !shown.Whole || shown.Segments < 2 {
		w.t.Errorf("the receipt covers %d segments, whole: %v", shown.Segments, shown.Whole)
	}
}
