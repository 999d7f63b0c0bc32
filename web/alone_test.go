//go:build slow

package web

import (
	"html"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"holdfast/health"
	"holdfast/health/healthtest"
	"holdfast/health/situation"
	"holdfast/internal/language"
	"holdfast/ledger"
	"holdfast/vault/follow"
	"holdfast/vault/status"
	"holdfast/vault/visit"
	"holdfast/web/overview"
)

var (
	networkWords = regexp.MustCompile(`(?i)\b(seats?|operators?|members?|charters?|quorum|certificates?|lanes?|segments?|shards?|nodes?|ledger)\b` +
		`|席位|运营方|成员|章程|法定人数|证书|分段|分片|节点|账本`)
	// What is folded under "Technical details" is the page's --verbose.
	unshown = regexp.MustCompile(`(?s)<details id="(cause|trouble|output-\d+)".*?</details>|<code.*?</code>|<[^>]*>`)
	labels  = regexp.MustCompile(`aria-label="([^"]*)"`)
)

// onOwnDisks is a vault on two disks.
func onOwnDisks(f *fake) *fake {
	disks := []status.Disk{{Number: 1, Folders: []string{"/mnt/a"}}, {Number: 2, Folders: []string{"/mnt/b"}}}
	f.facts.Places = &status.Places{Cover: status.CoverEitherDisk, Here: true, NeedsMachine: true, Machines: 1, Disks: disks}
	f.facts.Operators = []overview.Operator{{Key: "disk=1", Name: "/mnt/a", Shards: 9}, {Key: "disk=2", Name: "/mnt/b", Shards: 9}}
	f.facts.Guardians = nil
	f.facts.Concerns = slices.DeleteFunc(f.facts.Concerns, func(c overview.Concern) bool { return c.Kind == health.WeakRelays })
	return f
}

func (m *machine) withStore(store situation.Store) *machine {
	m.askStore = func(string) situation.Store { return store }
	return m
}

func TestNoPageOfALoneOwnerSpeaksOfANetwork(t *testing.T) {
	troubled, dead := onOwnDisks(alarmed()), onOwnDisks(healthy())
	troubled.facts.Operators[1].Silent = true
	seat := visit.Value{List: []visit.Party{{Name: "seat-2"}}}
	troubled.facts.Requests[0].Kind = ledger.RequestCharter
	troubled.facts.Requests[0].Changes = []visit.Change{{Rule: visit.RuleMembers, Unit: visit.Parties, Before: seat}}
	dead.dead.Store(true)
	names := []string{"well", "troubled", "new", "dead"}
	m := newMachine(t, names, onOwnDisks(healthy()), troubled, onOwnDisks(empty()), dead).withStore(situation.Store{Alone: true}).withStored()
	m.write("holdfast.toml", "[jobs.nightly]\npaths = ['/srv/shop']\n")
	failed := taskView{Title: say("job_run"), Started: noon, Lines: []string{"too few operators answer"}}
	failed.claim = concern{Tone: bad, Text: say("job_run_failed")}
	m.tasks[taskKey{"job", "nightly"}] = &task{view: failed}
	m.serve().until("vault/well/jobs", "too few operators answer")
	pages := []string{"start", "recover", "kept", "do/alone?run=1", "do/keep-copy?run=1"}
	for _, name := range names {
		m.until("vault/"+name+"/", map[bool]string{true: errDead.Error(), false: "Checked"}[name == "dead"])
		for _, tab := range []string{"", "snapshots", "jobs", "buckets", "changes?bucket=photos", "deletions", "people"} {
			pages = append(pages, "vault/"+name+"/"+tab)
		}
	}
	for _, a := range m.actions {
		if a.Tab != "" {
			pages = append(pages, "vault/troubled/do/"+a.Name+"?run=1")
		}
	}
	for _, tag := range language.Tags(files) {
		for _, page := range pages {
			_, body := m.ask("GET", m.url+page, nil, "Accept-Language", tag)
			text := html.UnescapeString(unshown.ReplaceAllString(body, " ")) + strings.Join(labels.FindAllString(body, -1), " ")
			if words := networkWords.FindAllString(text, -1); words != nil {
				t.Errorf("%s in %s says %q", page, tag, words)
			}
		}
	}
}

