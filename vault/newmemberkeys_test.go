//go:build slow

package vault_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/testnet"
	"holdfast/vault/charters"
	"holdfast/vault/clienttest"
	"holdfast/vault/deletion/requests"
)

// A stolen device in the owner's subnet can have every vote key evicted that counts toward that
// subnet. A vault whose new members start without their keys can be beyond rescue.
func TestKeysOfNewMembersOutlastTheWait(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n, ctx := clienttest.NewNetwork(t, 5, 5), t.Context()
	check := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	all := operatorsOf(t, n)
	m := createOn(t, n, 0, all[:4]...)
	guardians, appoint := appointing(t, m)
	mustChange(m, appoint)
	out, err := tryChange(m, charters.Change{
		Replace: map[ident.PublicKey]ident.PublicKey{all[0]: all[4]}, RequestOnly: true,
		Alter: func(c *ledger.Charter) error { c.Retention = 60; return nil },
	})
	check(nil, err)
	for _, name := range n.Names() {
		if keys := keysWithinTheLimit(t, n.NodeDir(name)); len(keys) > 0 {
			t.Errorf("%s: can be evicted: %v", name, keys)
		}
	}
	approveChange(m, out.Request, guardians[0])
	approveChange(m, out.Request, guardians[1])

	// The new member loses its key all the same, and anybody asks it for another.
	s := m.Synced()
	cases, err := s.Requests.Cases(ctx)
	check(nil, err)
	i := slices.IndexFunc(cases, func(k requests.Case) bool { return k.Request.CID() == out.Request })
	next, err := ledger.VerifyNextCharter(cases[i].Papers.Successor, s.Replica.Charter())
	check(nil, err)
	late, _ := next.Member(all[4])
	check(n.Break(ctx, testnet.Wipe, "operator="+late.Name))
	check(n.Heal(ctx, "operator="+late.Name))
	check(nil, s.Close())
	s = m.Synced()
	check(s.Replica.Host.Node(ctx, late.Node))
	check(s.Replica.Member(late).Key(ctx, s.Replica.Vault(), [16]byte{1}))
	check(nil, s.Close())
	if out, err := tryChange(m, charters.Change{Request: out.Request}); !errors.Is(err, charters.ErrOtherKey) || out.Charter.Number != 2 {
		t.Errorf("charter %d: %v", out.Charter.Number, err)
	}
}

// keysWithinTheLimit returns the files of a node's keys for existing vaults that count toward a subnet.
func keysWithinTheLimit(t *testing.T, node string) (paths []string) {
	t.Helper()
	type key struct {
		Vault ident.CID `cbor:"vault,omitzero"`
		From  string    `cbor:"from,omitempty"`
	}
	read := func(path string) (k key, exists bool) {
		p, err := os.ReadFile(path)
		if errors.Is(err, os.ErrNotExist) {
			return k, false
		}
		if err := errors.Join(err, wire.Decode(p, &k)); err != nil {
			t.Fatal(err)
		}
		return k, true
	}
	files, _ := filepath.Glob(filepath.Join(node, "volume", "ledger", "keys", "*"))
	for _, path := range files {
		if filepath.Ext(path) != "" {
			continue
		}
		k, _ := read(path)
		if terms, exists := read(path + ".terms"); exists {
			k.From = terms.From
		}
		if k.Vault.Defined() && k.From != "" {
			paths = append(paths, path)
		}
	}
	return paths
}

// Six members go on without two of them. Three do not, and are beyond rescue.
func TestFewerMembersKeepAQuorum(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 6, 6)
	all := operatorsOf(t, n)
	m := createOn(t, n, 0)
	guardians, appoint := appointing(t, m)
	mustChange(m, appoint)
	ask := func(remove []ident.PublicKey) charters.Change {
		t.Helper()
		out, err := tryChange(m, charters.Change{Remove: remove, RequestOnly: true})
		if err != nil {
			t.Fatal(err)
		}
		approveChange(m, out.Request, guardians[0])
		approveChange(m, out.Request, guardians[1])
		return charters.Change{Request: out.Request}
	}
	shrink, other := ask(all[3:]), ask(all[:3])
	for _, o := range all[:2] {
		lost, _ := charterInForce(m).Member(o)
		if _, err := n.Break(t.Context(), testnet.Wipe, "operator="+lost.Name); err != nil {
			t.Fatal(err)
		}
		if _, err := n.Heal(t.Context(), "operator="+lost.Name); err != nil {
			t.Fatal(err)
		}
	}
	if out, err := tryChange(m, shrink); !errors.Is(err, poll.ErrNoQuorum) || out.Charter.Number != 2 {
		t.Fatalf("charter %d: %v", out.Charter.Number, err)
	}
	mustChange(m, other)
	if v := votersOf(m); v.Members != 3 || v.Able != 3 {
		t.Errorf("%+v", v)
	}
}

// A former member is not told of later charters, and gives no key for their successors.
func TestFormerMemberThatIsBehindReturns(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 5, 5)
	all := operatorsOf(t, n)
	m := createOn(t, n, 0, all[:4]...)
	mustChange(m, charters.Change{Replace: map[ident.PublicKey]ident.PublicKey{all[0]: all[4]}})
	mustChange(m, charters.Change{Renew: true})
	mustChange(m, charters.Change{Renew: true})
	next := mustChange(m, charters.Change{Replace: map[ident.PublicKey]ident.PublicKey{all[4]: all[0]}})
	if _, ok := next.Member(all[0]); !ok {
		t.Errorf("members %v", next.Members)
	}
}
