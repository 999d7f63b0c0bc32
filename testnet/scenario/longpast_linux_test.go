//go:build slow

package scenario

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/bucket/tablestore"
	"holdfast/gateway/bucketpast"
	"holdfast/gateway/bucketvault"
	"holdfast/internal/dev/effort"
	"holdfast/ledger"
	"holdfast/snapshot/retention"
	"holdfast/testnet"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/charters"
	"holdfast/vault/deletion/forget"
	"holdfast/vault/deletion/longpast"
	"holdfast/vault/local"
	lanes "holdfast/vault/replica/history"
)

// ageingVault is a bucketStory whose nodes and machines share a clock that can skip ahead.
type ageingVault struct {
	*bucketStory
	ahead   atomic.Int64
	home    local.Home
	options local.Options
}

func (v *ageingVault) now() time.Time { return time.Now().Add(time.Duration(v.ahead.Load())) }

func newAgeingVault(t *testing.T, start time.Time, rule longpast.Rule) *ageingVault {
	effort.Slow(t)
	t.Parallel()
	v := &ageingVault{bucketStory: &bucketStory{t: t, dir: t.TempDir(), files: map[string][]byte{}}}
	v.ahead.Store(int64(time.Until(start)))
	clock := func(string) func() time.Time { return v.now }
	var err error
	v.net, err = testnet.InProcess(t.Context(), testnet.Config{Dir: v.dir + "/net", Nodes: 4, Operators: 4, Clock: clock})
	must(t, err)
	t.Cleanup(func() { _ = v.net.Down(context.Background()) }) // a test may have done that
	_, v.home = v.machine("office")
	v.options = local.Options{Now: v.now, Wait: time.Minute, Warn: func(text string) { t.Log(text) }}
	_, _, err = vault.Create(t.Context(), v.home, vault.CreateOptions{
		Name: "shop", Bootstrap: v.net.Bootstrap(), Rights: ledger.Full, Device: "office", Options: v.options, LongPast: rule,
		Expiry: ledger.Expiry{After: 1}, KeepKit: func(k local.Kit) error { v.kit = k; return nil },
	})
	must(t, err)
	v.write("kit.txt", []byte(v.kit.Text()))
	return v
}

func (v *ageingVault) session(use func(*vault.Session)) {
	s, err := vault.Open(v.t.Context(), v.home, "shop", v.options)
	must(v.t, err)
	defer s.Close()
	_, err = s.Begin(v.t.Context())
	must(v.t, err)
	use(s)
}

func (v *ageingVault) snapshot() (made lanes.Link) {
	v.session(func(s *vault.Session) {
		r, err := backuprun.Run(v.t.Context(), s, backuprun.Backup{Name: "dump", Stream: strings.NewReader(v.now().String())})
		must(v.t, err)
		made = r.Final.Link
	})
	return made
}

func (v *ageingVault) setLongPast(setting ledger.Raw) {
	v.session(func(s *vault.Session) {
		alter := func(c *ledger.Charter) error { c.LongPast = setting; return nil }
		_, err := s.Charters.Change(v.t.Context(), v.kit.Entropy, charters.Change{Alter: alter})
		must(v.t, err)
	})
}

func TestBackupsHoldTheStartOfEachMonth(t *testing.T) {
	turn := longpast.Month(time.Now()).AddDate(0, 1, 0)
	v := newAgeingVault(t, turn.Add(-4*time.Minute), longpast.Rule{})
	made := []lanes.Link{v.snapshot(), v.snapshot()}
	v.ahead.Add(int64(4 * time.Minute))
	made = append(made, v.snapshot(), v.snapshot())
	v.setLongPast(longpast.Default().Encode())
	v.setLongPast(nil) // as an earlier program does
	v.session(func(s *vault.Session) {
		c, err := s.Forget.Choose(t.Context(), forget.Forget{Policy: retention.Policy{Last: 1}})
		must(t, err)
		for i, want := range []bool{false, true, true} {
			if why := c.Later[made[i].CID].Why; strings.Contains(why, "hold is missing") != want {
				t.Errorf("snapshot %d waits for %q", i, why)
			}
		}
	})
	v.snapshot()
	v.snapshot()
	v.session(func(s *vault.Session) {
		want := ledger.Kept{Until: turn.AddDate(7, 0, 1).UnixMilli()}
		if kept := s.Replica.History.Kept(); len(kept) != 2 || kept[made[1].CID] != want || kept[made[2].CID] != want {
			t.Errorf("the holds are %v, want two of %v", kept, want)
		}
	})
}

func TestTheLedgerShowsAnOverdueHold(t *testing.T) {
	v := newAgeingVault(t, longpast.Month(time.Now()).AddDate(0, 1, 0), longpast.Default())
	store, err := bucketvault.OpenStore(t.Context(), v.gateway(), tablestore.Config{})
	must(t, err)
	must(t, store.Close(t.Context()))
	v.session(func(s *vault.Session) {
		overdue := func(after time.Duration) bool {
			v.ahead.Add(int64(after))
			survey := longpast.NewSurvey(s.Catalog)
			v.ahead.Add(-int64(after))
			late, err := survey.Overdue(t.Context(), longpast.Source{Lane: s.Replica.Device(), ID: lanes.BucketSource()})
			must(t, err)
			return late
		}
		if now, later, nextMonth := overdue(0), overdue(2*time.Hour), overdue(32*24*time.Hour); now || !later || nextMonth {
			t.Errorf("overdue now: %v, after two hours: %v, in the next month: %v", now, later, nextMonth)
		}
	})
}

func (v *ageingVault) gateway() bucketvault.Config {
	return bucketvault.Config{Home: v.home, Name: "shop", Options: v.options, Writes: true}
}

func TestAHeldStateComesBackAloneFromDisks(t *testing.T) {
	v := newAgeingVault(t, time.Now(), longpast.Default())
	var err error
	v.store, err = bucketvault.OpenStore(t.Context(), v.gateway(), tablestore.Config{})
	must(t, err)
	v.put("shop", "a", "a", []byte("held"))
	v.write("states/held/shop/a", []byte("held"))
	_, err = bucketpast.Of(v.store).HoldLongPast(t.Context())
	must(t, err)
	v.remove("shop", "a", "a")
	v.commit()
	v.mark("emptied")
	v.mark("emptied")
	v.commit()
	held, err := tablestore.HeldStates(t.Context(), v.store.Vault, v.now())
	if must(t, err); len(held) != 1 {
		t.Fatalf("%d states are held", len(held))
	}
	wait(t, "the deletion of its neighbours", func() bool {
		done, err := bucketpast.Forget(t.Context(), v.store.Vault, bucketpast.Forgetting{Owner: v.kit.Entropy.OwnerKey()})
		return err == nil && len(done.Commits) == 0
	})
	must(t, v.store.Close(t.Context()))
	must(t, v.net.Down(t.Context()))
	r := bucketRuins{T: t, dir: v.dir}.on(2, 3, 4)
	at := held[0].At.UTC().Format(time.RFC3339)
	r.wantFromBoth(true, "held", "shop", "--at", at)
	wantText(t, r.recover(0, "--list"), "--at "+at)
	wantText(t, r.rescue(0, "states"), held[0].Entry.Hex()[:8])
}
