//go:build slow

package web

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/app/guardians"
	"holdfast/app/invite"
	"holdfast/health"
	"holdfast/internal/webpage"
	"holdfast/ledger"
	"holdfast/node"
	"holdfast/recovery/settings"
	"holdfast/vault/local"
	"holdfast/vault/restore"
	"holdfast/vault/status"
	"holdfast/vault/view/past"
	"holdfast/vault/view/tree"
	"holdfast/vault/view/treetest"
	"holdfast/web/overview"
)

const day = 24 * time.Hour

// good is the tone that only judge gives.
const good tone = "good"

var (
	noon    = time.Date(2026, 11, 27, 12, 30, 0, 0, time.Local)
	errDead = errors.New("no member answers")
)

// fake is a vault without a network. The test sets its fields before the first request.
type fake struct {
	facts    overview.Facts
	recalled *overview.Facts
	machines []settings.Machine
	stored   treetest.Vault
	buckets  func(context.Context) (tree.Buckets, error)
	treeErr  error
	hang     atomic.Bool // Gather waits until the server ends
	dead     atomic.Bool
	restores atomic.Int64
	changed  atomic.Pointer[overview.Facts] // if set, it takes the place of facts

	m *machine
}

func (f *fake) Recall() (overview.Facts, bool) {
	if f.recalled == nil {
		return overview.Facts{}, false
	}
	return *f.recalled, true
}

func (f *fake) Gather(ctx context.Context) (overview.Facts, error) {
	if f.hang.Load() {
		<-ctx.Done()
		return overview.Facts{}, ctx.Err()
	}
	if f.dead.Load() {
		return overview.Facts{}, errDead
	}
	facts := *cmp.Or(f.changed.Load(), &f.facts)
	facts.At = f.m.now()
	return facts, nil
}

func (f *fake) Machines(context.Context) ([]settings.Machine, error) {
	if f.dead.Load() {
		return nil, errDead
	}
	return f.machines, nil
}

func (f *fake) WhatIf(_ context.Context, operators []string) (overview.Loss, error) {
	left := f.facts.Withstands - len(operators)
	if left < 0 {
		return overview.Loss{Fate: health.FateSnapshotsLost, Snapshots: f.facts.Snapshots, Broken: f.facts.Snapshots}, nil
	}
	return overview.Loss{Fate: health.FateSurvives, Withstands: left, Backups: left > 0}, nil
}

func (f *fake) Tree(ctx context.Context) (*tree.Tree, error) {
	if f.treeErr != nil {
		return nil, f.treeErr
	}
	connect := func(ctx context.Context) (tree.Vault, error) {
		v, err := f.stored.Connect(ctx)
		v.Buckets = f.buckets
		return v, err
	}
	return tree.New(ctx, tree.Config{Connect: connect, Warn: func(string) {}, Failed: func(error) {}})
}

func (f *fake) Deleted(context.Context, time.Time) (d overview.Deleted, _ error) {
	for i := 1; i < min(len(f.stored.All), 3); i++ {
		n := f.stored.File("v", "gone")
		d.Files = append(d.Files, past.Gone{Path: "/shop/" + strings.Repeat("old-", i) + "prices.csv", Node: &n, Last: &f.stored.All[i-1], By: &f.stored.All[i]})
	}
	return d, nil
}

func (f *fake) History(_ context.Context, path string) (h overview.History, _ error) {
	for i := range min(len(f.stored.All), 3) {
		s, n := &f.stored.All[i], f.stored.File("v", strings.Repeat("a", 4000*(i+1)))
		h.Versions = append(h.Versions, &past.Version{Number: i + 1, Path: path, Node: &n, First: s, Last: s})
	}
	return h, nil
}

func (f *fake) Restore(context.Context, overview.Restoring) (restore.Verdict, error) {
	f.restores.Add(1)
	return restore.Whole, nil
}

func (f *fake) InviteGuardian(_ context.Context, name string, old []string) (i invite.Invitation, err error) {
	i.Name, i.State, i.Line, i.Expires = name, invite.Waiting, "hfinv1"+strings.Repeat("q7x2", 60), noon.Add(14*day)
	if len(old) > 0 && len(f.facts.Guardians) <= f.facts.Threshold {
		err = &guardians.TooFewError{Needed: f.facts.Threshold}
	}
	return i, err
}

func (f *fake) Stored(context.Context) (overview.Stored, error) { return f.m.stored, nil }

func (f *fake) Changes(_ context.Context, _ string, span time.Duration) (overview.Changes, error) {
	return harmedBucket(span), nil
}

func (f *fake) Endpoint(context.Context) string { return f.m.endpoint() }

