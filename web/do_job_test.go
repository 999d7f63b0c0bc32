//go:build slow

package web

import (
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestSecretsOfARouteAreNotShown(t *testing.T) {
	m := newMachine(t, []string{"shop"}, healthy())
	m.write("holdfast.toml", "[notify]\nexec = 'tell s3cret'\nwebhook = 'https://chat.example.org/s3cret'\n[jobs.a]\npaths = ['/srv']\n")
	const path = "vault/shop/do/route?job=a&run=1"
	m.serve().ask("POST", m.url+path, url.Values{"step": {"edit"}, "mail": {"typed@example.org"}, "password": {"s3cret"}, "webhook": {"s3cret"}})
	if page := m.until(path, "typed@example.org"); strings.Contains(page, "s3cret") || !strings.Contains(page, "chat.example.org") {
		t.Error(page)
	}
}

func TestSetupListsFolders(t *testing.T) {
	m := newMachine(t, nil)
	shop := filepath.Join(t.TempDir(), "shop")
	if err := os.MkdirAll(filepath.Join(shop, "invoices"), 0o700); err != nil {
		t.Fatal(err)
	}
	m.wizard.set(wizardState{Step: stepFolders})
	m.serve().ask("POST", m.url+"setup/folders", url.Values{"edit": {shop}, "paths": {"/typed"}, "path": {"/ticked"}})
	if page := m.until("setup", "invoices"); !strings.Contains(page, "/typed\n/ticked\n") {
		t.Error(page)
	}
}
