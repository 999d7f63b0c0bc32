//go:build slow

package web

import (
	"net/http"
	"net/url"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/app/messages"
	"holdfast/node"
	"holdfast/web/overview"
)

func TestGuards(t *testing.T) {
	f := healthy()
	m := newMachine(t, []string{"shop"}, f).serve()
	m.until("vault/shop/snapshots", "nightly")
	origin, action := strings.TrimSuffix(m.url, m.root()+"/"), "vault/shop/restore"+f.in("/shop")
	form := url.Values{"target": {filepath.Join(t.TempDir(), "new")}}
	for _, c := range []struct {
		name, method, url string
		status            int
		headers           []string
	}{
		{"no secret", "GET", origin + "/", 404, nil},
		{"no secret for a part", "GET", origin + "/assets/ui.css", 404, nil},
		{"a wrong secret", "POST", origin + m.root() + "a/" + action, 404, nil},
		{"a path that would be cleaned", "GET", origin + "//", 404, nil},
		{"a name that was pointed here", "GET", m.url, 403, []string{"Host", "shop.example"}},
		{"a name that begins like this machine's", "GET", m.url, 403, []string{"Host", "localhost.example"}},
		{"another site", "POST", m.url + action, 403, []string{"Sec-Fetch-Site", "cross-site"}},
		{"another port of this machine", "POST", m.url + action, 403, []string{"Sec-Fetch-Site", "same-site"}},
		{"another port, in an old browser", "POST", m.url + action, 403, []string{"Origin", "http://127.0.0.1:1"}},
		{"a sandboxed page", "POST", m.url + action, 403, []string{"Origin", "null"}},
		{"a link cannot act", "GET", m.url + action + "&" + form.Encode(), 200, nil},
		{"a vault that is not listed", "GET", m.url + "vault/..%2Fshop/", 404, nil},
		{"a job that is not listed", "POST", m.url + "vault/shop/jobs", 404, nil},
	} {
		answer, body := m.ask(c.method, c.url, form, c.headers...)
		if answer.StatusCode != c.status || len(answer.Cookies()) > 0 || !strings.HasPrefix(c.url, m.url) && strings.Contains(body, m.secret) {
			t.Errorf("%s: %s, %v\n%.300s", c.name, answer.Status, answer.Cookies(), body)
		}
		// The routes would refuse it too, but they do not compare the secret in constant time.
		if !strings.HasPrefix(c.url, m.url) && !strings.Contains(body, "open the whole address") {
			t.Errorf("%s: the guard has let the request pass: %.300s", c.name, body)
		}
		if policy := answer.Header.Get("Content-Security-Policy"); !strings.Contains(policy, "frame-ancestors 'none'") || answer.Header.Get("Referrer-Policy") != "same-origin" {
			t.Errorf("%s: headers %v", c.name, answer.Header)
		}
	}
	if m.task(taskKey{"restore", "shop"}) != nil {
		t.Fatal("a refused request has started a restore")
	}
	m.ask("POST", m.url+action, form, "Origin", origin)
	if m.until("vault/shop/restore", "The files are restored"); f.restores.Load() != 1 {
		t.Errorf("%d restores", f.restores.Load())
	}
}

func TestDownloadsNeverRun(t *testing.T) {
	f := healthy()
	m := newMachine(t, []string{"shop"}, f).serve()
	m.until("vault/shop/snapshots", "nightly")
	for path, kind := range map[string]string{"/shop/page.html": "application/octet-stream", "/shop": "application/zip"} {
		answer, body := m.ask("GET", m.url+"vault/shop/download"+f.in(path), nil)
		h := answer.Header
		if !strings.Contains(body, "<script>") || h.Get("Content-Type") != kind || h.Get("X-Content-Type-Options") != "nosniff" ||
			!strings.HasPrefix(h.Get("Content-Disposition"), "attachment") || !strings.HasPrefix(h.Get("Content-Security-Policy"), "sandbox;") {
			t.Errorf("%s: %v", path, h)
		}
	}
	for _, query := range []string{f.in("/shop/today"), f.in("/../.."), "?snapshot=/", "?snapshot=none"} {
		if answer, _ := m.ask("GET", m.url+"vault/shop/download"+query, nil); answer.StatusCode != http.StatusNotFound {
			t.Errorf("%s: %s", query, answer.Status)
		}
	}
}

func TestRestoreNeedsANewFolder(t *testing.T) {
	f := healthy()
	m := newMachine(t, []string{"shop"}, f).serve()
	m.until("vault/shop/snapshots", "nightly")
	for target, want := range map[string]string{t.TempDir(): "exists already", "restored": "whole path", "": "whole path", "/" + strings.Repeat("a", longForm): "whole path"} {
		if _, body := m.ask("POST", m.url+"vault/shop/restore"+f.in("/"), url.Values{"target": {target}}); !strings.Contains(body, want) || m.task(taskKey{"restore", "shop"}) != nil {
			t.Errorf("%.40q is not refused with %q", target, want)
		}
	}
}

func TestForeignTextStaysText(t *testing.T) {
	const evil = "<i>\"'{n}`\u202e\x1b"
	f := alarmed()
	facts := &f.facts
	facts.Operators[0].Name, facts.Operators[0].Key, facts.Sources[1].Host, facts.Sources[1].Paths = evil, evil, evil, []string{evil}
	facts.Requests[0].By, facts.Requests[0].Reason, facts.Requests[0].Approvals, facts.Warnings = evil, evil, []string{evil}, []messages.Warning{{Kind: messages.WarningKind(evil), Message: evil}}
	facts.Guardians[0].Name, facts.Devices[0].Name, facts.Drills[0].Device, facts.Drills[0].Result = evil, evil, evil, evil
	facts.Trash = []overview.Snapshot{{Host: evil, Paths: []string{evil}}}
	s := f.stored.Add(f.stored.Dir(evil, f.stored.File(evil)))
	s.Info.Host, s.Info.Tags, s.Info.Paths = evil, []string{evil}, [][]byte{[]byte("/" + evil)}
	m := newMachine(t, []string{"shop"}, f).withNode(node.Status{Name: evil, Page: "javascript:alert(1)", Alerts: []node.Alert{{Text: evil, Hint: evil}}}, nil).serve()
	for _, path := range []string{
		"?lose=" + url.QueryEscape(evil), "deletions", "people", "snapshots", "files" + f.in("/"+evil), "files?q=" + url.QueryEscape(evil),
		"versions" + f.in("/"+evil), "restore" + f.in("/"+evil), "../../node",
	} {
		body := m.until("vault/shop/"+path, "&lt;i&gt;")
		if strings.Contains(body, "<i>") || strings.ContainsAny(body, "\u202e\x1b") || strings.Contains(body, `"javascript:`) {
			t.Errorf("%s lets foreign text act:\n%s", path, body)
		}
	}
}