func (f *fake) ResumeGateway(context.Context) (installed bool, _ error) { return false, nil }

// machine is a Server on a port of its own, with a clock that the test moves.
type machine struct {
	*Server
	t     testing.TB
	url   string // ends with a slash
	ahead atomic.Int64

	stored   overview.Stored // in each vault
	endpoint func() string   // of the gateway
}

func newMachine(t testing.TB, names []string, vaults ...*fake) *machine {
	dir := t.TempDir()
	s, err := New(Config{Home: local.Home{Dir: dir, Cache: dir}, NodeDir: dir, JobsFile: filepath.Join(dir, "holdfast.toml")})
	if err != nil {
		t.Fatal(err)
	}
	m, byName := &machine{Server: s, t: t, endpoint: func() string { return "" }}, map[string]*fake{}
	for i, f := range vaults {
		byName[names[i]], f.m = f, m
	}
	s.now = func() time.Time { return noon.Add(time.Duration(m.ahead.Load())) }
	s.names, s.open = func() ([]string, error) { return names, nil }, func(name string) library { return byName[name] }
	return m
}

func (m *machine) write(name, text string) {
	if err := os.WriteFile(filepath.Join(m.cfg.Home.Dir, name), []byte(text), 0o600); err != nil {
		m.t.Fatal(err)
	}
}

func (m *machine) withNode(st node.Status, err error) *machine {
	m.write("node.toml", "")
	m.askNode = func(context.Context, string) (node.Status, error) { return st, err }
	return m
}

func (m *machine) serve() *machine {
	l, err := webpage.Listen(m.t.Context(), "127.0.0.1:0")
	if err != nil {
		m.t.Fatal(err)
	}
	ctx, stop := context.WithCancel(context.Background()) // a browser that starts later ends first
	var served sync.WaitGroup
	served.Go(func() {
		if err := m.Serve(ctx, l); err != nil {
			m.t.Error(err)
		}
	})
	m.t.Cleanup(func() { stop(); served.Wait() })
	m.url = m.URL(l)
	return m
}

// ask sends a request, with a form if it is a POST. Headers are names that alternate with values.
func (m *machine) ask(method, address string, form url.Values, headers ...string) (*http.Response, string) {
	m.t.Helper()
	r, err := http.NewRequest(method, address, strings.NewReader(form.Encode()))
	if err != nil {
		m.t.Fatal(err)
	}
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	r.Host, r.Close = r.Header.Get("Host"), true
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		m.t.Fatal(err)
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	if err != nil || strings.Contains(string(body), missingMark) || strings.Contains(string(body), "&lt;nil&gt;") || answer.StatusCode == http.StatusInternalServerError {
		m.t.Fatalf("%s is not whole: %v\n%s", address, err, body)
	}
	return answer, string(body)
}

// until asks for a page until it has a text.
func (m *machine) until(path, text string, headers ...string) string {
	m.t.Helper()
	for end := time.Now().Add(2 * time.Minute); ; <-time.After(10 * time.Millisecond) {
		_, body := m.ask("GET", m.url+path, nil, headers...)
		if strings.Contains(body, text) {
			return body
		}
		if time.Now().After(end) {
			m.t.Fatalf("%s never has %q:\n%s", path, text, body)
		}
	}
}

