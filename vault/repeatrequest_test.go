//go:build slow

package vault_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/ledger"
	"holdfast/vault/charters"
	"holdfast/vault/clienttest"
	"holdfast/vault/devices"
)

// A requested rotation comes into force, and the command is killed before readers have the new key.
// The same command gives it to them, and passes no other wish off as done.
func TestRepeatedRequestRenewsReaders(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	m := clienttest.CreateVault(t, clienttest.NewNetwork(t, 4, 4))
	laptop := m.Joined("laptop", devices.NewDevice{Rights: ledger.Read})
	keys, appoint := appointing(t, m)
	mustChange(m, appoint)
	shorten := func(c *ledger.Charter) error { c.Retention /= 2; return nil }
	ask := func(rotate bool) charters.Change {
		out, err := tryChange(m, charters.Change{Alter: shorten, Rotate: rotate, RequestOnly: true})
		if err != nil {
			t.Fatal(err)
		}
		approveChange(m, out.Request, keys[0])
		approveChange(m, out.Request, keys[1])
		return charters.Change{Request: out.Request}
	}
	rotation, rival := ask(true), ask(false)
	ctx, kill := context.WithCancel(t.Context())
	defer kill()
	kept := filepath.Join(m.Home.CacheDir(m.Kit.Vault), "charters", "3")
	killed := *m
	killed.Now = func() time.Time {
		if _, err := os.Stat(kept); err == nil {
			kill()
		}
		return time.Now()
	}
	s := killed.Open()
	_, err := s.Charters.Change(ctx, m.Kit.Entropy, rotation)
	s.Close()
	if laptop.Synced().Close(); err == nil || s.Replica.Charter().Number != 3 || opensNewData(laptop, s.Replica.Charter()) {
		t.Fatalf("not killed half-way: charter %d: %v", s.Replica.Charter().Number, err)
	}
	for _, rotation.Rotate = range []bool{false, true} {
		next := mustChange(m, rotation)
		laptop.Synced().Close()
		if next.Number != 3 || !opensNewData(laptop, next) || !opensNewData(m, next) {
			t.Errorf("charter %d: the reader opens new data: %v", next.Number, opensNewData(laptop, next))
		}
	}
	refused := func(what string, c charters.Change) {
		if out, err := tryChange(m, c); out.Done || !errors.Is(err, ledger.ErrUnknownRequest) {
			t.Errorf("%s: done %v: %v", what, out.Done, err)
		}
	}
	refused("a void request", rival)
	refused("another wish", charters.Change{Request: rotation.Request, Alter: shorten})
	refused("new vote keys", charters.Change{Request: rotation.Request, Renew: true})
	plain := ask(false)
	mustChange(m, plain)
	refused("a superseded request", rotation)
	plain.Rotate = true
	refused("a key that the request lacks", plain)
}
