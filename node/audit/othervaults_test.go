package audit

import (
	"context"
	"fmt"
	"iter"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/p2p/rpc"
)

// overloaded finds one holder whose requests time out in all vaults but one, as they do on a slow
// line if megabytes of charters go with each.
type overloaded struct {
	peers
	h *holder
}

func (o overloaded) Peer(ctx context.Context, vault ident.CID, node ident.PublicKey) (Peer, error) {
	if vault != o.world.vault.ID && node == o.h.key.Public() {
		return line{&holder{key: o.h.key, down: rpc.ErrTimeout}, o.member}, nil
	}
	return o.peers.Peer(ctx, vault, node)
}

// inventVaults has a member audit five more vaults after its own, in which h never answers.
func (w *world) inventVaults(m *member, h *holder) {
	invented := w.vault
	m.auditor.Peers = overloaded{peers{w, m}, h}
	m.auditor.Vaults = func(context.Context) iter.Seq2[Vault, error] {
		return func(yield func(Vault, error) bool) {
			for i, on := 0, yield(w.vault, nil); on && i < 5; i++ {
				invented.ID = ident.SumDagCBOR(fmt.Append(nil, "invented ", i))
				on = yield(invented, nil)
			}
		}
	}
}

func TestInventedVaultsSilenceNoHolder(t *testing.T) {
	w := newWorld(t, 3, 1, 2, 1<<10)
	h, m := w.holders[2], w.members[0]
	w.inventVaults(m, h)
	w.pass(latestParts * uptimePart)
	must(t, m.board.Close())
	m.open(w)
	got, other := w.of(m, h), w.of(m, w.holders[1])
	if got.State != ledger.HolderOK || got.Down != 0 || got.Weight != other.Weight {
		t.Errorf("it has passed every audit: %+v", got)
	}

	h.down = rpc.ErrTimeout
	w.round()
	if got := w.of(m, h); got.State != ledger.HolderSuspect {
		t.Errorf("it has missed one audit: %+v", got)
	}
	w.pass(w.rules.RepairAfter)
	if got := w.of(m, h); got.State != ledger.HolderGone {
		t.Errorf("it was down for the grace: %+v", got)
	}
}

// No round asks a node whose shards were rebuilt elsewhere, and repair needs it as a new holder.
func TestInventedVaultsKeepNoHolderAway(t *testing.T) {
	w := newWorld(t, 3, 1, 2, 1<<10)
	h, m := w.holders[2], w.members[0]
	w.inventVaults(m, h)
	h.down = rpc.ErrTimeout
	w.round()
	emptied := custody.New()
	for _, holder := range w.vault.Map.Holders() {
		emptied.Holder(holder)
	}
	w.vault.Map, h.down = emptied, nil
	w.round()
	must(t, m.auditor.Probe(t.Context(), m.board))
	w.round()
	if got := w.of(m, h); got.State != ledger.HolderOK {
		t.Errorf("%+v", got)
	}
}

func TestNewVaultInheritsNoSilence(t *testing.T) {
	w := newWorld(t, 3, 1, 2, 1<<10)
	h, m := w.holders[2], w.members[0]
	w.inventVaults(m, h)
	w.pass(latestParts * uptimePart)
	w.vault.ID = ident.SumDagCBOR([]byte("a new vault"))
	w.round()
	if got := w.of(m, h); got.State != ledger.HolderOK || got.Down != 0 {
		t.Errorf("it has passed its first audit: %+v", got)
	}
}

// Probes ask the silent nodes of all vaults in one line, which invented vaults can make weeks long.
func TestEmptiedHolderWaitsForNoProbe(t *testing.T) {
	w := newWorld(t, 3, 1, 2, 1<<10)
	h, m := w.holders[2], w.members[0]
	h.down = rpc.ErrTimeout
	w.pass(2 * w.rules.RepairAfter)
	emptied := custody.New()
	for _, holder := range w.vault.Map.Holders() {
		emptied.Holder(holder)
	}
	w.vault.Map = emptied
	w.round()
	if got := w.of(m, h); got.State != ledger.HolderGone {
		t.Errorf("it is still down: %+v", got)
	}
	h.down = nil
	w.round()
	if got := w.of(m, h); got.State != ledger.HolderOK {
		t.Errorf("it is back: %+v", got)
	}
}
