//go:build slow

package catalog

import (
	"slices"
	"strings"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/snapshot"
)

// No device gets at another's folder by what it calls its host.
func TestHostFolders(t *testing.T) {
	a, b := ledgertest.Key("a").Public(), ledgertest.Key("b").Public()
	of := func(lane int, host string, paths ...string) Snapshot {
		s := Snapshot{Info: snapshot.Snapshot{Host: host}}
		for _, p := range paths {
			s.Info.Paths = append(s.Info.Paths, []byte(p))
		}
		s.Link.Entry = ledger.Entry{Lane: a}
		if lane == 1 {
			s.Link.Entry.Lane = b
		}
		return s
	}
	all := []Snapshot{of(0, "db"), of(0, "web"), of(1, "DB"), of(0, "../x"), of(0, ""), of(0, ".."), of(1, "a/b"),
		of(0, "web", "/srv/shop"), of(0, "web", "/SRV"), of(0, "web", "/srv"), of(1, "a/b", "/srv")}
	want := []string{"db-" + a.Short(), "web", "DB-" + b.Short(), "_x", "unnamed", "unnamed-" + a.Short(), "a_b", "web-" + a.Short(), "web", "web-" + a.Short(), "a_b"}
	if got := HostFolders(all, nil); !slices.Equal(got, want) {
		t.Errorf("\n%q, not\n%q", got, want)
	}
	// Another night they were backed up in another order.
	slices.Reverse(all)
	slices.Reverse(want)
	if got := HostFolders(all, nil); !slices.Equal(got, want) {
		t.Errorf("in another order:\n%q, not\n%q", got, want)
	}
	// One device alone does not get the other's folder.
	if got := HostFolders([]Snapshot{of(0, "db")}, all); got[0] != "db-"+a.Short() {
		t.Errorf("one of two: %q", got)
	}
}

// A stolen device calls itself by every name that the other's folder could get.
func TestHostNamedAfterAnotherFolder(t *testing.T) {
	a, b := ledgertest.Key("a").Public(), ledgertest.Key("b").Public()
	for _, lanes := range [][2]ident.PublicKey{{a, b}, {b, a}} {
		victim, thief := lanes[0], lanes[1]
		all := []Snapshot{hosted(victim, "web"), hosted(thief, "web"), hosted(thief, "web-"+victim.Short()), hosted(thief, "WEB-"+victim.Short()+"-3")}
		together := HostFolders(all, all)
		if together[0] != "web-"+victim.Short() {
			t.Errorf("the victim gets %q", together[0])
		}
		for _, folder := range slices.Concat(together[1:], HostFolders(all[1:], all)) {
			if strings.EqualFold(folder, together[0]) {
				t.Errorf("both devices get %q", folder)
			}
		}
	}
}

func hosted(lane ident.PublicKey, host string) Snapshot {
	s := Snapshot{Open: true, Info: snapshot.Snapshot{Host: host}}
	s.Link.Entry.Lane = lane
	return s
}

// Disks take more names for one than those that differ in the case of ASCII letters.
func TestHostNamedLikeAnother(t *testing.T) {
	a, b := ledgertest.Key("a").Public(), ledgertest.Key("b").Public()
	for _, hosts := range [][2]string{
		{"νέος", "νέοσ"}, {"shop", "\u017fhop"}, {"kasse", "kaße"}, {"files", "\ufb01les"}, {"shop", "sh\u034fop\ufe0f"},
		{"shop", "shop" + strings.Repeat(".", 60) + "x"},
	} {
		got := HostFolders([]Snapshot{hosted(a, hosts[0]), hosted(b, hosts[1])}, nil)
		if got[0] != hosts[0]+"-"+a.Short() || !strings.HasSuffix(got[1], "-"+b.Short()) {
			t.Errorf("%q get %q", hosts, got)
		}
	}
	got := HostFolders([]Snapshot{hosted(a, "büro"), hosted(b, "buro"), hosted(a, "webserver"), hosted(b, "WEBSER~1")}, nil)
	if want := []string{"büro", "buro", "webserver", "WEBSER_1"}; !slices.Equal(got, want) {
		t.Errorf("%q, not %q", got, want)
	}
}

func TestCopiedHostsOfOneNameKeepTheirFolders(t *testing.T) {
	carrier, a, b := ledgertest.Key("carrier").Public(), ledgertest.Key("a").Public(), ledgertest.Key("b").Public()
	var all []Snapshot
	for i, lane := range []ident.PublicKey{a, b, b} {
		original := certifiedAt(lane, int64(i+1), 10, snapshot.Snapshot{Host: "pi", Paths: [][]byte{[]byte("/srv")}})
		all = append(all, certifiedAt(carrier, int64(i+1), 20, original.CarriedAs(snapshot.Copied)))
	}
	got := HostFolders(all, all)
	if got[0] == got[1] || got[1] != got[2] || HostFolders(all[1:2], all)[0] != got[1] {
		t.Errorf("folders of two devices: %q", got)
	}
	if got := HostFolders(all[1:], nil); !slices.Equal(got, []string{"pi", "pi"}) {
		t.Errorf("folders of one device: %q", got)
	}
}
