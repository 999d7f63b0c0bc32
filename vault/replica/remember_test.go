//go:build slow

package replica

import (
	"errors"
	"os"
	"slices"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p/poll"
	"holdfast/vault/local"
	"holdfast/vault/replica/history"
)

// Whatever members show: a device knows the highest heads that it has seen, says when it
// is shown older ones or none, and takes no other entry in the place of one that was final.
func TestHeadsAreRemembered(t *testing.T) {
	h, lane := local.Home{Dir: t.TempDir()}, ledgertest.Key("laptop").Public()
	if err := os.MkdirAll(h.VaultDir("shop"), 0o700); err != nil {
		t.Fatal(err)
	}
	at := func(height int64, name string) map[ident.PublicKey]history.Link {
		return map[ident.PublicKey]history.Link{lane: {CID: ident.SumDagCBOR([]byte(name)), Entry: ledger.Entry{Height: height}}}
	}
	gone := []string{lane.String()}
	never := func(history.Link) bool { return false }
	void := func(l history.Link) bool { return l.CID == ident.SumDagCBOR([]byte("d")) }
	for _, c := range []struct {
		what  string
		heads map[ident.PublicKey]history.Link
		may   func(history.Link) bool
		older []string
		err   error
	}{
		{"the first", at(2, "b"), never, nil, nil},
		{"a newer one", at(3, "c"), never, nil, nil},
		{"an older one", at(2, "b"), never, gone, nil},
		{"none", nil, never, gone, nil},
		{"the newest again", at(3, "c"), never, nil, nil},
		{"another in its place", at(3, "x"), never, nil, ErrOtherHead},
		{"an older one, after all that", at(2, "b"), never, gone, nil},
		{"another in the place of a void one", at(3, "d"), void, nil, nil},
		{"the void one", at(3, "c"), void, nil, poll.ErrFork},
	} {
		older, err := rememberHeads(h, "shop", c.heads, c.may)
		if !slices.Equal(older, c.older) || !errors.Is(err, c.err) || c.err == nil && err != nil {
			t.Errorf("%s: %v have gone back, %v", c.what, older, err)
		}
	}
}

// An entry that another command adds during a Sync is no rollback.
func TestConcurrentEntryIsNoRollback(t *testing.T) {
	lane := ledgertest.Key("laptop").Public()
	before, older := remembered{Lanes: []rememberedLane{{Lane: lane, Height: 2}}}, []string{lane.String()}
	for shown, want := range map[int64][]string{1: older, 2: nil} {
		if got := before.above(map[ident.PublicKey]int64{lane: shown}, older); !slices.Equal(got, want) {
			t.Errorf("members show height %d: %v", shown, got)
		}
	}
}

// What follows or replaces a late head is judged by its own attempt.
func TestOnlyALateHeadYields(t *testing.T) {
	lane := ledgertest.Key("laptop").Public()
	for _, height := range []int64{1, 2} {
		h := local.Home{Dir: t.TempDir()}
		if err := os.MkdirAll(h.VaultDir("shop"), 0o700); err != nil {
			t.Fatal(err)
		}
		show := func(height int64, name string, late bool) error {
			head := history.Link{CID: ident.SumDagCBOR([]byte(name)), Entry: ledger.Entry{Height: height}, Late: late}
			_, err := rememberHeads(h, "shop", map[ident.PublicKey]history.Link{lane: head}, func(history.Link) bool { return false })
			return err
		}
		if err := errors.Join(show(1, "late", true), show(height, "first", false)); err != nil {
			t.Fatal(err)
		}
		if err := show(height, "fork", false); !errors.Is(err, poll.ErrFork) {
			t.Errorf("two entries at attempt 0 of height %d: %v", height, err)
		}
	}
}
