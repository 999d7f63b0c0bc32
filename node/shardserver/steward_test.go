//go:build slow

package shardserver_test

import (
	"errors"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node/nodeconfig"
	"holdfast/node/nodetest"
	"holdfast/node/policy"
	"holdfast/node/shardserver"
	"holdfast/p2p/rpc"
	"holdfast/p2p/shardrpc"
)

// SPEC: f+1 members MUST confirm it by `segments`.
// There are 4 here, so f = 1.
func TestStewardsPutWhatIsCertified(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		says []ledger.State
		want error
	}{
		"two say so":                  {[]ledger.State{certified, unknown, unknown, certified}, nil},
		"two say so, nobody else":     {[]ledger.State{certified, certified}, nil},
		"one says so, who may lie":    {[]ledger.State{certified, unknown, unknown, unknown}, shardrpc.ErrForbidden},
		"locked only":                 {[]ledger.State{locked, locked, locked, locked}, shardrpc.ErrForbidden},
		"all know nothing":            {[]ledger.State{unknown, unknown, unknown, unknown}, shardrpc.ErrForbidden},
		"nobody answers":              {nil, rpc.ErrBusy},
		"one says so, the others not": {[]ledger.State{certified}, shardrpc.ErrForbidden},
	} {
		t.Run(name, func(t *testing.T) {
			b := nodetest.NewBench(t, 4)
			s, g := b.StewardSession(c.says...), nodetest.Segment(t, 40_000, 1)
			if err := nodetest.Put(t.Context(), s, later, g, 1); !errors.Is(err, c.want) || (err == nil) != (c.want == nil) {
				t.Errorf("put: %v, want %v", err, c.want)
			}
			if b.Has(g.Key(b.Vault.ID(), 1)) != (c.want == nil) {
				t.Error("what was refused is kept, or what was put is not")
			}
			if _, err := s.Receipt(t.Context(), later, []shardrpc.Ref{nodetest.Ref(g, 1)}); !errors.Is(err, c.want) || (err == nil) != (c.want == nil) {
				t.Errorf("receipt: %v, want %v", err, c.want)
			}
		})
	}
}

// A member's own ledger is enough; and what members have said once is remembered.
func TestHowAHolderKnowsWhatIsCertified(t *testing.T) {
	t.Parallel()
	s := nodetest.NewStocked(t)
	steward := s.Bench.StewardSession() // nobody answers
	if err := nodetest.Put(t.Context(), steward, later, s.Certified, 2); err != nil {
		t.Error("what this node's ledger has:", err)
	}
	if err := nodetest.Put(t.Context(), steward, later, s.Loose, 2); !errors.Is(err, rpc.ErrBusy) {
		t.Error("what no entry names:", err)
	}
	b := nodetest.NewBench(t, 4)
	g := nodetest.Segment(t, 40_000, 1)
	must(t, nodetest.Put(t.Context(), b.StewardSession(certified, certified), later, g, 0))
	must(t, nodetest.Put(t.Context(), b.StewardSession(), later, g, 1))
}

// What a steward puts is the vault's and no device's, and stays: it is certified. Its
// receipt is one of a later placement, under the charter in force.
func TestWhatAStewardPuts(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	g := nodetest.Segment(t, 40_000, 1)
	s := b.StewardSession(certified, certified, certified)
	must(t, nodetest.Put(t.Context(), s, later, g, 1))
	r, known := b.Record(g.Key(b.Vault.ID(), 1))
	if !known || !r.Device.IsZero() || !r.Certified || r.Size != int64(len(g.Rows[1])) {
		t.Errorf("record %+v", r)
	}
	got, err := nodetest.Receipt(t, b, s, later, nodetest.Ref(g, 1))
	must(t, err)
	if !got.Later() || got.Charter != b.Vault.Charter.CID() || got.Device != s.Peer || len(got.Shards) != 1 || got.Shards[0].Shard != g.Parsed.Shards[1] {
		t.Errorf("receipt %+v", got)
	}
	must(t, got.CheckLater(b.Vault.Charter, b.Clock.Now()))
	if info, err := s.Info(t.Context()); err != nil || info.Used != int64(len(g.Rows[1])) || info.Quota != 0 {
		t.Errorf("info %+v, %v", info, err)
	}
}

// SPEC: A steward's shards are charged to the vault, within its quota and the holder's limits.
// What is put again takes nothing.
func TestStewardsAreBoundByTheVaultsQuota(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	g := nodetest.Segment(t, 400_000, 1)
	b.Shelf.Policy = nodetest.Policy(t, nodeconfig.Config{VaultQuota: int64(len(g.Rows[0]))}, b.Clock.Now)
	s := b.StewardSession(certified, certified)
	for range 2 {
		must(t, nodetest.Put(t.Context(), s, later, g, 0))
	}
	if err := nodetest.Put(t.Context(), s, later, g, 1); !errors.Is(err, shardrpc.ErrQuota) {
		t.Error("above the vault's quota:", err)
	}
}

