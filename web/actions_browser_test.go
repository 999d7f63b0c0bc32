//go:build slow

package web

import (
	"net/url"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"holdfast/internal/dev/effort"
	"holdfast/internal/language"
	"holdfast/internal/webpage/pagetest"
)

// With pagetest.Shots set, it leaves a picture of each view in both languages. The second year on real nodes has the others.
func TestActionsInABrowser(t *testing.T) {
	effort.Slow(t)
	for _, tag := range language.Tags(files) {
		if tag == language.English || os.Getenv(pagetest.Shots) != "" {
			t.Run(tag, func(t *testing.T) { lookAtActions(t, tag) })
		}
	}
}

func lookAtActions(t *testing.T, tag string) {
	end := prints(`{"message_type":"move","old_name":"shop-old","switched":true,"todo":[{"kind":"tell_guardians"},{"kind":"keep_old"}]}`)
	m := acting(t, "case \"$*\" in *dry-run*)\n"+prints(someMove, somePlan)+";; *move*)\n"+end+";; *)\n"+
		prints(`{"message_type":"news","message":"office has deleted 1 snapshot"}`)+"esac")
	bare, leaves := newMachine(t, nil).standIn(prints(someAddress)).serve(), leavingNode(t)
	for _, one := range []*machine{m, bare, leaves} {
		if err := one.choose(tag); err != nil {
			t.Fatal(err)
		}
	}
	b := pagetest.OpenFor(t, "http://127.0.0.1:", 20*time.Minute)
	show := func(name string, m *machine, page string, form url.Values, text string) (body string) {
		if form != nil {
			body = m.step(page, form, text)
		}
		m.until(page, text)
		b.Do(name, chromedp.Navigate(m.url+page))
		b.Inspect()
		b.Shoot("do-" + name + "-" + tag)
		return body
	}
	const v, goes, confirms, found = "vault/shop/do/", `id="go"`, `id="confirm"`, `class="finding`
	show("welcome", bare, "start", nil, "to-create")
	show("keep-copy", bare, "do/keep-copy?run=1", nil, goes)
	show("create", bare, "do/create?run=1", nil, goes)
	show("created", bare, "do/create?run=1", url.Values{"network": {"high-street"}, "name": {"bakery"}, "offer": {"500"}}, found)
	show("mend", bare, "do/mend?run=1", url.Values{"line": {"hello"}}, "outcome bad")
	bare.write("node.toml", "")
	show("host-name", bare, "do/host-name?run=1", nil, goes)
	show("address", bare, "do/address?run=1", nil, goes)
	show("address-line", bare, "do/address?run=1", url.Values{}, found)
	show("invite", bare, "do/invite?run=1", nil, goes)
	show("leave", bare, "do/leave?run=1", nil, goes)
	show("leaving", leaves, "node", nil, "go-without")
	show("without", leaves, "do/go-without?run=1", nil, goes)
	show("concerns", m, "vault/shop/", nil, "accept-loss")
	show("deletions", m, "vault/shop/deletions", nil, "do/finish")
	for _, page := range []string{
		"add-guardian?", "replace-guardian?old=Anna&", "accept-loss?loss=a&", "undo?request=77aa01bc00&", "finish?request=ea8ef63200&",
		"move?", "revoke?", "resume?",
	} {
		show(page[:strings.Index(page, "?")], m, v+page+"run=1", nil, goes)
	}
	show("news", m, v+"acknowledge?run=1", url.Values{}, confirms)
	show("follow", m, v+"follow?run=1", url.Values{}, confirms)
	preview := confirmation(show("revoke-preview", m, v+"revoke?run=1", url.Values{"device": {"key2"}}, confirms))
	preview.Set("kit", "abandon")
	show("wrong-kit", m, v+"revoke?run=1", preview, "outcome bad")
	show("moved", m, v+"move?run=1", confirmation(show("move-preview", m, v+"move?run=1", url.Values{}, confirms)), "is moved")
}
