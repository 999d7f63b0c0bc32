//go:build slow

package scenario

import (
	"errors"
	"math"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/node"
	"holdfast/node/identity"
	"holdfast/testnet"
)

const day = 24 * time.Hour

// needClocks skips a test where processes cannot have clocks of their own.
func needClocks(t *testing.T) {
	t.Helper()
	cmd := exec.Command(program, "--version")
	if err := testnet.StartAhead(cmd, time.Hour); errors.Is(err, testnet.ErrClock) {
		t.Skip(err)
	} else {
		must(t, errors.Join(err, cmd.Wait()))
	}
}

// since is how far behind a clock is that begins anew at a time, as after a dead battery.
func since(t time.Time) time.Duration { return time.Until(t).Truncate(time.Second) }

// The merchant's clock is wrong, and so is that of one node: by hours, as on a live stick, or by
// decades. Backups, reading and recovery go on, and the one who has to set a clock is told so, with
// how wrong it is. Nobody else complains.
func TestWrongClocks(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	needClocks(t)
	epoch, battery := since(time.Unix(3600, 0)), since(time.Date(2000, 1, 1, 0, 10, 0, 0, time.UTC))
	w := newWorld(t, Config{Network: testnet.Config{Nodes: 4}, Seed: newSeed(t)})
	for _, c := range []struct{ merchant, node time.Duration }{{2 * time.Hour, epoch}, {epoch, 400 * day}, {400 * day, -2 * time.Hour}, {-2 * time.Hour, battery}} {
		if c.node == battery && !*long {
			continue
		}
		must(t, w.Net.SetClock("node-2", c.node))
		must(t, w.Net.Restart(t.Context(), "node-2"))
		w.Machine.Ahead = c.merchant
		must(t, w.Tree.Change())
		w.certified(t)
		wantClock(t, w.recovered(t), c.merchant)
		w.wantAlerts(t, "node-2", "clock")
		w.wantAlerts(t, "node-1")
	}
}

// certified backs up the tree. One node of four may take no part in it.
func (w *World) certified(t *testing.T) {
	t.Helper()
	wait(t, "a backup", func() bool {
		r, err := w.Backup(t.Context(), nil)
		must(t, err)
		if !r.Was(0, 4, 20) {
			t.Fatal(r)
		}
		return r.Code == 0
	})
}

// recovered recovers the vault on an empty machine with the merchant's clock, and compares the newest
// snapshot with the tree.
func (w *World) recovered(t *testing.T) Report {
	t.Helper()
	empty, target := w.Machine, t.TempDir()
	empty.Dir = t.TempDir()
	r, err := empty.Run(t.Context(), "recover", "--phrase-file", w.Kit)
	wantCode(t, r, err, 0)
	back, err := empty.Run(t.Context(), "restore", "latest", "--target", target)
	wantCode(t, back, err, 0)
	_, err = testnet.Compare(t.Context(), w.Tree.Dir, filepath.Join(target, w.Tree.Dir))
	must(t, err)
	return r
}

func wantClock(t *testing.T, r Report, ahead time.Duration) {
	t.Helper()
	if math.Abs(r.Clock-ahead.Seconds()) > 60 {
		t.Errorf("the clock is said to be %v s ahead, and is %v s: %v", r.Clock, ahead.Seconds(), r)
	}
}

// wantAlerts waits until a node has alerts of these categories, and of no other.
func (w *World) wantAlerts(t *testing.T, name string, want ...string) {
	t.Helper()
	w.wantAlertsBesides(t, name, func(node.Alert) bool { return false }, want...)
}

func isOfMargin(a node.Alert) bool { return a.Category == "margin" }

// wantAlertsBesides is wantAlerts without some that may or may not have come yet.
func (w *World) wantAlertsBesides(t *testing.T, name string, optional func(node.Alert) bool, want ...string) {
	t.Helper()
	var got []node.Alert
	defer func() {
		if t.Failed() {
			t.Logf("%s: %+v", name, got)
		}
	}()
	wait(t, name+" says how it is", func() bool {
		s, err := node.Ask(t.Context(), w.Net.NodeDir(name))
		got = s.Alerts
		var categories []string
		for _, a := range got {
			if !optional(a) {
				categories = append(categories, a.Category)
			}
		}
		return err == nil && slices.Equal(categories, want)
	})
}

// All certificates have expired, and nobody has renewed them: what is stored is read and recovered,
// a backup names the operators, and so does each node. Renewed while the nodes run, all is as before.
func TestExpiredCertificates(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	needClocks(t)
	w := newWorld(t, Config{Network: testnet.Config{Nodes: 4}, Seed: newSeed(t)})
	w.complete(t)
	const later = identity.CertificateLife + day
	w.Machine.Ahead = later
	for _, name := range w.Net.Names() {
		breakNode(t, w.Net, testnet.Kill, name)
		must(t, w.Net.SetClock(name, later))
	}
	for _, name := range w.Net.Names() {
		heal(t, w.Net, name)
	}
	must(t, w.Net.AwaitReady(t.Context()))
	w.wantAlerts(t, "node-3", "certificate")
	w.recovered(t)
	must(t, w.Tree.Change())
	r, err := w.Backup(t.Context(), nil)
	wantCode(t, r, err, 20)
	for _, name := range w.Net.Names() {
		if operator := w.Net.OperatorOf(name); !strings.Contains(r.Said, operator) {
			t.Errorf("%s is not named: %v", operator, r)
		}
		w.renew(t, name)
	}
	w.complete(t)
	w.wantAlerts(t, "node-3")
}

// renew gives a node that runs its next certificate, as its operator would.
func (w *World) renew(t *testing.T, name string) {
	t.Helper()
	dir, request, certificate := w.Net.NodeDir(name), filepath.Join(t.TempDir(), "request"), filepath.Join(t.TempDir(), "certificate")
	for _, args := range [][]string{
		{"node", "request", "--dir", dir, "--out", request},
		{"operator", "certify", request, "--key", w.Net.OperatorKey(w.Net.OperatorOf(name)), "--out", certificate},
		{"node", "certificate", certificate, "--dir", dir},
	} {
		r, err := w.Machine.Run(t.Context(), args...)
		wantCode(t, r, err, 0)
	}
}
