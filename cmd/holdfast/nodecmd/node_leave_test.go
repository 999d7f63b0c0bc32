//go:build slow

package nodecmd

import (
	"slices"
	"strings"
	"testing"

	"holdfast/app/leaving"
	"holdfast/node/drain"
)

func TestLeaveNamesTheOwners(t *testing.T) {
	d := drain.Status{VotesIn: []string{"a"}}
	for _, id := range []string{"a", "b", "c", "d"} {
		d.Vaults = append(d.Vaults, drain.VaultStatus{Vault: id, Shards: 1, NoRoom: true})
	}
	var got []string
	for _, line := range awaited(d, leaving.Owners{"a": "bakery", "b": "books", "c": "books"}, "") {
		vault, _, _ := strings.Cut(line, ":")
		got = append(got, vault)
	}
	if want := []string{"vault of bakery", "vault b of books", "vault c of books", "vault d"}; !slices.Equal(got, want) {
		t.Errorf("the node waits for %q, want %q", got, want)
	}
}

func TestAFullDiskIsNotBlamedOnOthers(t *testing.T) {
	d := drain.Status{Vaults: []drain.VaultStatus{{Vault: "a", Shards: 3, Bytes: 1 << 20}}}
	if got := awaited(d, nil, "this node's own disk is full"); len(got) != 1 || got[0] != "vault a: this node's own disk is full" {
		t.Errorf("got %q", got)
	}
}
