//go:build slow

package settings

import (
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
	"holdfast/vault/replica/history"
)

func TestOnlyAClaimOfALaterMachineMarksOneAsReplaced(t *testing.T) {
	lost, next := ident.NewPrivateKey([ident.SeedSize]byte{1}).Public(), ident.NewPrivateKey([ident.SeedSize]byte{2}).Public()
	made := func(lane ident.PublicKey, at byte, host string) catalog.Snapshot {
		return catalog.Snapshot{
			Link: history.Link{CID: ident.SumDagCBOR([]byte{at}), Entry: ledger.Entry{Lane: lane}, Time: time.Unix(int64(at), 0)},
			Info: snapshot.Snapshot{Host: host, Paths: [][]byte{[]byte("/shop")}},
		}
	}
	carried := made(next, 1, "till")
	carried.Info.Carried = &snapshot.Carried{Lane: lost, Time: snapshot.Time{1}}
	claim := []Machine{{Device: next, Settings: Settings{Succeeds: []ident.PublicKey{lost}}}}
	for name, c := range map[string]struct {
		newest   []catalog.Snapshot
		machines []Machine
		want     int
	}{
		"a claim":                    {[]catalog.Snapshot{made(lost, 1, "till"), made(next, 2, "new")}, claim, 1},
		"only the same name":         {[]catalog.Snapshot{made(lost, 1, "till"), made(next, 2, "till")}, nil, 0},
		"the machine has gone on":    {[]catalog.Snapshot{made(lost, 1, "till"), made(next, 2, "new"), made(lost, 3, "till")}, claim, 0},
		"carried and continued":      {[]catalog.Snapshot{carried, made(next, 2, "till")}, nil, 1},
		"carried for another's sake": {[]catalog.Snapshot{carried, made(next, 2, "office")}, nil, 0},
	} {
		got := Replaced(c.newest, func() []Machine { return c.machines })
		if _, isFirst := got[c.newest[0].Link.CID]; len(got) != c.want || isFirst != (c.want == 1) {
			t.Errorf("%s: %d snapshots are marked", name, len(got))
		}
	}
}
