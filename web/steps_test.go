//go:build slow

package web

import (
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"holdfast/health"
	"holdfast/health/healthtest"
	"holdfast/health/situation"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/vault/news"
	"holdfast/vault/visit"
)

// declared returns the values of all constants of a type, such as remedy.Kind, below some folders.
func declared(t *testing.T, kind string, folders ...string) (values []string) {
	pattern := regexp.MustCompile(`\b` + regexp.QuoteMeta(kind) + ` = "(\w+)"`)
	for _, folder := range folders {
		err := filepath.WalkDir("../"+folder, func(path string, _ fs.DirEntry, err error) error {
			if err != nil || filepath.Ext(path) != ".go" || strings.HasSuffix(path, "_test.go") {
				return err
			}
			text, err := os.ReadFile(path)
			for _, m := range pattern.FindAllSubmatch(text, -1) {
				values = append(values, string(m[1]))
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if len(values) == 0 {
		t.Fatalf("no %s is declared", kind)
	}
	return values
}

func hasChinese(text string) bool { return regexp.MustCompile(`\p{Han}`).MatchString(text) }

func TestEachKindOfRemedyHasAButtonOrShowsItsCommand(t *testing.T) {
	m := newMachine(t, []string{"shop"}, healthy())
	kinds := append(declared(t, "remedy.Kind", "app", "cmd", "gateway", "health", "node", "offsite", "vault"), constantsOf(t, "vault/status", "StepKind")...)
	for _, kind := range append(kinds, string(remedy.GiveUpVolume), "") {
		plan := remedy.Plan{{Kind: remedy.Kind(kind), Text: "do this", Names: []string{"/a"}, Command: remedy.Command{"some", "verb", "--flag", "a b"}}}
		for _, v := range []*vaultState{m.vault("shop"), nil} {
			row := withPlan(v, concern{}, plan)
			for tag, voice := range m.voices {
				text := voice.text(row.Next)
				if len(row.Buttons) == 0 && !strings.Contains(text, "`holdfast ") {
					t.Errorf("%s has no way on: %s", kind, text)
				}
				if hasOwnWords := !strings.HasPrefix(text, voice.text(say("step_next"))); tag == "zh-Hans" && hasOwnWords != (kind != "") {
					t.Errorf("%s needs next_%[1]s or gloss_next_%[1]s in %s: %s", kind, tag, text)
				}
			}
		}
	}
}

func TestEachAlarmHasAWayOnAndTheReadersLanguage(t *testing.T) {
	m := newMachine(t, []string{"shop"}, healthy())
	for _, flaw := range healthtest.Flaws() {
		f := healthy().facts
		for _, c := range health.Page.Select(flaw.Facts().Concerns()) {
			f.Concerns = append(f.Concerns[:0], c)
			alarms, _ := m.concernsOf(m.vault("shop"), f)
			for _, row := range alarms {
				leadsOn := len(row.Buttons) > 0 || row.URL != ""
				if !leadsOn && row.Next.Key == "" {
					t.Errorf("%s has no next step", c.Kind)
				}
				for _, step := range c.Plan() {
					if text := m.voices["en"].text(row.Next); !leadsOn && step.Command != nil && !strings.Contains(text, "`holdfast ") {
						t.Errorf("%s lacks %q: %s", c.Kind, step, text)
					}
				}
			}
		}
	}
	for _, kind := range declared(t, "concern.Kind", "offsite/friend") {
		if text := m.voices["zh-Hans"].text(gloss(kind, "it is wrong")); !hasChinese(text) || !strings.Contains(text, "it is wrong") {
			t.Errorf("%s: %s", kind, text)
		}
	}
}

func TestAFailureShowsTheRemediesOfItsCommand(t *testing.T) {
	failure := `{"message_type":"exit_error","error":{"code":"E_NETWORK"},"remedies":[{"kind":"plug_in","text":"plug in","names":["/mnt/a"]},` +
		`{"kind":"move","text":"move","arguments":["vault","move"]}]}`
	body := acting(t, prints(failure)+"exit 20").step("vault/shop/do/offsite-run?run=1", nil, "Plug in the disk with <bdi>/mnt/a")
	if !strings.Contains(body, "do/move") {
		t.Error(body)
	}
}

func TestAStepKeepsItsCondition(t *testing.T) {
	m := newMachine(t, []string{"shop"}, healthy())
	for _, kind := range append(declared(t, "remedy.Kind", "cmd", "health"), constantsOf(t, "vault/status", "StepKind")...) {
		r := remedy.Remedy{Kind: remedy.Kind(kind), Text: "do this", Names: []string{"bakery"}}.When("if it is gone")
		text := m.voices["en"].text(withPlan(m.vault("shop"), concern{}, remedy.Plan{r}).Next)
		if !strings.Contains(strings.ToLower(text), "if ") {
			t.Errorf("%s: %s", kind, text)
		}
	}
}

func TestWhatGivesDataUpIsFoldedAway(t *testing.T) {
	f := onOwnDisks(healthy())
	f.dead.Store(true)
	store := situation.Store{Alone: true, Folders: []situation.Folder{{Path: "/mnt/a", Fault: situation.Missing}}}
	m := newMachine(t, []string{"shop"}, f).withStore(store).serve()
	for _, page := range []string{"", "snapshots"} {
		if shown := unfolded(m.until("vault/shop/"+page, "--start-over")); strings.Contains(shown, "--start-over") || !strings.Contains(shown, "Plug in") {
			t.Error(shown)
		}
	}
}

func TestAnOwnerWithGuardiansSeesWhatGoesAndCanVeto(t *testing.T) {
	f := alarmed()
	f.facts.Requests[0].Facts = &visit.Facts{Total: 4, Going: visit.Tally{Count: 3}, Remaining: visit.Tally{Count: 1}, Outcome: visit.SomeRemain}
	m := newMachine(t, []string{"shop"}, f).serve()
	m.until("vault/shop/", "do/veto?request=ea8ef63200")
	m.until("vault/shop/deletions", "would remain")
	m.until("vault/shop/do/veto?request=ea8ef63200", "would remain")
}

func TestARecoveredMachineOffersToBackUp(t *testing.T) {
	f := healthy()
	f.facts.Rights = ledger.Read
	if body := newMachine(t, []string{"shop"}, f).serve().until("vault/shop/", "do/resume"); strings.Contains(body, "holdfast setup FOLDER") {
		t.Error(body)
	}
}

func TestFilesSayAtOnceThatTheDiskIsUnplugged(t *testing.T) {
	f := healthy()
	m := newMachine(t, []string{"shop"}, f)
	m.askStore = func(string) situation.Store {
		return situation.Store{Alone: true, Folders: []situation.Folder{{Path: "/mnt/a", Fault: situation.Missing}}}
	}
	m.serve()
	for _, page := range []string{"snapshots", "download" + f.in("/shop/prices.csv"), "restore" + f.in("/shop")} {
		if _, body := m.ask("GET", m.url+"vault/shop/"+page, nil); !strings.Contains(body, "Plug in the disk with") {
			t.Errorf("%s:\n%s", page, body)
		}
	}
}

func TestSearchAndVersionsLeadToTheOldVault(t *testing.T) {
	f := healthy()
	f.facts.OldVaults = []string{"old"}
	m := newMachine(t, []string{"shop", "old"}, f, healthy()).serve()
	m.until("vault/shop/files?q=absent", "/vault/old/files?q=absent")
	m.until("vault/shop/versions?path=/a", "/vault/old/versions?path=%2Fa")
	m.until("vault/shop/files?q=csv+PRI", "prices.csv")
}

func TestFieldsReadWhatTheTerminalReads(t *testing.T) {
	home, err := os.UserHomeDir()
	if err != nil {
		t.Skip(err)
	}
	m := newMachine(t, nil).standIn(prints(`{"message_type":"recover","name":"shop","freshness":"proven"}`)).serve()
	m.ask("POST", m.url+"recover", url.Values{"kit": {someWords}, "disks": {"disk: /mnt/a"}, "place": {"bootstrap: /ip4/127.0.0.1/tcp/1"}, "target": {`"~/back"`}})
	m.until("recover", "are back")
	m.ran("recover --target=" + filepath.Join(home, "back") + " --phrase-file=- --store=/mnt/a --bootstrap=/ip4/127.0.0.1/tcp/1")
	for _, v := range m.voices {
		if got, err := typed.ParsePast(v.time(noon), noon.Add(day)); err != nil || got.Sub(noon).Abs() >= time.Minute {
			t.Errorf("%s is read as %s: %v", v.time(noon), got, err)
		}
	}
}

func TestNewsComeInTheReadersLanguage(t *testing.T) {
	const event = "Anna is a guardian"
	if got := newMachine(t, nil).voices["zh-Hans"].text(sayNews(news.NewsCharter, event)); !hasChinese(got) || !strings.Contains(got, event) {
		t.Error(got)
	}
}
