//go:build slow

package web

import (
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"holdfast/health"
	"holdfast/ledger"
	"holdfast/placement/holdings"
	"holdfast/web/overview"
)

func TestAlarmsAndNotesStandApart(t *testing.T) {
	f := eventful()
	f.facts.Copies = []holdings.Copy{{Address: "s3:https://example.org/copy", Complete: noon, AsOf: noon, Keyed: true, Remote: true}}
	f.facts.Concerns = append(f.facts.Concerns, overview.Concern{Kind: health.KitHere, Severity: "note"})
	body := newMachine(t, []string{"shop"}, f).serve().until("vault/shop/", "suddenly lost")
	var boxes []string
	for _, box := range regexp.MustCompile(`(?s)class="(?:hero|panel) (\w+)"(.*?)</section>`).FindAllStringSubmatch(body, -1) {
		boxes = append(boxes, box[1])
		for _, row := range regexp.MustCompile(`class="concern (\w+)"`).FindAllStringSubmatch(box[2], -1) {
			if sortOf(tone(row[1])) != sortOf(tone(box[1])) {
				t.Errorf("a %s box has a %s row", box[1], row[1])
			}
		}
	}
	if got := strings.Join(boxes, " "); got != "bad still" {
		t.Errorf("the boxes are %s", got)
	}
}

func TestAlarmsCrowdOutNoNote(t *testing.T) {
	rows := append(slices.Repeat([]concern{{Tone: watch}}, mostConcerns+2), concern{Tone: sound})
	view := verdictView{concern: concern{Tone: bad}, Also: rows}
	if view.Within().More != 2 || len(view.Apart()) != 1 {
		t.Errorf("%+v, and apart %+v", view.Within(), view.Apart())
	}
}

func TestNothingIsRedWithoutAnAlarm(t *testing.T) {
	m := newMachine(t, []string{"shop"}, healthy()).serve()
	for page, text := range map[string]string{
		"?lose=keybakery&lose=keyclinic&lose=keygarage&lose=keyschool": "would be lost", "people": "locked out", "deletions": "Vetoed", "snapshots": "incomplete",
	} {
		if body := m.until("vault/shop/"+page, text); regexp.MustCompile(`class="[^"]*\bbad\b`).MatchString(body) {
			t.Errorf("%s:\n%s", page, body)
		}
	}
	m.step("do/alone?run=1", url.Values{}, "outcome bad refused")
}

func TestADeletionAtOnceShowsNoWaitingTimes(t *testing.T) {
	r := overview.Request{Kind: ledger.RequestRelease, State: ledger.StateCertified, Asked: noon, Deleted: noon, UndoUntil: noon}
	if all := stagesOf(overview.Facts{}, r); all[2].Detail.Key != "stage_skipped" || all[3].Detail.Key != "stage_skipped" {
		t.Errorf("at once: %+v", all)
	}
	r.Deleted, r.UndoUntil = noon.Add(14*day), noon.Add(21*day)
	if all := stagesOf(overview.Facts{}, r); all[2].Detail.Key != "" || all[3].Detail.Key != "until" {
		t.Errorf("after the waits: %+v", all)
	}
}
