//go:build slow

package web

import (
	"fmt"
	"net/url"
	"strings"
	"testing"

	"holdfast/app/leaving"
	"holdfast/node/drain"
)

// rewrite changes the stand-in of a machine that is serving.
func (m *machine) rewrite(commands string) {
	m.write("program", "#!/bin/sh\necho \"$@\" >\"$0.args\"\n"+commands)
}

func TestResumingOffersOrNamesEachOldPath(t *testing.T) {
	f := healthy()
	var folders []string
	for range 6 {
		folders = append(folders, t.TempDir())
	}
	f.facts.Sources[0].AllPaths = append([]string{"/gone/prices.csv", folders[0] + "/inside.csv"}, folders...)
	m, page := newMachine(t, []string{"shop"}, f).standIn("").serve(), "vault/shop/do/resume?run=1"
	m.until(page, folders[5])
	body := m.step(page, url.Values{"paths": {strings.Join(folders, "\n")}, "offer": {"1"}}, "/gone/prices.csv")
	if strings.Count(body, "will not back up") != 1 {
		t.Error(body)
	}
}

func TestResumingSaysThatTheRulesChange(t *testing.T) {
	f := healthy()
	f.facts.Unguarded = true
	m, page := newMachine(t, []string{"shop"}, f).standIn("").serve(), "vault/shop/do/resume?run=1"
	m.until(page, `name="paths"`)
	m.step(page, url.Values{"paths": {t.TempDir()}, "offer": {"1"}}, "the guardians approve every operator that the kit brings in")
}

func TestResumingGoesOnIfTheOldMachineIsRevokedAlready(t *testing.T) {
	m := acting(t, "case \"$2\" in vault)\n"+prints(`{"message_type":"exit_error","error":{"code":"E_NO_RIGHT"}}`)+"exit 1;;\n*)\n"+
		prints(`{"message_type":"setup","complete":true}`)+"esac")
	page, form := "vault/shop/do/resume?run=1", url.Values{"paths": {m.cfg.Home.Dir}, "device": {"key2"}, "offer": {"1"}}
	m.step(page, confirmation(m.step(page, form, "will never again")), "Your files are backed up")
	m.ran("setup --yes --config=DIR/holdfast.toml --language=en --revoke=key2 --phrase-file=- --no-schedule -- DIR")
}

func TestANodeThatLeftAVaultOutKeepsItsDisk(t *testing.T) {
	m := newMachine(t, nil)
	top, rows := m.leavingRows(leaving.Progress{Drain: drain.Status{Done: true, Without: []string{"bafy1"}}})
	en := m.voices["en"]
	if top.Tone != watch || !strings.Contains(en.text(top.Next), "Keep its disk") || len(rows) != 1 ||
		!strings.Contains(en.text(rows[0].Text), "bafy1") {
		t.Errorf("%+v, %+v", top, rows)
	}
}

func TestOnlyEventsThatWereShownAreAcknowledged(t *testing.T) {
	event := func(n int) string {
		return fmt.Sprintf(`{"message_type":"news","id":"%d","message":"event %d."}`, n, n)
	}
	var events []string
	for i := range mostLines + 1 {
		events = append(events, event(i))
	}
	m, page := acting(t, prints(events...)), "vault/shop/do/acknowledge?run=1"
	confirm := confirmation(m.step(page, nil, "event 0."))
	m.rewrite(prints(append(events, event(999))...))
	m.step(page, confirm, "Nothing was done")
	m.ran("news")
	m.rewrite(prints(events...) + "[ \"$3\" != --seen ] || " + prints(event(999)))
	if body := m.step(page, confirm, "in the last moment"); !strings.Contains(body, "event 999.") {
		t.Error(body)
	}
}

func TestFollowingRefusesAPlanThatHasChanged(t *testing.T) {
	m, page := acting(t, prints(somePlan, changed)), "vault/shop/do/follow?run=1"
	confirm := confirmation(m.step(page, nil, "is new to your vault"))
	m.rewrite(prints(strings.Replace(somePlan, "garage", "clinic", 1), changed))
	m.step(page, confirm, "Nothing was done")
	m.ran("vault change --follow-network --dry-run")
}
