//go:build slow

package drillbook

import (
	"context"
	"errors"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/poll"
	"holdfast/vault/local"
)

// book is a member that shows whatever it was given.
type book struct {
	mu      sync.Mutex
	reports []ident.Signed
	err     error
}

func (b *book) KeepDrill(_ context.Context, _ ident.CID, report ident.Signed) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.reports = append(b.reports, report)
	return b.err
}

func (b *book) Drills(context.Context, ident.CID) ([]ident.Signed, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.reports, b.err
}

// circle is four members of a vault with one device that may read; all others may only append.
type circle struct {
	Members
	t       *testing.T
	books   [4]book
	home    local.Home
	profile local.Profile
}

func newCircle(t *testing.T) *circle {
	v := ledgertest.NewVault("drills", 4)
	c := &circle{t: t, home: local.Home{Dir: t.TempDir()}, profile: local.Profile{Vault: v.ID(), Device: ledgertest.Key("reader")}}
	c.Council = poll.Council{InForce: v.Charter, Now: func() time.Time { return monday }, Grants: func(key ident.PublicKey) (ledger.Grant, bool, bool) {
		if key == c.profile.Device.Public() {
			return ledger.Grant{Rights: ledger.Read}, true, false
		}
		return ledger.Grant{Rights: ledger.Append}, true, false
	}}
	books := map[ident.PublicKey]*book{}
	for i, m := range v.Charter.Members {
		books[m.Node] = &c.books[i]
	}
	c.Book = func(m ledger.Member) ledgerrpc.DrillBook { return books[m.Node] }
	return c
}

func (c *circle) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

// drill notes and enters a drill, as a run does.
func (c *circle) drill(kind ledger.DrillKind, result ledger.DrillResult, failed ...FileID) {
	c.t.Helper()
	l, err := Open(c.t.Context(), c.home, c.profile, local.Options{})
	c.must(err)
	defer l.Close()
	l.Merge(c.t.Context(), c.Members)
	c.must(l.End(ledger.Drill{Kind: kind, Result: result, Time: ledger.Millis(monday)}, failed))
	c.must(l.Sync(c.t.Context(), c.Members))
}

// wantAlarms looks from a machine.
func (c *circle) wantAlarms(h local.Home, want int) {
	c.t.Helper()
	s, err := Look(c.t.Context(), h, c.Members)
	if err != nil || len(s.Alarms()) != want {
		c.t.Errorf("visitor %t: %+v, %v; want %d alarms", c.Visitor, s.Entries, err, want)
	}
}

// A member that shows an old pass, and a stolen append-only device's reports, changes no alarm.
func TestDrillsDespiteALiar(t *testing.T) {
	c := newCircle(t)
	c.drill(usual, ledger.DrillPassed)
	c.drill(usual, ledger.DrillData, 7)
	stolen, err := ledger.SignDrillReport(ledgertest.Key("till"), ledger.DrillReport{Vault: c.profile.Vault, Number: 9, Drills: []ledger.Drill{{Result: ledger.DrillData}}})
	c.must(err)
	c.books[0].reports = []ident.Signed{c.books[0].reports[0], stolen, stolen}
	for _, c.Visitor = range []bool{false, true} {
		c.wantAlarms(local.Home{Dir: t.TempDir()}, 1)
	}
}

// Without its log a device does not know which files failed, so only a drill of all ends the alarm.
func TestLostLog(t *testing.T) {
	c := newCircle(t)
	c.drill(usual, ledger.DrillData, 7)
	c.must(os.Remove(logPath(c.home, c.profile)))
	c.drill(usual, ledger.DrillPassed)
	c.wantAlarms(c.home, 1)
	c.drill(whole, ledger.DrillPassed)
	c.wantAlarms(c.home, 0)

	c.must(os.WriteFile(logPath(c.home, c.profile), []byte("damaged"), 0o600))
	c.wantAlarms(c.home, 1)
	c.drill(usual, ledger.DrillPassed)
	c.wantAlarms(c.home, 0)
}

// A drill that runs is no failure; one whose process is gone is, and reaches the members.
func TestKilledDrill(t *testing.T) {
	c := newCircle(t)
	elsewhere := local.Home{Dir: t.TempDir()}
	l, err := Open(t.Context(), c.home, c.profile, local.Options{})
	c.must(err)
	c.must(l.Begin(usual, 0, monday))
	c.must(Forward(t.Context(), c.home, c.profile, c.Members))
	c.wantAlarms(c.home, 0)
	l.Close()
	c.wantAlarms(c.home, 1)
	c.wantAlarms(elsewhere, 0)
	c.must(Forward(t.Context(), c.home, c.profile, c.Members))
	c.wantAlarms(elsewhere, 1)
}

// Members of an earlier release are named, and the drill still shows on its own machine.
func TestEarlierMembers(t *testing.T) {
	c := newCircle(t)
	c.books[0].err, c.books[1].err = ledgerrpc.ErrBadRequest, ledgerrpc.ErrBadRequest
	l, err := Open(t.Context(), c.home, c.profile, local.Options{})
	c.must(err)
	defer l.Close()
	c.must(l.End(ledger.Drill{Result: ledger.DrillData}, nil))
	if err := l.Sync(t.Context(), c.Members); err == nil || !strings.Contains(err.Error(), "must be upgraded") {
		t.Errorf("two of four members keep the report: %v", err)
	}
	if !readRecord(l.path).Changed {
		t.Error("the log counts the report as entered")
	}
	c.wantAlarms(c.home, 1)
}

// Silent members may know of a failed drill.
func TestSilentMembers(t *testing.T) {
	c := newCircle(t)
	for i := range 3 {
		c.books[i].err = errors.New("no answer")
	}
	if _, err := Look(t.Context(), c.home, c.Members); !errors.Is(err, poll.ErrNetwork) {
		t.Errorf("one of four members answers: %v", err)
	}
}
