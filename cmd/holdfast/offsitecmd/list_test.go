//go:build slow

package offsitecmd

import (
	"strings"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/offsite"
	"holdfast/offsite/destination"
	"holdfast/vault/oldvault"
)

func TestTheDeletionOfAFormerCopyIsAnnouncedOnlyAfterItsComparison(t *testing.T) {
	old := ident.SumRaw([]byte("an earlier vault"))
	config := offsite.Config{MovedFrom: oldvault.Source{Vault: old, Whole: true}}
	for _, c := range []struct {
		former destination.Copy
		ending string
	}{
		{destination.Copy{Vault: old}, "was left there"},
		{destination.Copy{Vault: old, Compared: true}, "is deleted as its locks end"},
		{destination.Copy{Vault: old, Compared: true, Uncarried: true}, "keep its kit"},
	} {
		lines := details(destination.Record{Former: c.former}, config, time.Now())
		if last := lines[len(lines)-1]; !strings.HasSuffix(last, c.ending) {
			t.Errorf("%q does not end with %q", last, c.ending)
		}
	}
}
