//go:build slow

package replica

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p/poll"
	"holdfast/vault/index"
	"holdfast/vault/local"
)

// Members whose disks have to wake up are slow, and vote: a vault is not called one that takes no
// backup for that. Who only reads does not wait for them.
func TestSlowMembersVote(t *testing.T) {
	for reads, able := range map[bool]int{false: 4, true: 2} {
		synctest.Test(t, func(t *testing.T) {
			s := &Replica{charter: ledger.Charter{Members: []ledger.Member{{Name: "a"}, {Name: "b"}, {Name: "c"}, {Name: "d"}}}, Options: local.Options{Reads: reads}}
			s.heard = poll.Gather(t.Context(), s.charter.Members, s.Council().Patience(), func(ctx context.Context, m ledger.Member) (h ledger.Heads, err error) {
				if m.Name > "b" {
					select {
					case <-time.After(8 * time.Second):
					case <-ctx.Done():
					}
				}
				return h, ctx.Err()
			})
			if got := s.Voters().Able; got != able {
				t.Errorf("%d members vote, not %d (only to read: %v)", got, able, reads)
			}
		})
	}
}

// Whoever has waited for the lane finds the local index free, too: without it a large vault's
// would have to be read from the nodes into memory.
func TestNextWriterHasTheIndex(t *testing.T) {
	s := &Replica{Home: local.Home{Cache: t.TempDir()}, Profile: local.Profile{Device: ledgertest.Key("device")}, vault: ident.SumDagCBOR([]byte("shop"))}
	s.Index = s.openIndex()
	begun := false
	s.unlock = func() {
		c := s.IndexConfig()
		c.Wait = time.Millisecond
		x, err := index.Open(c)
		if err != nil {
			t.Fatalf("the next writer: %v", err)
		}
		begun = true
		x.Close()
	}
	if err := s.giveBack(); err != nil || !begun {
		t.Errorf("%v, begun %v", err, begun)
	}
}

// TestReadiest: who has answered is asked first.
func TestReadiest(t *testing.T) {
	c := ledgertest.NewVault("shop", 4).Charter
	s := &Replica{charter: c}
	if got := s.readiest(); len(got) != 4 || got[0].Node != c.Members[0].Node {
		t.Error("before anything was asked the order is the charter's")
	}
	for i, m := range c.Members {
		a := poll.Answer[ledger.Heads]{Member: m}
		if i < 2 {
			a.Err = context.DeadlineExceeded
		}
		s.heard = append(s.heard, a)
	}
	for i, m := range s.readiest() {
		if want := c.Members[(i+2)%4]; m.Node != want.Node {
			t.Errorf("member %d is %s, not %s", i, m.Name, want.Name)
		}
	}
}
