package seats

import (
	"encoding/json"
	"testing"
)

func TestOnlyAStoresZoneIsParsed(t *testing.T) {
	if z, ok := ParseZone("own-3fa2b1c9/disk-2"); !ok || z != (Zone{"3fa2b1c9", 2}) {
		t.Errorf("got %v, %v", z, ok)
	}
	for _, text := range []string{"", "default", "own-3fa2b1c9", "own-3fa2b1c9/disk-0", "own-cellar/disk-1", "own-3fa2b1c9/disk-1\n"} {
		if _, ok := ParseZone(text); ok {
			t.Errorf("%q counts as a store's zone", text)
		}
	}
}

func TestZonesOfOneStore(t *testing.T) {
	for other, want := range map[string]bool{"own-3fa2b1c9/disk-2": true, "own-00000000/disk-1": false, "cellar": false} {
		if got := InOneStore([]string{"own-3fa2b1c9/disk-1", other}); got != want {
			t.Errorf("with %s: %v", other, got)
		}
	}
}

func FuzzZone(f *testing.F) {
	f.Add("own-3fa2b1c9/disk-2")
	f.Fuzz(func(t *testing.T, text string) {
		if z, ok := ParseZone(text); ok && z.String() != text {
			t.Errorf("%q comes back as %q", text, z)
		}
	})
}

func FuzzLayout(f *testing.F) {
	seed := File{V: fileVersion, Layout: Layout{Store: "3fa2b1c9", Folders: []Folder{{ID: "a", Path: "/a", Disk: 1}}}}
	for i := range Count {
		seed.Seats[i] = Seat{Number: i + 1, Folder: "a", Port: 4000 + i}
	}
	text, _ := json.Marshal(seed)
	if _, err := parse(text); err != nil {
		f.Fatal(err)
	}
	f.Add(text)
	f.Fuzz(func(t *testing.T, text []byte) {
		l, err := parse(text)
		for _, s := range l.Seats {
			if _, ok := ParseZone(l.ZoneOf(s).String()); err == nil && !ok {
				t.Errorf("%s has no zone", s.Name())
			}
		}
	})
}
