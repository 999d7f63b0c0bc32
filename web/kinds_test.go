//go:build slow

package web

import (
	"fmt"
	"net/url"
	"os"
	"regexp"
	"strings"
	"testing"

	"holdfast/app/messages"
	"holdfast/vault/jobs"
	"holdfast/web/overview"
)

// checkWorded wants a sentence of its own for a kind, in each language.
func checkWorded(t *testing.T, m *machine, kind phrase) {
	t.Helper()
	for tag, v := range m.voices {
		text := v.text(kind)
		if text == v.text(say(kind.fallback)) || hasChinese(text) != (tag == "zh-Hans") {
			t.Errorf("%s needs a sentence in %s: %s", kind.Key, tag, text)
		}
	}
}

func TestEachKindOfWarningComesInTheReadersLanguage(t *testing.T) {
	m := newMachine(t, nil)
	for _, kind := range constantsOf(t, "app/messages", "WarningKind") {
		checkWorded(t, m, byKind([]messages.Warning{{Kind: messages.WarningKind(kind)}})[0].Text)
	}
}

func TestEachCauseOfAFailureComesInTheReadersLanguage(t *testing.T) {
	table, err := os.ReadFile("../docs/reference/exit-codes.md")
	if err != nil {
		t.Fatal(err)
	}
	codes := regexp.MustCompile(`\bE_[A-Z_]+`).FindAllString(string(table), -1)
	if len(codes) == 0 {
		t.Fatal("the reference names no exit code")
	}
	m := newMachine(t, nil)
	for _, cause := range append(codes, constantsOf(t, "vault/jobs", "Cause")...) {
		if cause != "E_FAILED" { // it names no cause
			checkWorded(t, m, sayCause(jobs.Cause(cause)))
		}
	}
}

// The facts have no details here, so each kind must do with a sentence of its own.
func TestEachKindOfConcernComesInTheReadersLanguage(t *testing.T) {
	m := newMachine(t, []string{"shop"}, healthy())
	for _, kind := range declared(t, "concern.Kind", "app", "gateway", "health", "offsite", "recovery", "vault") {
		f := healthy().facts
		f.Concerns = []overview.Concern{{Kind: overview.ConcernKind(kind), Severity: "warning", Subject: "it is wrong"}}
		alarms, _ := m.concernsOf(m.vault("shop"), f)
		for _, row := range alarms {
			if text := m.voices["zh-Hans"].text(row.Text); !hasChinese(text) {
				t.Errorf("%s needs concern_%[1]s or gloss_%[1]s: %s", kind, text)
			}
		}
	}
}

func TestWarningsStandBelowTheSentenceOfTheirKind(t *testing.T) {
	var lines []string
	for i := range 2 * mostWarnings {
		lines = append(lines, fmt.Sprintf(`{"message_type":"error","path":"/shop/%d","error":{"message":"permission denied"}}`, i))
	}
	lines = append(lines, `{"message_type":"warning","kind":"clock","message":"it is 2 hours ahead"}`,
		`{"message_type":"warning","kind":"of_a_later_release","message":"it is new"}`)
	m := acting(t, prints(lines...))
	const page = "vault/shop/do/offsite-run?run=1"
	m.step(page, url.Values{}, "it is new")
	body := unfolded(m.until(page, "it is new", "Accept-Language", "zh"))
	for _, text := range []string{"部分文件无法读取", "/shop/0: permission denied", "本机的时钟不对", "it is 2 hours ahead", "请留意以下内容"} {
		if got := strings.Count(body, text); got != 1 {
			t.Errorf("%q stands %d times", text, got)
		}
	}
}