func TestNoVerdictOfALoneOwnerSpeaksOfANetwork(t *testing.T) {
	needsOthers := []string{
		string(health.OperatorLeaving), string(health.Eviction), string(health.WeakRelays), string(health.SoleEntrance),
		string(health.SeatMoving), string(health.SeatSpare), string(health.GrowthWaits), string(health.OldVaultEviction), string(health.OldVaultMargin),
	}
	states := map[string]overview.Facts{}
	for _, flaw := range healthtest.Flaws() {
		f := onOwnDisks(alarmed()).facts
		f.Verdict, f.Concerns = flaw.Facts().Verdict(), flaw.Facts().Concerns()
		f.Ending, f.Due = []string{"seat-2"}, []overview.Due{{Kind: follow.Renew, Name: "seat-2"}}
		if !slices.Contains(needsOthers, string(flaw.Kind)) {
			states[string(flaw.Kind)] = f
		}
	}
	for _, kind := range constantsOf(t, "vault/status", "StepKind") {
		f := onOwnDisks(healthy()).facts
		f.Next = status.Step{Kind: status.StepKind(kind), Names: []string{"seat-2"}}
		if f.Next.Kind == status.StepFromCopy || f.Next.Kind == status.StepFetchCopy {
			f.Next.Names = []string{"anna"}
		}
		states["step "+kind] = f
	}
	for _, store := range []situation.Store{{Alone: true}, {Elsewhere: true}} {
		m := newMachine(t, []string{"shop"}, healthy()).withStore(store)
		for _, name := range slices.Sorted(maps.Keys(states)) {
			got := m.verdictOf(m.vault("shop"), knowledge{Facts: states[name], Have: true, Current: true})
			for tag, v := range m.voices {
				for _, c := range append(got.Also, got.concern) {
					text := v.alone.text(c.Text) + " " + v.alone.text(c.Next)
					for _, b := range c.Buttons {
						text += " " + v.alone.text(b.Text)
					}
					if networkWords.MatchString(text) {
						t.Errorf("%s in %s: %s", name, tag, text)
					}
				}
			}
		}
	}
}

func TestEachOwnSentenceReplacesAnother(t *testing.T) {
	english := newMachine(t, nil).voices[language.English].Text
	for key := range english {
		if plain, own := strings.CutPrefix(key, ownPrefix); own && english[plain] == "" {
			t.Errorf("%s replaces nothing", key)
		}
	}
}

func TestOperatorsAreNamedOnceTheyHaveJoined(t *testing.T) {
	f := onOwnDisks(healthy())
	f.facts.Due = []overview.Due{{Kind: follow.HandsOver, Name: "seat-4"}}
	f.facts.Concerns = []overview.Concern{{Kind: health.ChangeDue, Severity: "note"}}
	newMachine(t, []string{"shop"}, f).withStore(situation.Store{Alone: true}).serve().until("vault/shop/", "Update the operators")
}

func TestAnUnprintedKitIsOneNote(t *testing.T) {
	here, lacks := overview.Concern{Kind: health.KitHere, Severity: "note"}, overview.Concern{Kind: health.KitLacksPlace, Key: "/mnt/c", Severity: "note"}
	for want, concerns := range map[string][]overview.Concern{"an earlier print is out of date": {here, lacks}, "--noted": {lacks}} {
		f := onOwnDisks(healthy())
		f.facts.Concerns, f.facts.NotOnPaper = concerns, []string{"/mnt/c"}
		body := newMachine(t, []string{"shop"}, f).serve().until("vault/shop/", want)
		if strings.Contains(body, "do/printed") == strings.Contains(body, "--noted") {
			t.Errorf("%s:\n%s", want, body)
		}
	}
}

func TestNewsIsShownInPlainWords(t *testing.T) {
	events := prints(`{"message_type":"news","id":"1","message":"the seats have new keys","plain":"a disk was replaced"}`,
		`{"message_type":"news","id":"2","message":"the members have certified it","covered":true}`)
	m := newMachine(t, []string{"shop"}, onOwnDisks(healthy())).withStore(situation.Store{Alone: true}).standIn(events).serve()
	const page = "vault/shop/do/acknowledge?run=1"
	preview := m.step(page, url.Values{}, "a disk was replaced")
	if words := networkWords.FindAllString(preview, -1); words != nil {
		t.Errorf("it says %q", words)
	}
	m.step(page, confirmation(preview), "The events are acknowledged")
}

func TestTheVerdictsStepIsNotRepeated(t *testing.T) {
	plugIn := func(disk string) phrase { return say("next_plug_in", "names", disk) }
	rows := once([]concern{{Text: say("verdict_missing"), Next: plugIn("/a")}, {Text: say("unseen_trash"), Next: plugIn("/a")}, {Next: plugIn("/b")}})
	if len(rows) != 3 || rows[1].Next.Key != "" || rows[2].Next.Key == "" {
		t.Errorf("%+v", rows)
	}
}
