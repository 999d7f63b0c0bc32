//go:build slow

package commandtest

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/cmd/holdfast/access"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/root"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/cmd/holdfast/watchcmd"
	"holdfast/internal/concern"
	"holdfast/internal/ident"
	"holdfast/internal/notify"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/vault/local"
	"holdfast/vault/news"
)

// A timer runs a watch whose file of addresses has been removed. The alarm that an earlier version has sent is repeated, once.
func TestWatchThatCannotStart(t *testing.T) {
	h, id := local.Home{Dir: t.TempDir()}, ident.SumDagCBOR([]byte("vault"))
	t.Setenv(cli.EnvHome, h.Dir)
	posted := make(chan string, 2)
	hook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, q *http.Request) {
		body, _ := io.ReadAll(q.Body)
		posted <- string(body)
	}))
	defer hook.Close()
	marker, then := string(news.Watched(h, id))+"-blind", time.Now().Add(-2*concern.Patience)
	if err := errors.Join(os.Mkdir(filepath.Dir(marker), 0o700), os.WriteFile(marker, nil, 0o600), os.Chtimes(marker, then, then)); err != nil {
		t.Fatal(err)
	}
	args := []string{"watch", "--once", "--vault", id.String(), "--bootstrap", filepath.Join(h.Dir, "kit.txt"), "--webhook", hook.URL}
	for range 2 {
		if code := root.Execute(t.Context(), args, &cli.App{Out: io.Discard, Err: io.Discard}); code != 64 {
			t.Errorf("exit code %d", code)
		}
	}
	if len(posted) != 1 {
		t.Fatalf("%d warnings", len(posted))
	}
	if text := <-posted; !strings.Contains(text, `"kind":"blind"`) || !strings.Contains(text, "kit.txt") || !strings.Contains(text, `"vault":"`+id.String()) {
		t.Errorf("the warning is %s", text)
	}
}

// An installed watch runs in another directory, and must find there what was named here.
func TestInstalledWatchHasNoRelativePaths(t *testing.T) {
	t.Chdir(t.TempDir())
	dir, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	want := []string{cli.EnvHome + "=" + filepath.Join(dir, "home"), cli.EnvCache + "=" + filepath.Join(dir, "cache")}
	if got := unattended.HomeEnv(local.Home{Dir: "home", Cache: "cache"}); !slices.Equal(got, want) {
		t.Errorf("environment %q", got)
	}
	pasted := " /ip4/127.0.0.1/tcp/4710"
	want = []string{"--bootstrap", filepath.Join(dir, "nodes"), "--bootstrap", pasted}
	if got := watchcmd.WatchArgs(watchcmd.WatchFlags{Place: access.PlaceFlags{Bootstrap: []string{"nodes", pasted, " "}}}); !slices.Equal(got, want) {
		t.Errorf("arguments %q", got)
	}
}

// A timer has no flag about which each of its runs would warn.
func TestTimerHasOnlyTheChosenRoutes(t *testing.T) {
	routes := notify.Config{Mail: []string{"a@b.test"}, SMTP: "b.test:25", SecretFile: "secret"}
	if got := watchcmd.WatchArgs(watchcmd.WatchFlags{Tell: routes}); !slices.Equal(got, []string{"--mail", "a@b.test", "--smtp", "b.test:25"}) {
		t.Errorf("with mail: %q", got)
	}
	routes = notify.Config{Webhook: "https://b.test", SMTP: "b.test:25", MailFrom: "a@b.test"}
	if got := watchcmd.WatchArgs(watchcmd.WatchFlags{Tell: routes}); !slices.Equal(got, []string{"--webhook", "https://b.test"}) {
		t.Errorf("with a webhook: %q", got)
	}
}

// The command of an installed watch runs in the directory in which it was typed.
func TestInstalledWatchFindsItsCommand(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("needs sh")
	}
	dir := filepath.Join(t.TempDir(), "anna's")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "tell.sh"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	t.Chdir(dir)
	args := watchcmd.WatchArgs(watchcmd.WatchFlags{Tell: notify.Config{Exec: "sh tell.sh"}})
	t.Chdir(t.TempDir())
	if err := (notify.Config{Exec: args[1]}).Routes(unattended.ShellFor(""))[0].Send(t.Context(), notify.Message{}); err != nil {
		t.Errorf("%q: %v", args, err)
	}
}

// A timer names its vault by the ID. It goes on when the vault is recovered beside its old profile.
func TestWatchFindsItsVault(t *testing.T) {
	h, v := local.Home{Dir: t.TempDir()}, ledgertest.NewVault("watched", 4)
	t.Setenv(cli.EnvHome, h.Dir)
	for _, name := range []string{"shop", "recovered"} {
		key, index, err := local.NewDeviceKeys()
		p := local.Profile{Name: name, Vault: v.ID(), Charter: v.Signed, Device: key, Index: index, Grant: v.Grant(key, ledger.Append), Bootstrap: []string{name}}
		if err := errors.Join(err, h.Reserve(name), h.Save(p)); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		flag, env string
		want      []string
	}{{v.ID().String(), "shop", []string{"recovered", "shop"}}, {"", "shop", []string{"shop"}}} {
		t.Setenv(cli.EnvVault, c.env)
		where, err := access.Lookup((&cli.App{Vault: c.flag}), access.PlaceFlags{})
		if err != nil || where.Vault != v.ID() || !slices.Equal(where.Bootstrap, c.want) {
			t.Errorf("%+v: %v, %v", c, where.Bootstrap, err)
		}
	}
}
