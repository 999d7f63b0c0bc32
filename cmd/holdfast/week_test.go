//go:build slow

package main

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/clitest"
	"holdfast/cmd/holdfast/root"
	"holdfast/internal/dev/effort"
	"holdfast/testnet"
)

// site is a merchant's machine and a network, whose nights a test lets pass.
type site struct {
	t     *testing.T
	ahead atomic.Int64
}

func (s *site) now() time.Time { return time.Now().Add(time.Duration(s.ahead.Load())) }

// run runs a command as cron does, and returns its exit code and all that it prints.
func (s *site) run(args ...string) (int, string) {
	var text bytes.Buffer
	both := clitest.Locked(&text)
	a := &cli.App{In: strings.NewReader(""), Out: both, Err: both, Now: s.now}
	return root.Execute(s.t.Context(), args, a), text.String()
}

// A week of nights: backups, retention and a look at the status, with an operator who is away
// for two days, a log that grows while it is read, and one disk that is not mounted. The disk
// is the only alarm, of its backup and of the status. On a night on which nothing happens nothing is printed.
func TestWeekOfNights(t *testing.T) {
	effort.Slow(t)
	s := &site{t: t}
	n, err := testnet.InProcess(t.Context(), testnet.Config{Dir: t.TempDir(), Nodes: 4, Operators: 4, Clock: func(string) func() time.Time { return s.now }})
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := n.Down(context.Background()); err != nil {
			t.Error(err)
		}
	}()
	dir := t.TempDir()
	t.Setenv(cli.EnvHome, filepath.Join(dir, "home"))
	t.Setenv(cli.EnvCache, filepath.Join(dir, "cache"))
	if code, text := s.run("vault", "create", "shop", "--bootstrap", n.Bootstrap()[0], "--kit", filepath.Join(dir, "kit"), "--yes",
		"--retention", "2d", "--expiry-after", "2d", "--expiry-newer", "1", "--long-past=false"); code != 0 {
		t.Fatal(text)
	}
	if code, text := s.run("news", "--seen"); code != 0 {
		t.Fatal(text)
	}
	shop, disk, away := filepath.Join(dir, "shop"), filepath.Join(dir, "disk"), filepath.Join(dir, "unmounted")
	for _, d := range []string{shop, disk} {
		if err := os.Mkdir(d, 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(d, "ledger"), bytes.Repeat([]byte(d), 1<<12), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	stop := growing(t, filepath.Join(shop, "app.log"))
	defer stop()

	var alarms, noise []string
	for night := 1; night <= 7; night++ {
		switch night {
		case 3:
			_, err = n.Break(t.Context(), testnet.Kill, "node-3")
		case 5:
			_, err = n.Heal(t.Context(), "node-3")
		case 6:
			err = os.Rename(filepath.Join(disk, "ledger"), away)
		case 7:
			err = os.Rename(away, filepath.Join(disk, "ledger"))
		}
		if err != nil {
			t.Fatal(err)
		}
		jobs := [][]string{{"backup", shop, disk, "-qq"}, {"forget", "--keep-last", "2", "--apply", "-qq"}}
		if night%2 == 0 {
			jobs = append(jobs, []string{"status", "--exit-code", "-qq"})
		}
		for _, job := range jobs {
			code, text := s.run(job...)
			what := strings.Join(job, " ") + ": " + text
			if code != 0 {
				alarms = append(alarms, what)
			}
			if text != "" && (night < 3 || night == 5) {
				noise = append(noise, what)
			}
		}
		s.ahead.Add(int64(24 * time.Hour))
	}
	if len(alarms) != 2 || !strings.Contains(alarms[0], disk+" held files in the last snapshot and holds none now") ||
		!strings.HasPrefix(alarms[1], "status") || !strings.Contains(alarms[1], "was emptied of 1 file") {
		t.Errorf("%d alarms, and not the disk's alone:\n%s", len(alarms), strings.Join(alarms, "\n"))
	}
	if len(noise) > 0 {
		t.Errorf("printed on nights on which all was well:\n%s", strings.Join(noise, "\n"))
	}
	// The last ones, and what is younger than two days; the one of the empty disk takes no
	// other's place.
	if code, text := s.run("snapshots"); code != 0 || strings.Count(text, shop) != 3 {
		t.Errorf("retention has left, with code %d:\n%s", code, text)
	}
}

// growing writes to a log until it is told to stop.
func growing(t *testing.T, path string) (stop func()) {
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	done := make(chan struct{})
	var group sync.WaitGroup
	group.Go(func() {
		defer f.Close()
		for {
			select {
			case <-done:
				return
			case <-time.After(time.Millisecond):
				f.WriteString("one more line\n")
			}
		}
	})
	return func() { close(done); group.Wait() }
}
