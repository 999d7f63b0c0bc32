//go:build slow

package devices

import (
	"context"
	"errors"
	"strings"
	"testing"

	"holdfast/p2p/poll"
	"holdfast/vault/local"
	"holdfast/vault/replica/lookup"
)

func TestPointerIsFollowedOnlyIfOtherNodesMayHelp(t *testing.T) {
	noPointer := errors.New("no pointer")
	for name, c := range map[string]struct {
		given         []string
		first, follow error
		tried         string
		want          error
	}{
		"found":           {[]string{"old"}, nil, nil, "old", nil},
		"wrong words":     {[]string{"old"}, lookup.ErrWrongWords, nil, "old", lookup.ErrWrongWords},
		"dead addresses":  {[]string{"old"}, poll.ErrNetwork, nil, "old new old", nil},
		"both fail":       {[]string{"old"}, poll.ErrNetwork, noPointer, "old", poll.ErrNetwork},
		"only a pointer":  {nil, nil, nil, "new", nil},
		"nothing to dial": {nil, nil, noPointer, "", noPointer},
	} {
		var tried []string
		f := Fallback{Follow: func(context.Context, local.Kit) ([]string, error) { return []string{"new"}, c.follow }}
		err := f.Find(t.Context(), local.Kit{Pointer: "place"}, c.given, func(addrs []string) error {
			if tried = append(tried, addrs...); addrs[0] == "new" {
				return nil
			}
			return c.first
		})
		if !errors.Is(err, c.want) || strings.Join(tried, " ") != c.tried {
			t.Errorf("%s: tried %q: %v", name, tried, err)
		}
	}
}