func TestRefusedVaultHasNoFreeSpace(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	b.Shelf.Policy = nodetest.Policy(t, nodeconfig.Config{Vaults: nodeconfig.VaultsListed}, b.Clock.Now)
	if info, err := b.Session().Info(t.Context()); err != nil || info.Free != 0 {
		t.Errorf("%+v, %v", info, err)
	}
}

// A steward may have a receipt for what a device has put, which stays charged with it.
func TestStewardsCompleteADevicesCommit(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	g := nodetest.Segment(t, 40_000, 1)
	device := b.Session()
	b.MustPut(device, g, 3)
	s := b.StewardSession(certified, certified)
	must(t, nodetest.Put(t.Context(), s, later, g, 3))
	if _, err := nodetest.Receipt(t, b, s, later, nodetest.Ref(g, 3)); err != nil {
		t.Error(err)
	}
	if r, _ := b.Record(g.Key(b.Vault.ID(), 3)); r.Device != device.Peer || r.Nonce != nodetest.Nonce {
		t.Errorf("record %+v", r)
	}
	if _, err := nodetest.Receipt(t, b, s, later, nodetest.Ref(g, 2)); !errors.Is(err, shardrpc.ErrNotFound) {
		t.Error("a receipt for what is not there:", err)
	}
}

// A shard that passed for one of a commit would no longer be proved to its former holder, who would
// then keep the old copy for good.
func TestDevicesTakeOverNoStewardsShard(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	g := nodetest.Segment(t, 40_000, 1)
	steward, device := b.StewardSession(certified, certified), b.Session()
	for row := range 2 {
		must(t, nodetest.Put(t.Context(), steward, later, g, row))
	}
	b.MustPut(device, g, 0)
	_, err := nodetest.Receipt(t, b, device, nodetest.Nonce, nodetest.Ref(g, 0), nodetest.Ref(g, 1))
	must(t, err)
	for row, how := range []string{"put", "receipt"} {
		if r, _ := b.Record(g.Key(b.Vault.ID(), row)); !r.Device.IsZero() || r.Nonce != later {
			t.Errorf("after a device's %s: %+v", how, r)
		}
	}
}

// Members make no commits; who is a member no more is no steward; a node of an operator
// whom the charter admits, and who is no member, never was one.
func TestWhoIsNoSteward(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	g := nodetest.Segment(t, 40_000, 1)
	s := b.StewardSession(certified, certified, certified, certified)
	if err := nodetest.Put(t.Context(), s, nodetest.Nonce, g, 0); !errors.Is(err, shardrpc.ErrForbidden) {
		t.Error("with a commit's nonce:", err)
	}
	if _, err := s.Receipt(t.Context(), nodetest.Nonce, []shardrpc.Ref{nodetest.Ref(g, 0)}); !errors.Is(err, shardrpc.ErrForbidden) {
		t.Error("a receipt with a commit's nonce:", err)
	}
	if _, err := b.Open(ledgertest.Key("a node").Public(), shardrpc.Credential{Charter: b.Vault.Signed}); !errors.Is(err, shardrpc.ErrForbidden) {
		t.Error("a stranger:", err)
	}
}

// A member that a charter in force has replaced is judged again with every request.
func TestReplacedMembersAreNoStewards(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	g := nodetest.Segment(t, 40_000, 1)
	s := b.StewardSession(certified, certified, certified, certified)
	must(t, nodetest.Put(t.Context(), s, later, g, 0))
	_, err := b.Ledgers.Accept(t.Context(), b.Vault.Signed)
	must(t, err)
	if err := nodetest.Put(t.Context(), s, later, g, 0); err != nil {
		t.Error("a member of the charter in force:", err)
	}
	shardserver.SetPeer(s.Session, ident.PublicKey{1})
	if err := nodetest.Put(t.Context(), s, later, g, 1); !errors.Is(err, shardrpc.ErrForbidden) {
		t.Error("no member of the charter in force:", err)
	}
}

// A receipt signed after a shard has moved is newer than that move. A lying member could keep it,
// and undo the move once the node is wiped, with the help of one member that was away.
func TestDrainingNodeClaimsNothingAnew(t *testing.T) {
	t.Parallel()
	b, dir := nodetest.NewBench(t, 4), t.TempDir()
	b.Shelf.Policy = nodetest.PolicyIn(t, dir, nodeconfig.Config{}, b.Clock.Now)
	s, g := b.StewardSession(certified, certified), nodetest.Segment(t, 40_000, 1)
	must(t, nodetest.Put(t.Context(), s, later, g, 1))
	sign := func() error {
		must(t, b.Shelf.Policy.Reload(t.Context()))
		_, err := s.Receipt(t.Context(), later, []shardrpc.Ref{nodetest.Ref(g, 1)})
		return err
	}
	must(t, policy.Drain(dir, b.Clock.Now()))
	if err := sign(); !errors.Is(err, shardrpc.ErrFull) {
		t.Errorf("while it drains: %v", err)
	}
	must(t, policy.CancelDrain(dir))
	must(t, sign())
}
