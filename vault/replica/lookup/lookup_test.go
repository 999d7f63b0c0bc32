//go:build slow

package lookup

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/poll"
	"holdfast/p2p/rpc/pipenet"
)

// A node that shows the right charter with a false signature hides nothing.
func TestFirstCharterIsNotHidden(t *testing.T) {
	v := ledgertest.NewVault("ours", 4)
	forged := v.Signed
	forged.Signature[0] ^= 1
	got, err := Finder{}.first(t.Context(), v.ID(), []ident.Signed{forged, v.Signed})
	if err != nil || got.Signature != v.Signed.Signature {
		t.Errorf("a false signature hides the charter: %v", err)
	}
}

// Who shows a false charter, or another vault's, at once keeps nobody from waiting for those who
// have the true one.
func TestFalseChartersEndNoSearch(t *testing.T) {
	ours, other := ledgertest.NewVault("ours", 4), ledgertest.NewVault("other", 4)
	forged := ours.Signed
	forged.Signature[0] ^= 1
	for name, wrong := range map[string]ident.Signed{"forged": forged, "another vault's": other.Signed} {
		synctest.Test(t, func(t *testing.T) {
			f := Finder{Client: ledgerrpc.NewClient(pipenet.New().Host(ident.PublicKey{9}), ledgerrpc.Limits{})}
			defer f.Client.Close()
			var asked atomic.Int32
			nodes := make([]p2p.Node, 4)
			found := f.ask(t.Context(), nodes, firstOf(ours.ID()), func(ctx context.Context, _ *ledgerrpc.Member) ([]ident.Signed, error) {
				if asked.Add(1)%4 < 2 {
					return []ident.Signed{wrong}, nil
				}
				select {
				case <-time.After(2 * poll.BesideOthers):
					return []ident.Signed{ours.Signed}, nil
				case <-ctx.Done():
					return nil, ctx.Err()
				}
			})
			if len(found) != 1 || found[0].CID() != ours.ID() || found[0].Signature != ours.Signed.Signature {
				t.Errorf("a charter that is %s: found %d", name, len(found))
			}
		})
	}
}
