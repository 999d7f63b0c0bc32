package sites

import (
	"fmt"
	"slices"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// survey makes a node for each letter of zones. In held, x is a shard that is there, and ? one that is not shown.
func survey(zones, held string) Report {
	var members []ledger.Member
	var shards []Shard
	for i, zone := range zones {
		key := ident.PublicKey{byte(i + 1)}
		members = append(members, ledger.Member{Name: fmt.Sprint(i + 1), Node: key, Operator: key, Zone: string(zone)})
		if held[i] != '-' {
			shards = append(shards, Shard{key, held[i] == 'x'})
		}
	}
	s := NewSurvey(ledger.Charter{Code: ledger.Code{K: 2, N: 4}, Members: members}, nil)
	if s == nil {
		return Report{}
	}
	s.Add(2, append(shards, make([]Shard, 4-len(shards))...))
	return s.Report()
}

func TestCauses(t *testing.T) {
	for _, c := range []struct{ zones, held, want string }{
		{"eeww", "xxxx", "{[e w] [] [] []}"},
		{"eeww", "xxx-", "{[e w] [e] [] []}"},
		{"eeww", "?xxx", "{[e w] [w] [] []}"},
		{"eeeww", "xxxx-", "{[e w] [] [e] []}"},
		{"eeew", "xxxx", "{[e w] [] [] [e]}"},
		{"eeew", "-xxx", "{[e w] [] [] [e]}"},
		{"eeee", "xxxx", "{[] [] [] []}"},
		{"abcd", "xxxx", "{[a b c d] [] [] []}"},
		{"1234", "xxxx", "{[] [] [] []}"}, // the operators' names
	} {
		if got := fmt.Sprint(survey(c.zones, c.held)); got != c.want {
			t.Errorf("%+v: %s", c, got)
		}
	}
}

// Every layout of four nodes in three zones is tried with every state of their shards.
func TestZoneIsExposedExactlyIfTooFewShardsAreElsewhere(t *testing.T) {
	word := func(letters string, n int) string {
		return string([]byte{letters[n%3], letters[n/3%3], letters[n/9%3], letters[n/27%3]})
	}
	for n := range 81 * 81 {
		zones, held := word("abc", n), word("x?-", n/81)
		r := survey(zones, held)
		for _, lost := range r.Zones {
			left := 0
			for i := range held {
				if held[i] == 'x' && zones[i] != lost[0] {
					left++
				}
			}
			if slices.Contains(r.Exposed(), lost) != (left < 2) {
				t.Fatalf("%s in %s: %d are left without %s, but the report is %+v", held, zones, left, lost, r)
			}
		}
	}
}
