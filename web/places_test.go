//go:build slow

package web

import (
	"net/url"
	"strings"
	"syscall"
	"testing"

	"holdfast/app/messages"
	"holdfast/health"
	"holdfast/health/situation"
	"holdfast/internal/remedy"
	"holdfast/p2p/poll"
	"holdfast/placement/holdings"
	"holdfast/vault/replica"
	"holdfast/vault/status"
	"holdfast/web/overview"
)

func TestAStoreIsNotCalledSafe(t *testing.T) {
	f := healthy()
	f.facts.Places = &status.Places{Cover: status.CoverEitherDisk, Here: true, NeedsMachine: true}
	f.facts.Concerns = []overview.Concern{{Kind: health.OneMachine, Severity: "note"}, {Kind: health.KitHere, Severity: "note"}}
	page := newMachine(t, []string{"shop"}, f).serve().until("vault/shop/", "loss of either disk, but not of")
	for text, wanted := range map[string]bool{safeWords: false, "nothing to do": false, "offsite keep": true, "do/invite": true, "do/printed": true} {
		if strings.Contains(page, text) != wanted {
			t.Errorf("%q is wanted: %t", text, wanted)
		}
	}
}

func TestStartAlone(t *testing.T) {
	m := newMachine(t, nil).standIn(prints(`{"message_type":"setup_plan","store":[{"disk":1},{"disk":1}]}`,
		`{"message_type":"setup","name":"shop","complete":true}`)).serve()
	m.until("", "do/alone")
	const page = "do/alone?run=1"
	m.step(page, url.Values{"paths": {"/shop"}, "stores": {"disk"}}, "outcome bad")
	preview := m.step(page, url.Values{"paths": {"/shop"}, "stores": {"/a\r\n/b"}}, "on the same disk")
	m.step(page, confirmation(preview), "Your files are backed up")
	m.ran("setup --yes --store=/a --store=/b --config=DIR/holdfast.toml --language=en --no-schedule -- /shop")
}

func TestASetUpThatCallsItselfIncompleteIsNotGreen(t *testing.T) {
	for open, want := range map[string]string{"sudden_loss": "files are missing here", "no_job": "is not complete"} {
		got := setupResult(&task{}, nil, &messages.SetupEnd{Complete: true, Open: open}, nil)
		if text := newMachine(t, nil).voices["en"].text(got.Text); got.Tone != watch || !strings.Contains(text, want) {
			t.Errorf("%s: %s, %s", open, got.Tone, text)
		}
	}
}

func TestStartAloneTakesTicksHomesAndExclusions(t *testing.T) {
	t.Setenv("HOME", "/home/anna")
	m := newMachine(t, nil).standIn(prints(`{"message_type":"setup","name":"shop","complete":true}`)).serve()
	const page = "do/alone?run=1"
	m.step(page, url.Values{"stores": {"/a"}}, "at least one folder")
	answers := url.Values{"path": {"/till"}, "paths": {"~/shop"}, "stores": {"/a"}, "exclude": {"~/shop/cache\r\nnode_modules"}}
	m.step(page, confirmation(m.step(page, answers, "will be left out")), "Your files are backed up")
	m.ran("setup --yes --store=/a --config=DIR/holdfast.toml --language=en --exclude=/home/anna/shop/cache --exclude=node_modules " +
		"--no-schedule -- /till /home/anna/shop")
}

func TestThePageWordsEachRemedy(t *testing.T) {
	english := newMachine(t, nil).voices["en"]
	with := func(f situation.Folder) situation.Store {
		return situation.Store{Alone: true, Folders: []situation.Folder{f}}
	}
	full := status.Step{Kind: status.StepMoreSpace}
	lost := status.Step{Kind: status.StepListLost, Leads: []holdings.Lead{{Address: "/usb"}}}
	for want, got := range map[string]phrase{
		"service cannot reach /a":       nextForUnchecked(with(situation.Folder{Path: "/a", Fault: situation.Hidden}), errDead),
		"/a is full. Delete other":      nextForUnseen(with(situation.Folder{Path: "/a", Fault: situation.Failing, Why: syscall.ENOSPC.Error(), IsFull: true})),
		"is locked out":                 nextForUnchecked(situation.Store{}, replica.ErrNoRight),
		"Remove the cause":              nextForUnchecked(situation.Store{}, syscall.EIO),
		"network connection":            nextForUnchecked(situation.Store{}, poll.ErrNetwork),
		"machine that has the store":    sayPlan(situation.Store{Elsewhere: true}.Plan(full)),
		"`holdfast store add DIR` adds": sayPlan(situation.Store{Alone: true}.Plan(full)),
		"--offsite /usb`. No repair":    sayPlan(situation.Store{}.Plan(lost)),
		"Next: plug in its disk":        sayPlan(remedy.Plan{{Kind: situation.PlugIn, Text: "plug in its disk"}}),
		"look: `holdfast status`":       sayPlan(remedy.Plan{{Kind: "untranslated", Text: "look", Command: remedy.Command{"status"}}}),
	} {
		if text := english.text(got); !strings.Contains(text, want) {
			t.Errorf("%q lacks %q", text, want)
		}
	}
}

func TestAStepThatIsACommandIsShownAsOne(t *testing.T) {
	for want, step := range map[string]remedy.Remedy{
		"`holdfast status`":                         {Command: remedy.Command{"status"}},
		"look: `holdfast status`":                   {Text: "look", Command: remedy.Command{"status"}},
		"/srv/holdfast is full.":                    {Text: "/srv/holdfast is full"},
		"run `holdfast run a` and `holdfast run b`": remedy.Stepf("run %v and%v", remedy.Command{"run", "a"}, remedy.Command{"run", "b"}),
	} {
		for tag, v := range newMachine(t, nil).voices {
			if got := v.text(inTerminalWords(step)); got != want {
				t.Errorf("%s: got %q, want %q", tag, got, want)
			}
		}
	}
}

func TestAnImaginedLossCountsTheCopy(t *testing.T) {
	for want, left := range map[string]*holdings.Copy{"loss_lost": nil, "loss_only_copy": {}, "loss_copy_lacks": {Behind: true}} {
		if got := lossConcern(overview.Loss{Fate: health.FateSnapshotsLost, Broken: 1, Copy: left}, []string{"a"}); got.Text.Key != want {
			t.Errorf("with the copy %+v: %s, not %s", left, got.Text.Key, want)
		}
	}
}
