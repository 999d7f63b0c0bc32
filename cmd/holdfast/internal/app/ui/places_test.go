//go:build slow

package ui

import (
	"net/url"
	"strings"
	"testing"

	"holdfast/cmd/holdfast/internal/app/overview"
	"holdfast/internal/alarm/health"
	"holdfast/internal/vault/holdings"
	"holdfast/internal/vault/situation"
	"holdfast/vault/status"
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

func TestALoneOwnerReadsOfHisFolders(t *testing.T) {
	store := situation.Store{Alone: true, Folders: []situation.Folder{{Path: "/mnt/a", Fault: situation.Hidden}}}
	c := concern{Text: say("verdict_unreachable"), Next: say("next_unreachable")}
	if got := inOwnWords(c, store).Next.Key; got != "own_hidden" {
		t.Errorf("alone: %s", got)
	}
	if store.Alone = false; inOwnWords(c, store).Next.Key != "next_unreachable" {
		t.Error("a vault with friends is not told of its connection")
	}
}

func TestAFullStoreGetsAStepThatHelps(t *testing.T) {
	full := concern{Next: say("next_more_space")}
	for want, got := range map[string]phrase{
		"own_elsewhere":    inOwnWords(full, situation.Store{Elsewhere: true}).Next,
		"own_more_space":   inOwnWords(full, situation.Store{Alone: true}).Next,
		"own_larger_disks": orLargerDisks(say("space_next"), []string{"/mnt/a", "/mnt/b"}),
	} {
		if got.Key != want {
			t.Errorf("%s in the place of %s", got.Key, want)
		}
	}
}

func TestAnImaginedLossCountsTheCopy(t *testing.T) {
	for want, left := range map[string]*holdings.Copy{"loss_lost": nil, "loss_only_copy": {}, "loss_copy_lacks": {Behind: true}} {
		if got := lossConcern(overview.Loss{Verdict: status.VerdictLost, Broken: 1, Copy: left}, []string{"a"}); got.Text.Key != want {
			t.Errorf("with the copy %+v: %s, not %s", left, got.Text.Key, want)
		}
	}
}
