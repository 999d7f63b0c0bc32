//go:build slow

package oldvault

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/network/invitation"
	"holdfast/internal/network/keeprpc"
	endpoints "holdfast/internal/network/reach"
	"holdfast/internal/vault/offsite/destination"
	"holdfast/internal/vault/offsite/remote"
)

func friendsAddress(t *testing.T) remote.Address {
	at, unparsed := endpoints.ParseEndpoint("127.0.0.1:1")
	key := ident.NewPrivateKey([ident.SeedSize]byte{1}).Public()
	text, unwritten := invitation.Friend{Kind: invitation.KeepAddress, Key: key, Space: keeprpc.SpaceID{1}, Endpoints: []endpoints.Endpoint{at}}.Line()
	line, unread := remote.ReadLine(nil, strings.NewReader(text))
	if err := errors.Join(unparsed, unwritten, unread); err != nil {
		t.Fatal(err)
	}
	return line.Address
}

func TestOnlyACopyThatLastsCounts(t *testing.T) {
	old, friend := destination.Copy{Vault: ident.SumRaw([]byte("old"))}, destination.Settings{Address: friendsAddress(t)}
	for name, c := range map[string]struct {
		record destination.Record
		counts bool
	}{
		"a former copy on a disk":   {destination.Record{Former: old}, true},
		"a former copy at a friend": {destination.Record{Settings: friend, Former: old}, false},
		"a copy at a friend":        {destination.Record{Settings: friend, Copy: old}, true},
		"a copy under notice":       {destination.Record{Settings: friend, Copy: old, Ends: time.Unix(1, 0)}, false},
		"a copy that is gone":       {destination.Record{Copy: old, Failure: destination.Failure{Cause: destination.Gone}}, false},
	} {
		if slices.ContainsFunc(lasting(c.record), func(kept destination.Copy) bool { return kept.Vault == old.Vault }) != c.counts {
			t.Errorf("%s: want it to count: %v", name, c.counts)
		}
	}
}
