//go:build slow

package nodeconfig

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestNotifyTable(t *testing.T) {
	t.Parallel()
	const head = "network = 'n'\nlisten = ['/ip4/127.0.0.1/tcp/1']\ncapacity = '1GB'\n\n[notify] # to Anna\n"
	for table, fault := range map[string]string{
		"mail = 'anna@example.org'\nmail_from = 'node@example.org'\n":                  "",
		"mail = 'anna@example.org'\nmail-guardians = true\n":                           "",
		"mail-guardians = true\n":                                                      "needs a mail route",
		"mail-guardians = 'yes'\n":                                                     "true or false",
		"mail = ['anna@example.org']\nwebhook = 'ntfy+https://example.org/SECRET'\n":   "",
		"mail-from = 'a@example.org'\nmail_from = 'b@example.org'\n":                   "twice",
		"webhok = 'https://example.org/SECRET'\n":                                      "notify.webhok",
		"webhook = 'example.org/SECRET'\n":                                             "notify.webhook",
		"webhook = ['https://example.org/SECRET']\n":                                   "notify.webhook",
		"mail = 'anna@example.org'\nsmtp = 'smtp://anna:SECRET@mail.example.org:25'\n": "notify.smtp",
	} {
		dir := t.TempDir()
		must(t, os.WriteFile(filepath.Join(dir, ConfigName), []byte(head+table), 0o600))
		c, err := ReadConfig(dir)
		if fault != "" {
			if err == nil || !strings.Contains(err.Error(), fault) || strings.Contains(err.Error(), "SECRET") {
				t.Errorf("%s: %v", table, err)
			}
			continue
		}
		must(t, err)
		must(t, SetCapacity(dir, 1<<32))
		if text, _ := os.ReadFile(filepath.Join(dir, ConfigName)); len(c.Notify.Mail) != 1 || !strings.Contains(string(text), "\n[notify] # to Anna\n"+table) {
			t.Errorf("%+v became\n%s", c.Notify, text)
		}
	}
}
