//go:build slow

package web

import (
	"html"
	"net/url"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

const foundShop = `{"message_type":"recover","name":"shop","freshness":"proven","buckets":["photos"]}`

func nextStep(kind string) string {
	return `{"message_type":"next_step","kind":"` + kind + `","text":"Do it:","command":"holdfast-` + kind + `"}`
}

func TestRecoveryOfOneTimeShowsItsSteps(t *testing.T) {
	kinds := []string{"revoke", "start_database", "restore_database", "put_back", "load_dump", "setup", "take_over", "rewind", "restore_bucket"}
	lines := []string{foundShop}
	for _, kind := range kinds {
		lines = append(lines, nextStep(kind))
	}
	m := newMachine(t, nil).standIn(prints(lines...)).serve()
	m.ask("POST", m.url+"recover", url.Values{"kit": {someWords}, "target": {"/back"}, "at": {"2026-03-14 18:00"}})
	body := m.until("recover", "are back")
	m.ran("recover --target=/back --phrase-file=- --at=2026-03-14 18:00")
	if !regexp.MustCompile("(?s)holdfast-" + strings.Join(kinds, ".*holdfast-")).MatchString(body) {
		t.Errorf("steps are missing, or out of order:\n%s", body)
	}
	if strings.Contains(body, "press Restore") {
		t.Error("the page leads to the buckets as the intruder has left them")
	}
}

func TestButtonAfterALossRestoresAllHosts(t *testing.T) {
	m := acting(t, `case "$*" in *recover*) `+prints(foundShop, `{"message_type":"loss_choice","before_ids":["aa11","bb22"]}`)+`exit 3;; esac; `+
		prints(`{"message_type":"warning","kind":"not_restored","message":"shop.sql goes back to noon"}`))
	first := filepath.Join(t.TempDir(), "back")
	m.ask("POST", m.url+"recover", url.Values{"kit": {someWords}, "target": {first}})
	button := regexp.MustCompile(`(vault/shop/do/set-back[^"]*)"`).FindStringSubmatch(m.until("recover", "after a sudden loss"))
	if button == nil {
		t.Fatal("there is no button")
	}
	page := html.UnescapeString(button[1]) + "&run=1"
	m.until(page, first+"-before-loss")
	m.step(page, url.Values{"target": {filepath.Dir(first)}}, "exists already")
	m.step(page, url.Values{"target": {first + "-before-loss"}}, "shop.sql goes back to noon")
	m.ran("restore latest --all-hosts --target=" + first + "-before-loss --use-snapshot=aa11 --use-snapshot=bb22")
}
