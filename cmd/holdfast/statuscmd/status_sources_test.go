//go:build slow

package statuscmd

import (
	"strings"
	"testing"
	"time"

	"holdfast/cmd/holdfast/clitest"
	"holdfast/health"
	"holdfast/vault/catalog"
	"holdfast/vault/status"
)

func TestLongListsInStatus(t *testing.T) {
	long := strings.Repeat("/srv/shop/photos/1.jpeg ", 10_000)
	app, out, _ := clitest.New()
	printSources(app, []catalog.Source{{Host: "web", Paths: []string{long}}}, time.Now(), false)
	if len(out.String()) > 2*health.MaxSourceName {
		t.Errorf("%d bytes are printed", len(out.String()))
	}
}

// A source that needs somebody is listed first, said on standard error, and named by the exit
// code.
func TestSourcesThatNeedSomebody(t *testing.T) {
	now := time.Now()
	all := make([]catalog.Source, mostHolders, mostHolders+2)
	for i := range all {
		all[i] = catalog.Source{Host: "well", Paths: []string{"/srv"}, Last: now}
	}
	all = append(all,
		catalog.Source{Host: "late", Paths: []string{"/srv"}, Last: now.Add(-50 * time.Hour), Every: 24 * time.Hour, Due: now.Add(-14 * time.Hour), Ended: now.Add(time.Hour)},
		catalog.Source{Host: "disk", Paths: []string{"/mnt"}, Last: now, Empty: true, Full: now.Add(-24 * time.Hour)})
	a, out, errs := clitest.New()
	printSources(a, all, now, false)
	for _, want := range []string{"late:/srv  (overdue: it is backed up every 24h00m at least)", "disk:/mnt  (it was empty; the last full snapshot is from ", "and 2 more sources"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("no %q in\n%s", want, out)
		}
	}
	warnSources(a, all, now)
	if first := (health.Facts{Status: status.Status{Asked: now}, Sources: all, Visitor: true}).Concerns()[0].Subject; !strings.HasPrefix(first, "late:/srv was last backed up 2d ago") || strings.Count(errs.String(), "warning: ") != 2 {
		t.Errorf("%q first, and\n%s", first, errs)
	}
}
