//go:build slow

package web

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"holdfast/health"
	"holdfast/placement/holdings"
	"holdfast/vault/status"
	"holdfast/web/overview"
)

func TestTheStartPageLeadsToOwnDisksAndThenToAFriend(t *testing.T) {
	body := newMachine(t, nil).serve().until("", "to-keep")
	own, friend, network := strings.Index(body, "to-alone"), strings.Index(body, "to-keep"), strings.Index(body, "to-setup")
	if own > friend || friend > network {
		t.Error(body)
	}
}

func TestKeepingAFriendsCopy(t *testing.T) {
	for kind, limit := range map[string]string{
		"machine": "only on this machine", "local": "only from this local network", "may_change": "can change at home",
	} {
		m := newMachine(t, nil).standIn(prints(`{"message_type":"warning","message":"that disk has space for only 3 GB more"}`,
			`{"message_type":"keep_line","line":"hfinv1xyz","addresses":["192.0.2.5:4820"],"limit":"`+kind+`"}`)).serve()
		const page = "do/keep-copy?run=1"
		m.step(page, url.Values{"name": {"anna"}, "folder": {"--end"}, "offer": {"5"}}, "whole path")
		preview := m.step(page, url.Values{"name": {"anna"}, "folder": {"/mnt/big"}, "offer": {"5"}}, "must not be able to log in")
		body := m.step(page, confirmation(preview), "hfinv1xyz")
		m.ran("offsite keep --offer=5GB --name=anna -- /mnt/big")
		if !strings.Contains(body, limit) || !strings.Contains(body, "space for only 3 GB") {
			t.Errorf("%s:\n%s", kind, body)
		}
	}
}

func TestANewLineIsMadeOnlyOnRequest(t *testing.T) {
	m := newMachine(t, nil).standIn(`case "$*" in *new-line*) echo '{"message_type":"keep_line","line":"hfinv1xyz"}'; esac`).serve()
	const offer, line = "do/keep-copy?run=1", "do/keep-line?name=anna&run=1"
	preview := m.step(offer, url.Values{"name": {"anna"}, "folder": {"/mnt/big"}, "offer": {"9"}}, `id="confirm"`)
	m.step(offer, confirmation(preview), "do/keep-line?name=anna")
	m.step(line, url.Values{}, "Fill in")
	m.step(line, url.Values{"sure": {"yes"}}, "hfinv1xyz")
	m.ran("offsite keep --name=anna --new-line")
}

func TestKeptCopiesAreListed(t *testing.T) {
	m := newMachine(t, nil)
	if _, err := m.keeper().Offer(t.TempDir(), "anna", 5e9); err != nil {
		t.Fatal(err)
	}
	body := m.serve().until("", "do/keep-line?name=anna")
	if !strings.Contains(body, "hero bad") || !strings.Contains(body, "holdfast offsite keep --start") {
		t.Errorf("the service does not run, and the page says:\n%s", body)
	}
}

func TestAFriendAppearsByName(t *testing.T) {
	key := strings.Repeat("5f", 32)
	address := "friend:" + key + "@192.0.2.7:4820"
	f := onOwnDisks(healthy())
	f.facts.Copies = []holdings.Copy{{ID: "1", Address: address, Name: "ben", Complete: noon, AsOf: noon, Keyed: true, Remote: true}}
	f.facts.Verdict, f.facts.Next = status.VerdictLost, status.Step{Kind: status.StepFromCopy, Names: []string{address}}
	f.facts.NotOnPaper = []string{"/mnt/c", address}
	f.facts.Concerns = []overview.Concern{
		{Kind: health.OffsiteRefused, Key: "1", Severity: "warning"}, {Kind: health.KitLacksPlace, Key: "/mnt/c, " + address, Severity: "note"},
	}
	body := newMachine(t, []string{"shop"}, f).serve().until("vault/shop/", "refuses its key")
	if strings.Contains(body, key) || strings.Count(body, "ben</bdi>") != 4 {
		t.Error(body)
	}
}

func TestOnlyThesePagesMakeALine(t *testing.T) {
	m := newMachine(t, nil).standIn(prints(`{"message_type":"keep_line","line":"hfinv1xyz"}`)).serve()
	form := url.Values{"name": {"--end=<i>"}, "sure": {"yes"}, "folder": {"/mnt/big"}, "offer": {"5"}}
	for _, page := range []string{"do/keep-copy?run=1", "do/keep-line?run=1"} {
		unknown, _ := m.ask("POST", strings.Replace(m.url, m.root(), "", 1)+page, form)
		foreign, _ := m.ask("POST", m.url+page, form, "Sec-Fetch-Site", "cross-site")
		if unknown.StatusCode != http.StatusNotFound || foreign.StatusCode != http.StatusForbidden {
			t.Errorf("%s: %s without the secret, %s from another site", page, unknown.Status, foreign.Status)
		}
	}
	if body := m.step("do/keep-line?run=1", form, "hfinv1xyz"); strings.Contains(body, "--end=<i>") {
		t.Errorf("the name has become markup:\n%s", body)
	}
	m.ran("offsite keep --name=--end=<i> --new-line")
	if _, body := m.ask("GET", m.url+"do/keep-line?run=2", nil); strings.Contains(body, "hfinv1xyz") {
		t.Error("another visit shows the line")
	}
}
