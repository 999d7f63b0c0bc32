package node

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
	"holdfast/node/nodetest"
	"holdfast/node/policy"
	"holdfast/node/volume"
)

// Quotas are chosen for shards and stop no ledger. The capacity does, until the operator lists the vault.
func TestSpaceForLedgers(t *testing.T) {
	t.Parallel()
	const quota, capacity = 64 << 20, 128 << 20
	dir, v := t.TempDir(), ledgertest.NewVault("space", 4)
	me := &v.Members[3]
	c := nodetest.InitConfig(dir)
	c.Config.Network, c.Config.Capacity, c.Config.VaultQuota, c.Operator = ledgertest.Network, capacity, quota, me.Operator
	_, err := identity.Init(c)
	must(t, err)
	n := start(t, dir, ledgertest.Start)
	me.Node, me.Vote = n.keys.Node, n.keys.Vote
	v = v.Change("space", func(*ledger.Charter) {})
	use := func(f func(s *member.Store) error) error {
		return n.volume.Use(t.Context(), func(p *volume.Stores) error { return f(p.Member) })
	}
	adopt := func(l *ledgertest.Lane, step ledgertest.Step) error {
		err := use(func(s *member.Store) error { return s.Adopt(v.ID(), ident.PublicKey{}, v.LinkOf(step, 0, 0, 1, 2)) })
		if err == nil {
			l.Advance(step)
		}
		return err
	}
	grow := func(size int64) { // by a sparse file
		path := filepath.Join(dir, nodeconfig.VolumeName, nodeconfig.LedgerName, v.ID().Hex(), "years")
		must(t, errors.Join(os.WriteFile(path, nil, 0o600), os.Truncate(path, size)))
		must(t, n.volume.FreeVaultSlots(t.Context(), func(ident.CID) bool { return true }))
	}
	owner, lane := v.OwnerLane(), v.Lane(ledgertest.Key("device"))
	backUp := func(tag string) error { // more than a share holds
		commit := lane.Commit(tag, 1)
		commit.Body.Sealed = make([]byte, 6<<20)
		return adopt(lane, lane.Finish(commit))
	}
	must(t, use(func(s *member.Store) error { _, err := s.Accept(v.Signed); return err }))
	must(t, adopt(owner, owner.Enrol(v.Grant(lane.Key, ledger.Append))))

	grow(quota)
	must(t, backUp("over the quota"))

	grow(capacity)
	if err := backUp("over the capacity"); !errors.Is(err, member.ErrFull) {
		t.Fatal("over the capacity:", err)
	}
	must(t, adopt(owner, owner.Revoke(ledgertest.Key("stolen").Public())))
	nodetest.Until(t, "a warning", func() bool {
		s, err := Ask(t.Context(), dir)
		return err == nil && slices.ContainsFunc(ofLimits(s), func(a Alert) bool { return a.about == limitBytes })
	})

	must(t, policy.Allow(dir, policy.Allowance{Vault: v.ID(), Quota: quota}))
	must(t, n.policy.Reload(t.Context()))
	must(t, backUp("listed"))
}
