//go:build slow

package networkcmd

import (
	"testing"

	"holdfast/internal/ident"
	"holdfast/p2p/network"
	"holdfast/p2p/networkrpc"
)

// The first operator is to be removed. Each letter is an operator that is silent, answers, or has voted.
func TestShortfall(t *testing.T) {
	for states, want := range map[string]int{"ssssvvvv": 1, "ssssvaaa": 1, "ssssvaa": 2, "ssssvvvva": 0, "av": 1, "sva": 0, "ssva": 1} {
		var operators []network.Participant
		var reports []networkrpc.Report
		for i, state := range states {
			key := ident.NewPrivateKey([ident.SeedSize]byte{byte(i + 1)}).Public()
			operators = append(operators, network.Participant{Key: key, Nodes: []ident.PublicKey{key}})
			reports = append(reports, networkrpc.Report{Node: key, Answered: state != 's'})
			if state == 'v' {
				operators[0].Against = append(operators[0].Against, key)
			}
		}
		if got := shortfallOf(operators, operators[0], reports).newcomers; got != want {
			t.Errorf("%s needs %d more operators, want %d", states, got, want)
		}
	}
}