func healthy() *fake {
	f := &fake{facts: overview.Facts{
		Rights: ledger.Full, Verdict: status.VerdictSafe, Next: status.Step{Kind: status.StepNone}, Withstands: 3, Snapshots: 412, Stored: 61 << 30, Threshold: 2,
		Terms:     ledger.Terms{Cooling: 7 * day, Trash: 14 * day},
		Drills:    []overview.Drill{{Device: "office", Result: ledger.DrillPassed, Time: noon.Add(-4 * day), Estimate: 52 * time.Minute}},
		Guardians: []overview.Guardian{{Name: "Anna", ToldBy: []string{"bakery", "clinic"}, Confirmed: noon.Add(-40 * day)}, {Name: "Bashir", Confirmed: noon.Add(-9 * day)}, {Name: "Chen"}},
		Devices:   []overview.Device{{Name: "office", Rights: ledger.Full, Last: noon.Add(-2 * time.Hour), This: true}, {Name: "till", Key: "key2", Rights: ledger.Append, Last: noon.Add(-9 * time.Hour)}, {Name: "old laptop", Revoked: true}},
		Holds:     []overview.Snapshot{{ID: "9e07c1aa55", Host: "office", Paths: []string{"/srv/shop"}, Time: noon.Add(-150 * day), Until: noon.Add(2000 * day), Strict: true}},
		Requests: []overview.Request{
			{ID: "51c0de7700", By: "office", Kind: ledger.RequestExpiry, State: ledger.StateCertified, Snapshots: 7, Asked: noon.Add(-30 * day), UndoUntil: noon.Add(-16 * day)},
			{ID: "0bad1dea00", By: "till", Kind: ledger.RequestRelease, State: ledger.StateVetoed, Snapshots: 1, Asked: noon.Add(-60 * day), Vetoes: []string{"Anna"}},
		},
	}}
	for i, name := range []string{"bakery", "bookshop", "clinic", "garage", "library", "pharmacy", "school"} {
		f.facts.Operators = append(f.facts.Operators, overview.Operator{Key: "key" + name, Name: name, Shards: int64(3900 - i*i%5*430)})
	}
	office, till := map[string]overview.Day{}, map[string]overview.Day{}
	for i := range 170 {
		t := noon.AddDate(0, 0, i-169)
		office[t.Format(time.DateOnly)] = overview.Day{Whole: 1 + i/110}
		if t.Weekday() != time.Sunday && i > 30 {
			till[t.Format(time.DateOnly)] = overview.Day{Whole: min(i%41, 1), Lacking: 1 - min(i%41, 1)}
		}
		f.facts.Growth = append(f.facts.Growth, overview.Point{Day: t, Bytes: int64(2100+9*i+i%13*6+min(i/31, 1)*500) * 10 << 20})
	}
	f.facts.Sources = []overview.Source{
		{Host: "office", Paths: []string{"/srv/shop"}, Last: noon.Add(-2 * time.Hour), Days: office},
		{Host: "till", Paths: []string{"/var/lib/till"}, Last: noon.Add(-9 * time.Hour), Days: till},
	}
	for i := range 8 {
		v := &f.stored
		s := v.Add(v.Dir("shop", v.Dir("invoices", v.File("march.pdf", "x")), v.File("page.html", "<script>alert(1)</script>"), v.File("prices.csv", fmt.Sprint(i)), treetest.Link("today", "invoices")))
		s.Info.Paths, s.Info.Tags, s.Info.Stats.Bytes, s.Info.Partial = [][]byte{[]byte("/shop")}, []string{"job:nightly"}, int64(400+i)*100<<20, i == 5
	}
	return f
}

func alarmed() *fake {
	f := healthy()
	f.facts.Verdict, f.facts.Withstands, f.facts.Next = status.VerdictReduced, 2, status.Step{Kind: status.StepWait}
	f.facts.Operators[3].Silent, f.facts.Sources[1].Overdue, f.facts.Sources[1].Last = true, true, noon.Add(-5*day)
	f.facts.Requests = append([]overview.Request{
		{ID: "ea8ef63200", By: "office", Reason: "old test backups", Kind: ledger.RequestRelease, State: ledger.StateRequested, Attention: true, OwnerVetoes: true, Snapshots: 412, Asked: noon.Add(-time.Hour), Approvals: []string{"Chen"}},
		{ID: "77aa01bc00", Kind: ledger.RequestRelease, State: ledger.StateCertified, Snapshots: 1, InTrash: true, Approvals: []string{"Anna", "Chen"}, Asked: noon.Add(-10 * day), Cooled: noon.Add(-2 * day), UndoUntil: noon.Add(12 * day)},
	}, f.facts.Requests...)
	f.facts.Relayed, f.facts.Relays = []string{"clinic"}, []string{"bakery"}
	f.facts.Concerns = []overview.Concern{
		{Kind: health.RequestOpen, Key: "ea8ef63200", Severity: "critical"}, {Kind: health.DeletionUnread, Key: "77aa01bc00", Severity: "critical"},
		{Kind: health.SourceOverdue, Key: f.facts.Sources[1].Device, Severity: "warning"}, {Kind: health.WeakRelays, Severity: "note"},
	}
	f.facts.Trash = []overview.Snapshot{{ID: "c0ffee1200", Host: "till", Paths: []string{"/var/lib/till"}, Time: noon.Add(-99 * day), Until: noon.Add(12 * day)}}
	return f
}

func empty() *fake {
	return &fake{facts: overview.Facts{
		Rights: ledger.Full, Verdict: status.VerdictEmpty, Next: status.Step{Kind: status.StepBackup}, Devices: []overview.Device{{Name: "office", Rights: ledger.Full, This: true}},
	}}
}

// in is the query that names a path in the newest snapshot.
func (f *fake) in(path string) string {
	return "?" + url.Values{"snapshot": {f.stored.All[len(f.stored.All)-1].ID()}, "path": {path}}.Encode()
}
