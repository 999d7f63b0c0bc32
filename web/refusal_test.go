//go:build slow

package web

import (
	"net/url"
	"strings"
	"testing"
)

func TestARefusedFormNamesItsFieldAndNoFlag(t *testing.T) {
	fails := func(code, input string) string {
		return prints(`{"message_type":"exit_error","message":"it is wrong",`+input+`"error":{"code":"`+code+`","hint":"add --some-flag"}}`) + "exit 1"
	}
	about := func(flags string) string { return `"input":{"flags":[` + flags + `],"reason":"it is wrong"},` }
	recovery := url.Values{"kit": {someWords}, "place": {"example.org:4710"}, "target": {"/back"}}
	for _, c := range []struct {
		page, command string
		form          url.Values
		labels        []string
	}{
		{"recover", fails("E_USAGE", about(`"pointer"`)), recovery, []string{"recover_place"}},
		{"recover", fails("E_NETWORK", about(`"store","offsite","bootstrap"`)), recovery, []string{"recover_disks", "recover_place"}},
		{"vault/shop/do/make-bucket?run=1", fails("E_USAGE", ""), url.Values{"name": {"A"}}, []string{"bucket_name"}},
		{"vault/shop/do/keep?job=nightly&run=1", fails("E_CONFIG", about("")), url.Values{"within": {"30"}, "daily": {"7"}}, []string{"keep_within"}},
		{"vault/shop/do/offsite?run=1", "", url.Values{"address": {"s3:https://example.org/copy"}}, []string{"offsite_sure"}},
		{"do/alone?run=1", "", url.Values{"paths": {"/shop"}, "stores": {"disk"}}, []string{"alone_stores"}},
	} {
		m := newMachine(t, []string{"shop"}, healthy()).standIn(c.command)
		m.endpoint = func() string { return "http://127.0.0.1:9000" }
		m.write("holdfast.toml", "[jobs.nightly]\npaths = ['/srv/shop']\nkeep = { daily = 7 }\n")
		m.serve().step(c.page, c.form, "refused")
		for tag, v := range m.voices {
			_, result, _ := strings.Cut(m.until(c.page, "refused", "Accept-Language", tag), "refused")
			result, _, _ = strings.Cut(result, "</pre>")
			lead, _, _ := strings.Cut(result, "</p>")
			for _, key := range c.labels {
				if label := v.text(say(key, "job", "nightly")); !strings.Contains(readable(lead), label) {
					t.Errorf("%s in %s does not name %q: %s", c.page, tag, label, lead)
				}
			}
			if strings.Count(lead, "“") != len(c.labels) || strings.Contains(result, "--some-flag") {
				t.Errorf("%s in %s names a flag, or another field: %s", c.page, tag, result)
			}
		}
	}
}

func TestADisksCopyNeedsNoTick(t *testing.T) {
	m := acting(t, "")
	m.step("vault/shop/do/offsite?run=1", url.Values{"address": {"/media/usb"}}, "unplugged and elsewhere")
	m.ran("offsite add --yes --no-locks -- /media/usb")
}
