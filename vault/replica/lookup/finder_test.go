//go:build slow

package lookup

import (
	"context"
	"errors"
	"runtime"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/poll"
	"holdfast/p2p/rpc/pipenet"
)

func (t teller) Vaults(context.Context, [ident.HashSize]byte) ([]ident.Signed, error) {
	time.Sleep(t.after)
	return []ident.Signed{t.first}, nil
}

// First charters are public, so strangers can show an owner's older vault faster than members show the newer.
func TestQuickStrangersHideNoSecondVault(t *testing.T) {
	v := ledgertest.NewVault("older", 4)
	newer, err := ledger.SignCharter(v.Owner, v.Draft("newer"))
	if err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		stranger, member := teller{first: v.Signed}, teller{first: newer, after: 2 * poll.BesideOthers}
		f, nodes := finderOn(t, slowLine{rate: 1 << 30}, v, stranger, stranger, stranger, member)
		f.Owner = v.Owner.Public()
		if _, err := f.onlyVault(t.Context(), nodes); !errors.Is(err, ErrManyVaults) {
			t.Errorf("the older vault passes for the only one: %v", err)
		}
		time.Sleep(member.after) // its last answer
	})
}

func heap() int64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

// Neither rubbish nor copies of the true charter are held while the last node is waited for.
func TestAnswersOfStrangersAreNotKept(t *testing.T) {
	const strangers, each = 64, 1 << 20
	v := ledgertest.NewVault("ours", 4)
	for name, object := range map[string]func() []byte{
		"rubbish": func() []byte { return make([]byte, each) },
		"copies":  func() []byte { return slices.Grow(slices.Clone(v.Signed.Object), each) },
	} {
		synctest.Test(t, func(t *testing.T) {
			f := Finder{Client: ledgerrpc.NewClient(pipenet.New().Host(ident.PublicKey{9}), ledgerrpc.Limits{})}
			defer f.Client.Close()
			last := make(chan bool, 1)
			last <- true
			before, held := heap(), int64(0)
			found := f.ask(t.Context(), make([]p2p.Node, strangers+1), firstOf(v.ID()), func(context.Context, *ledgerrpc.Member) ([]ident.Signed, error) {
				shown := v.Signed
				select {
				case <-last:
					synctest.Wait()
					held = heap() - before
				default:
					shown.Object = object()
				}
				return []ident.Signed{shown}, nil
			})
			if len(found) != 1 || held > strangers*each/4 {
				t.Errorf("%s: %d charters found, %d MiB held", name, len(found), held>>20)
			}
		})
	}
}
