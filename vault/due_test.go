//go:build slow

package vault_test

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/snapshot/retention"
	"holdfast/vault"
	"holdfast/vault/clienttest"
	"holdfast/vault/deletion/forget"
)

// A policy that runs every night asks for what may go now. Guardians have one request before
// them, and are left alone for a while after a veto.
func TestPolicyAsksForWhatMayGo(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n, clock := clienttest.NewNetworkWithClock(t, 4)
	guardians, public := people(t, "Anna", "Ben")
	m := clienttest.CreateWith(t, n, func(c *vault.CreateOptions) {
		c.Options.Now = clock.Now
		c.Retention, c.Cooling, c.Guardians, c.Threshold = time.Hour, 72*time.Hour, public, 2
	})
	m.Now = clock.Now
	file := filepath.Join(t.TempDir(), "f")
	backup := func(text string) {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		m.Backup(file)
	}
	backup("1")
	backup("22")
	backup("333")

	choose := func() (*vault.Session, forget.Choice) {
		t.Helper()
		s := m.Synced()
		c, err := s.Forget.Choose(t.Context(), forget.Forget{Policy: retention.Policy{Last: 1}})
		if err != nil {
			t.Fatal(err)
		}
		return s, c
	}

	s, c := choose()
	if len(c.Leave) != 2 || len(c.Later) != 2 || len(c.Unasked()) != 0 {
		t.Errorf("under retention: %d leave, %d later, %d are asked for", len(c.Leave), len(c.Later), len(c.Unasked()))
	}
	for id, w := range c.Later {
		if follows := c.AllWaits[id].Until.Sub(w.Until); follows != s.Replica.Charter().Terms().Cooling {
			t.Errorf("%v are counted after the request, and not the cooling-off", follows)
		}
		if left := time.Until(w.Until); left <= 0 || left > time.Hour {
			t.Errorf("it may go in %v, after an hour of retention", left)
		}
	}
	s.Close()

	clock.Jump(2 * time.Hour)
	s, c = choose()
	if len(c.Unasked()) != 2 || len(c.Later) != 0 {
		t.Fatalf("after the retention %d are asked for, %d later", len(c.Unasked()), len(c.Later))
	}
	asked, err := s.Requests.Request(t.Context(), c.Unasked(), "a test", ident.PrivateKey{})
	if err != nil || len(asked) != 1 {
		t.Fatalf("asked %d times: %v", len(asked), err)
	}
	s.Close()

	backup("4444")
	s, c = choose()
	if len(c.Asked) != 2 || len(c.Unasked()) != 0 || len(c.Later) != 1 {
		t.Errorf("the next night %d are asked for already, %d now, %d later", len(c.Asked), len(c.Unasked()), len(c.Later))
	}
	k, err := s.Requests.Case(t.Context(), asked[0].Request.Hex()[:8])
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.Requests.Opine(t.Context(), k, ledger.Veto, guardians[0].Approval); err != nil {
		t.Fatal(err)
	}
	s.Close()

	for _, x := range []struct {
		after time.Duration
		now   int
	}{{time.Hour, 0}, {80 * time.Hour, 1}} {
		clock.Jump(x.after)
		s, c = choose()
		if len(c.Refused) != 2 || len(c.Unasked()) != x.now {
			t.Errorf("%v after a veto %d are refused and %d asked for, not %d", x.after, len(c.Refused), len(c.Unasked()), x.now)
		}
		s.Close()
	}
}
