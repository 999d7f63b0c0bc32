//go:build slow

package offsitecmd

import (
	"strings"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/offsite/destination"
)

func TestAFriendIsToldToEndOnlyTheRemovedCopy(t *testing.T) {
	now := time.Now()
	whole := destination.Record{}
	whole.Complete = now
	gone, shared := whole, whole
	gone.Failure.Cause = destination.Gone
	shared.Former.Vault = ident.SumRaw([]byte("an earlier vault"))
	for name, r := range map[string]destination.Record{"whole": whole, "gone": gone, "shared": shared, "never made": {}} {
		if text := spaceText(r, nil, now); strings.Contains(text.String(), "--end") != (name == "whole") {
			t.Errorf("%s: %s", name, text)
		}
	}
}
