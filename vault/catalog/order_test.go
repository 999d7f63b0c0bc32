//go:build slow

package catalog

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"
	"unicode"

	"holdfast/internal/ident"
	"holdfast/ledger/ledgertest"
	"holdfast/snapshot"
)

func certifiedAt(lane ident.PublicKey, height, second int64, info snapshot.Snapshot) Snapshot {
	s := Snapshot{Open: true, Info: info}
	s.Link.CID, s.Link.Time = ident.SumDagCBOR(fmt.Append(nil, lane, height)), time.Unix(second, 0)
	s.Link.Entry.Lane, s.Link.Entry.Height = lane, height
	return s
}

func importedAt(second int64) snapshot.Snapshot {
	return snapshot.Snapshot{Carried: &snapshot.Carried{Why: snapshot.Imported, From: fmt.Sprint(second), Time: snapshot.Time{second}}}
}

func TestCarriedTakesThePlaceOfItsOriginalOrTime(t *testing.T) {
	lane := ledgertest.Key("a").Public()
	first := certifiedAt(lane, 1, 50, snapshot.Snapshot{}) // the clocks were ahead
	var got []int64
	for _, s := range InOrder([]Snapshot{
		first, certifiedAt(lane, 2, 20, snapshot.Snapshot{}),
		certifiedAt(lane, 3, 60, first.CarriedAs(snapshot.Rewritten)), certifiedAt(lane, 4, 61, first.CarriedAs(snapshot.Compacted)),
		certifiedAt(lane, 5, 62, importedAt(5)), certifiedAt(lane, 6, 63, importedAt(9999)), certifiedAt(lane, 7, 64, snapshot.Snapshot{}),
	}) {
		got = append(got, s.Link.Entry.Height)
	}
	if !slices.Equal(got, []int64{5, 1, 4, 3, 2, 6, 7}) {
		t.Error(got)
	}
}

func TestCarriedDoesNotComeFirst(t *testing.T) {
	cat, other := newReader(t), ledgertest.Key("other").Public()
	cat.Options.Warn = func(string) {}
	old, newer := certifiedAt(other, 1, 10, snapshot.Snapshot{}), certifiedAt(other, 2, 20, snapshot.Snapshot{})
	rewritten := certifiedAt(cat.Device(), 3, 30, old.CarriedAs(snapshot.Rewritten))
	rewritten.maker = other
	own := certifiedAt(cat.Device(), 1, 10, snapshot.Snapshot{})
	for name, all := range map[string][]Snapshot{ // the first is the latest
		"rewritten":                 {newer, old, rewritten},
		"original":                  {old, rewritten},
		"replacement":               {rewritten},
		"imported":                  {newer, certifiedAt(cat.Device(), 3, 30, importedAt(15))},
		"claimed by another device": {own, certifiedAt(other, 3, 30, own.CarriedAs(snapshot.Rewritten))},
	} {
		if got, err := cat.latest(all, nil, Filter{}); err != nil || got.ID() != all[0].ID() {
			t.Errorf("%s: height %d, %v", name, got.Link.Entry.Height, err)
		}
	}
}

func TestCarryingKeepsDevicesApart(t *testing.T) {
	cat, web := newReader(t), snapshot.Snapshot{Host: "web"}
	all := []Snapshot{certifiedAt(ledgertest.Key("web").Public(), 1, 10, web), certifiedAt(ledgertest.Key("stolen").Public(), 1, 20, web)}
	for round, carrier := range []ident.PublicKey{ledgertest.Key("a").Public(), ledgertest.Key("b").Public(), cat.Device()} {
		for i, s := range all {
			all[i] = certifiedAt(carrier, int64(i+1), 30, s.CarriedAs(snapshot.Copied))
		}
		if _, err := cat.latest(all, nil, Filter{}); !errors.Is(err, ErrManyCarriedMatch) {
			t.Errorf("copy %d: latest: %v", round, err)
		}
		if _, err := cat.latest(all[:1], nil, Filter{}); err != nil {
			t.Errorf("copy %d: latest of one device: %v", round, err)
		}
		if folders := HostFolders(all, all); folders[0] == folders[1] || all[0].ListID() == all[1].ListID() {
			t.Errorf("copy %d: one source, or one folder: %q", round, folders)
		}
	}
}

func TestRewindPrefersWhatWasThere(t *testing.T) {
	at := time.Unix(1000, 0)
	original, rewrite := Snapshot{Open: true}, Snapshot{Open: true}
	original.Link.CID, original.Link.Time = ident.SumDagCBOR([]byte("a")), at
	rewrite.Link.CID, rewrite.Link.Time, rewrite.Info = ident.SumDagCBOR([]byte("b")), at.Add(time.Hour), original.CarriedAs(snapshot.Rewritten)
	if got := asOf([]Snapshot{original, rewrite}, at); len(got) != 1 || got[0].ID() != original.ID() {
		t.Errorf("before the rewrite: %d snapshots", len(got))
	}
	if got := asOf([]Snapshot{original, rewrite}, at.Add(time.Hour)); len(got) != 2 {
		t.Errorf("after the rewrite: %d snapshots", len(got))
	}
	if got := asOf([]Snapshot{rewrite}, at); len(got) != 1 || !got[0].CarriedAfter(at) {
		t.Errorf("without the original: %d snapshots", len(got))
	}
}

func TestReplacementCountsOnceItsOriginalIsDeleted(t *testing.T) {
	lane := ledgertest.Key("a").Public()
	named := map[rune]Snapshot{'i': certifiedAt(lane, 1, 10, importedAt(5)), 'o': certifiedAt(lane, 2, 20, snapshot.Snapshot{})}
	for i, step := range []struct {
		name, from rune
		why        snapshot.Reason
	}{{'c', 'i', snapshot.Compacted}, {'r', 'c', snapshot.Rewritten}, {'s', 'r', snapshot.Rewritten}, {'p', 'o', snapshot.Rewritten}} {
		named[step.name] = certifiedAt(lane, int64(3+i), 30, named[step.from].CarriedAs(step.why))
	}
	named['x'] = certifiedAt(ledgertest.Key("b").Public(), 1, 30, named['o'].CarriedAs(snapshot.Rewritten))
	for listed, want := range map[string]rune{ // capitals are in the trash
		"op": 'o', "Op": 'p', "OP": 'o', "oP": 'o', "ox": 'o', "icrs": 'i', "is": 'i', "cs": 'c', "ICrs": 'r', "Is": 's', "ip": 'p',
	} {
		var all []Snapshot
		for _, name := range listed {
			s := named[unicode.ToLower(name)]
			s.Forgotten = unicode.IsUpper(name)
			all = append(all, s)
		}
		if got := HostsOf(all).Snapshots(); len(got) != 1 || got[0].ID() != named[want].ID() {
			t.Errorf("of %s: %d chosen, the first at height %d; want %c", listed, len(got), got[0].Link.Entry.Height, want)
		}
	}
}
