package retention

import "testing"

// Earlier programs recorded a Windows path as it was typed.
func TestSpellingsOfAWindowsPathAreOneGroup(t *testing.T) {
	var all []Snapshot
	for i, path := range []string{`c:\shop`, `C:\Shop`, "/shop", "/Shop"} {
		all = append(all, Snapshot{ID: path, Number: int64(i + 1), Paths: []string{path}})
	}
	if groups := (Policy{Last: 1}).Groups(all); len(groups) != 3 {
		t.Errorf("%+v", groups)
	}
}

func TestWhatANewerSpellingLacksIsKept(t *testing.T) {
	for _, lacks := range [][]string{nil, {"/C/Shop/Orders.db"}} {
		old := Snapshot{ID: "old", Number: 1, Paths: []string{`c:\shop`}}
		now := Snapshot{ID: "now", Number: 2, Paths: []string{`C:\Shop`}, Lacks: lacks}
		for _, d := range (Policy{Last: 1}).Groups([]Snapshot{old, now})[0].Decisions {
			if d.Stays() != (d.ID == "now" || lacks != nil) {
				t.Errorf("lacking %q: %s: %q", lacks, d.ID, d.Reasons)
			}
		}
	}
}
