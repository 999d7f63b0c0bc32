//go:build slow

package vault_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/ledger"
	"holdfast/node/policy"
	"holdfast/testnet"
	"holdfast/vault/charters"
	"holdfast/vault/clienttest"
)

// TestRenewalThatMisses: a member that has lost its votes and gives no new key is named, and
// no charter is used up; when its operator lets it take the vault, the same change brings it
// back.
func TestRenewalThatMisses(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	m := clienttest.CreateVault(t, n)
	if _, err := n.Break(t.Context(), testnet.Wipe, "node-2"); err != nil {
		t.Fatal(err)
	}
	dir := n.NodeDir("node-2")
	path := filepath.Join(dir, "node.toml")
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	listed := "vaults = \"listed\"\n" + strings.ReplaceAll(string(text), "vaults = \"open\"\n", "")
	if err := os.WriteFile(path, []byte(listed), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := n.Heal(t.Context(), "node-2"); err != nil {
		t.Fatal(err)
	}
	renew := func() (charters.Changed, error) {
		s := m.Open()
		defer s.Close()
		return s.Charters.Change(t.Context(), m.Kit.Entropy, charters.Change{Renew: true})
	}
	out, err := renew()
	if !errors.Is(err, charters.ErrNoneRenewed) || out.Done || out.Charter.Number != 1 {
		t.Fatalf("charter %d, done %v: %v", out.Charter.Number, out.Done, err)
	}
	if !strings.Contains(err.Error(), "only the vaults that its operator has listed") {
		t.Errorf("%v does not say why", err)
	}
	if err := policy.Allow(dir, policy.Allowance{Vault: charterInForce(m).ID()}); err != nil {
		t.Fatal(err)
	}
	until(t, "the node has read its operator's list", func() bool {
		out, err = renew()
		return !errors.Is(err, charters.ErrNoneRenewed)
	})
	if err != nil || out.Charter.Number != 2 {
		t.Fatalf("charter %d: %v", out.Charter.Number, err)
	}
	if r := m.Backup(makeTree(t, 40)); !r.Complete() {
		t.Errorf("%d of %d members", r.Final.Acks, r.Final.Members)
	}
}

// A thief of the words can plant a request for the same change that keeps the old vote keys.
func TestRenewalAdoptsNoRequestWithOldKeys(t *testing.T) {
	t.Parallel()
	m := createOn(t, clienttest.NewNetwork(t, 2, 2), time.Hour)
	prolong := func(c *ledger.Charter) error { c.Retention = 400 * 24 * 3600; return nil }
	s := m.Open()
	next, owner := s.Replica.Charter(), m.Kit.Entropy.OwnerKey()
	next.Number, next.Vault, next.Prev = 2, s.Replica.Vault(), s.Replica.Vault()
	err := prolong(&next)
	successor, failed := ledger.SignCharter(owner, next)
	planted, refused := ledger.SignRequest(owner, ledger.Request{
		Vault: s.Replica.Vault(), Charter: s.Replica.Vault(), Kind: ledger.RequestCharter, Successor: successor.CID(), Clock: ledger.Millis(s.Replica.Options.Now()),
	})
	for _, member := range next.Members {
		err = errors.Join(err, s.Replica.Member(member).Request(t.Context(), s.Replica.Vault(), planted, successor))
	}
	s.Close()
	if err := errors.Join(err, failed, refused); err != nil {
		t.Fatal(err)
	}
	ask := func() string {
		out, err := tryChange(m, charters.Change{Renew: true, Alter: prolong})
		if !errors.Is(err, charters.ErrWaits) {
			t.Fatal(err)
		}
		return out.Request.Hex()
	}
	own := ask()
	if own == planted.CID().Hex() {
		t.Error("the owner is given the thief's request")
	}
	if ask() != own {
		t.Error("the same command makes another request")
	}
}

// A member gives a new key, and loses it before the change is completed.
func TestRenewalNamesAKeyLostDuringTheWait(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	m := createOn(t, n, 0)
	renew := charters.Change{Renew: true, RequestOnly: true, Alter: func(c *ledger.Charter) error { c.Retention = 400 * 24 * 3600; return nil }}
	if out, err := tryChange(m, renew); err != nil || !out.Request.Defined() {
		t.Fatalf("%+v, %v", out, err)
	}
	loseVotes(t, n, "node-2")
	renew.RequestOnly = false
	if out, err := tryChange(m, renew); !out.Done || !errors.Is(err, charters.ErrNotRenewed) || !strings.Contains(err.Error(), "op-2") {
		t.Fatalf("done %v: %v", out.Done, err)
	}
	mustChange(m, renew)
	if v := votersOf(m); len(v.Lost) != 0 {
		t.Errorf("after the second renewal: %+v", v)
	}
}
