//go:build slow

package web

import (
	"strings"
	"testing"
	"time"

	"holdfast/health"
	"holdfast/snapshot/dblog"
)

func TestTheOverviewNamesTheSecondsOfEachDatabase(t *testing.T) {
	at := func(minute int) time.Time { return time.Date(2027, 1, 10, 18, minute, 58, 0, time.Local) }
	shop := healthy()
	shop.facts.Databases = []health.Database{{Name: "postgresql", From: at(1), To: at(59), Gaps: []dblog.Span{{From: at(7), To: at(9)}}}, {Name: "mysql"}}
	m := newMachine(t, []string{"shop"}, shop).serve()
	for language, texts := range map[string][]string{
		"en":      {"Any second from", "Not from", "No second can be restored yet"},
		"zh-Hans": {"任意一秒", "除外", "还不能恢复"},
	} {
		body := m.until("vault/shop/", "postgresql", "Accept-Language", language)
		for _, text := range append(texts, "18:01:58", "18:59:58", "18:07:58") {
			if !strings.Contains(body, text) {
				t.Errorf("%s: the page lacks %q", language, text)
			}
		}
	}
}
