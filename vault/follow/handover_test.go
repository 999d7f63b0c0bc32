//go:build slow

package follow

import (
	"fmt"
	"testing"

	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

// newStore is a street whose first members are seats on the given disks.
func newStore(t *testing.T, disks string, alter ...func(*ledger.Charter)) *street {
	s := newStreet(t, 4, append(alter, func(c *ledger.Charter) {
		c.Network = "own-00000000"
		for i := range c.Members {
			if c.Members[i].Name = fmt.Sprint("m", i); i >= len(disks) {
				continue
			}
			c.Members[i].Name = fmt.Sprint("seat-", i+1)
			c.Members[i].Zone = c.Network + "/disk-" + disks[i:i+1]
		}
	})...)
	for i, p := range s.Participants {
		m, _ := s.Chain.Current().Member(p.Key)
		s.Participants[i].Name = m.Name
		s.Nodes[i].Certificate.Zone = m.Zone
	}
	return s
}

func TestHandover(t *testing.T) {
	type alter = []func(*ledger.Charter)
	for _, c := range []struct {
		disks        string
		alter        alter
		events, want string
	}{
		{"1212", nil, "", ""},
		{"1212", nil, "joins:a", "seat-4 replace a included"},
		{"1223", nil, "joins:a", "seat-3 replace a included"},
		{"1212", nil, "joins:a declined:a", "a declined"},
		{"1212", nil, "joins:a full:a", "a unusable"},
		{"1212", nil, "joins:a gone:seat-2", "seat-2 replace a included"},
		{"1212", alter{holder}, "joins:h", "seat-4 replace h included"},
		{"1122", nil, "joins:a joins:b", "seat-4 replace a included; seat-2 replace b needs_guardians"},
		{"1111", alter{ledgertest.Guardians(3, 2)}, "joins:a joins:b joins:c joins:d",
			"seat-4 replace a included; seat-3 replace b later; seat-2 replace c later; d admit later"},
	} {
		s := newStore(t, c.disks, c.alter...)
		s.happen(c.events)
		if got := summary(s.Plan()); got != c.want {
			t.Errorf("disks %s, %s:\n got %s\nwant %s", c.disks, c.events, got, c.want)
		}
	}
}

func TestArrivalDoesNotVoidTheRequestForAHandover(t *testing.T) {
	s := newStore(t, "1212", guarded)
	s.happen("joins:a")
	first := planner{Facts: s.Facts}
	s.Requested = []ledger.Charter{first.after(s.Plan().Steps)}
	s.happen("joins:b")
	if got, want := summary(s.Plan()), "seat-4 replace a included; seat-3 replace b later; waits"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestGrowth(t *testing.T) {
	type alter = []func(*ledger.Charter)
	guardians := alter{ledgertest.Guardians(3, 2)}
	for _, c := range []struct {
		disks  string
		alter  alter
		events string
		want   Growth
	}{
		{"1212", nil, "", Growth{}},
		{"1212", nil, "joins:a", Growth{Others: 1, Idle: true}},
		{"1212", nil, "joins:a joins:b", Growth{Others: 2, Idle: true}},
		{"1212", nil, "joins:a joins:b joins:c", Growth{Others: 3, Idle: true}},
		{"1212", nil, "joins:a full:a", Growth{Others: 1}},
		{"1212", guardians, "joins:a", Growth{Others: 1, Idle: true}},
		{"1212", guardians, "joins:a joins:b", Growth{Others: 2}},
		{"1212", guardians, "joins:a joins:b joins:c", Growth{Others: 3, Advised: true}},
		{"121", nil, "joins:a", Growth{Others: 2}},
		{"12", nil, "joins:a", Growth{Others: 3, Advised: true}},
		{"1", nil, "joins:a", Growth{}},
	} {
		s := newStore(t, c.disks, c.alter...)
		s.happen(c.events)
		if got := s.Plan().Growth; got != c.want {
			t.Errorf("disks %s, %s: got %+v, want %+v", c.disks, c.events, got, c.want)
		}
	}
}

func TestDeadSeat(t *testing.T) {
	for events, want := range map[string]string{
		"joins:a self:a silent:seat-1":                            "a admit included",
		"joins:a self:a votes:a":                                  "a admit included",
		"joins:a self:a silent:seat-1 votes:m1 votes:m2":          "a admit included",
		"joins:a self:a silent:seat-1 votes:a":                    "seat-1 replace a included",
		"joins:a silent:seat-1 votes:m1 votes:m2 votes:m3":        "seat-1 replace a included",
		"joins:a joins:b self:b silent:seat-1 votes:b declined:a": "seat-1 replace b included; a declined",
		"joins:a joins:b self:b silent:seat-1 votes:b":            "seat-1 replace b included; a admit needs_guardians",
		"silent:seat-1 votes:m1 votes:m2":                         "seat-1 needs_operator",
	} {
		s := newStore(t, "1")
		s.happen(events)
		if got := summary(s.Plan()); got != want {
			t.Errorf("%s:\n got %s\nwant %s", events, got, want)
		}
	}
}
