//go:build slow

package news

import (
	"path/filepath"
	"slices"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/deletion/requeststest"
)

// Without members' deadlines a withheld release looks final. Neither acknowledging that nor a first look
// may hide it once it is known to be in the trash. The same holds for a request that seemed to have ended.
func TestSeenAsOverIsNewsOnceOpen(t *testing.T) {
	now, release := time.Date(2026, 6, 1, 0, 0, 0, 0, time.UTC), ident.SumRaw([]byte("release"))
	end, inTrash := now.Add(20*requeststest.Day), told(ledger.StateCertified, now, release)
	inTrash.undoEnd = map[ident.CID]requests.UndoEnd{release: {Quorum: end, Vouched: end, Possible: end}}
	for kind, c := range map[NewsKind]struct{ over, open Chronicle }{
		NewsRelease: {told(ledger.StateCertified, now, release), inTrash},
		NewsRequest: {told(ledger.StateVoid, now), told(ledger.StateCooling, now)},
	} {
		for _, begun := range []bool{true, false} {
			file := SeenFile(filepath.Join(t.TempDir(), "seen"))
			if err := file.write(&seenNews{Begun: begun}); err != nil {
				t.Fatal(err)
			}
			want := []bool{begun, false, true, false, false}
			for i, look := range []Chronicle{c.over, c.over, c.open, c.open, c.over} {
				list, err := file.Unseen(look.News())
				if err != nil || slices.Contains(kindsOf(list), kind) != want[i] {
					t.Errorf("%s, begun %v, look %d: %v, %v", kind, begun, i, kindsOf(list), err)
				}
				if err := file.Add(list); err != nil {
					t.Fatal(err)
				}
			}
		}
	}
}
