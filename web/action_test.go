//go:build slow

package web

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
)

var someWords = strings.Repeat("abandon ", 23) + "art"

// painting is a machine with one action, which has a preview and needs the kit.
type painting struct {
	*machine
	page    string
	painted chan string // the colour and the kit of each Do
	fails   atomic.Bool
}

func newPainting(t *testing.T) *painting {
	p := &painting{machine: newMachine(t, []string{"shop"}, healthy()), page: "vault/shop/do/invite?run=1", painted: make(chan string, 9)}
	p.actions = []action{{
		Name: "invite", Tab: "people", Kit: true,
		Form: func(*order) form {
			colours := []option{{Value: "red"}, {Value: "blue"}}
			return form{Fields: []input{{Kind: inputOne, Name: "colour", Options: colours}, {Kind: inputNumber, Name: "coats", Optional: true}}}
		},
		Preview: func(_ context.Context, o *order) (report, error) {
			return succeed(say("as_is", "text", "would be "+o.get("colour")+o.kit), phrase{})
		},
		Do: func(_ context.Context, o *order) (report, error) {
			if p.fails.Load() {
				return report{}, errDead
			}
			p.painted <- o.get("colour") + " " + o.kit
			return succeed(say("as_is", "text", "is painted"), phrase{})
		},
	}}
	p.serve()
	return p
}

func (p *painting) post(form url.Values, text string) string { return p.step(p.page, form, text) }

func (p *painting) preview(colour string) (token string) {
	body := p.post(url.Values{"colour": {colour}, "kit": {someWords}}, "would be "+colour+"<")
	return confirmation(body).Get("token")
}

func TestAnActionDoesOnceWhatWasPreviewed(t *testing.T) {
	p := newPainting(t)
	outdated := p.preview("red")
	p.post(url.Values{"token": {outdated}, "step": {"edit"}}, `value="red" checked`)
	token := p.preview("blue")
	p.post(url.Values{"token": {outdated}, "kit": {someWords}}, "would be blue")
	confirm := url.Values{"token": {token}, "kit": {someWords}, "colour": {"red"}}
	if answer, _ := p.ask("POST", p.url+p.page, confirm, "Sec-Fetch-Site", "cross-site"); answer.StatusCode != http.StatusForbidden {
		t.Errorf("another site gets %s", answer.Status)
	}
	if p.ask("GET", p.url+p.page+"&"+confirm.Encode(), nil); len(p.painted) > 0 {
		t.Fatal("it was done without a confirmation")
	}
	p.post(confirm, "is painted")
	p.post(confirm, "is painted")
	if got := <-p.painted; got != "blue "+someWords || len(p.painted) > 0 {
		t.Errorf("%q, and %d more", got, len(p.painted))
	}
	if _, body := p.ask("GET", p.url+"vault/shop/do/invite", nil); strings.Contains(body, "is painted") {
		t.Error("a new attempt shows the old result")
	}
}

func TestAnActionChecksItsFields(t *testing.T) {
	p := newPainting(t)
	p.post(url.Values{}, "Fill in")
	p.post(url.Values{"colour": {"--yes"}}, "Choose again")
	if body := p.post(url.Values{"colour": {"blue"}, "coats": {"-1"}}, "whole number"); !strings.Contains(body, `value="blue" checked`) {
		t.Error("the values are not kept")
	}
}

func TestTheKitIsNeverKept(t *testing.T) {
	p := newPainting(t)
	token := p.preview("red")
	p.write("kit.txt", someWords)
	for _, c := range [][3]string{
		{"kit", "", "or the path of a file"}, {"kit", someWords + " abandon", "mistyped"}, {"kit-file", someWords, "or the path of a file"},
		{"kit", someWords, errDead.Error()}, {"kit-file", filepath.Join(p.cfg.Home.Dir, "kit.txt"), "is painted"},
	} {
		p.fails.Store(c[2] != "is painted")
		body := p.post(url.Values{"token": {token}, c[0]: {c[1]}}, c[2])
		if kept := fmt.Sprint(body, p.attempts, p.latest("do invite")); strings.Contains(kept, "abandon") {
			t.Errorf("%s: %s", c[2], kept)
		}
	}
}

func TestAResultWaitsForAPageThatWasClosed(t *testing.T) {
	p := newPainting(t)
	token := p.preview("red")
	client := http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	answer, err := client.PostForm(p.url+p.page, url.Values{"token": {token}, "kit": {someWords}})
	if err != nil {
		t.Fatal(err)
	}
	answer.Body.Close()
	if answer, _ := p.ask("GET", p.url+"vault/shop/do/invite?colour=blue", nil); answer.Request.URL.Query().Get("colour") != "blue" {
		t.Errorf("another subject leads to %s", answer.Request.URL)
	}
	p.until("vault/shop/do/invite", "is painted")
}

func TestAPostToTheEntranceLeadsToTheForm(t *testing.T) {
	p := newPainting(t)
	answer, body := p.ask("POST", p.url+"vault/shop/do/invite", url.Values{"colour": {"red"}})
	if !answer.Request.URL.Query().Has("run") || !strings.Contains(body, `value="blue"`) {
		t.Errorf("%s has no form:\n%s", answer.Request.URL, body)
	}
}
