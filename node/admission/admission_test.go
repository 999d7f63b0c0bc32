package admission

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"holdfast/internal/dev/powercut"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node/nodeconfig"
	"holdfast/p2p/followrpc"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func server(name string) ledger.Server { return ledgertest.NewMember(name).Server() }

func nodeFolder(t *testing.T) string {
	dir := t.TempDir()
	config := "network = \"test-street\"\ncapacity = 1000000000\nlisten = [\"/ip4/127.0.0.1/tcp/0\"]\n"
	must(t, os.WriteFile(filepath.Join(dir, nodeconfig.ConfigName), []byte(config), 0o600))
	return dir
}

func TestAnAdmissionNamesOneServer(t *testing.T) {
	dir, now := nodeFolder(t), ledgertest.Start()
	running := Watch(dir, slog.New(slog.DiscardHandler))
	admits := func(s ledger.Server) bool {
		running.Reload()
		_, ok := running.Get().Admits(s)
		return ok
	}
	cafe, rebuilt := server("cafe"), server("cafe")
	rebuilt.Certified = ledgertest.Key("another vote key").Public()
	must(t, Admit(dir, cafe, now))
	if !admits(cafe) || admits(rebuilt) {
		t.Error("the admission of one server is not exactly that")
	}
	must(t, Admit(dir, rebuilt, now))
	if admits(cafe) || !admits(rebuilt) || !running.Get().Rejects(cafe) {
		t.Error("the earlier server is still admitted")
	}
	must(t, Expel(dir, cafe.Operator, now))
	if admits(rebuilt) || running.Get().Told().Admits(rebuilt) {
		t.Error("an operator that is to be expelled is admitted")
	}
	must(t, CancelExpulsion(dir, cafe.Operator))
	if !admits(rebuilt) {
		t.Error("the admission has not outlasted a cancelled removal")
	}
	if found, err := running.Get().Find("CAFE"); err != nil || found != rebuilt {
		t.Errorf("found %v, %v", found, err)
	}
	must(t, Withdraw(dir, cafe.Operator))
	if err := Withdraw(dir, cafe.Operator); !errors.Is(err, ErrNotAdmitted) || admits(rebuilt) {
		t.Errorf("withdrawn twice: %v", err)
	}
}

func TestAnAdmissionSurvivesAPowerCut(t *testing.T) {
	disk := powercut.New(t)
	must(t, os.CopyFS(disk.Dir, os.DirFS(nodeFolder(t))))
	must(t, os.WriteFile(filepath.Join(disk.Dir, fileName+".lock"), nil, 0o600)) // it may be lost
	disk.FlushAll()
	must(t, Admit(disk.Dir, server("cafe"), ledgertest.Start()))
	disk.WantFlushed(t, "an admission")
}

func TestConcurrentAdmissionsAllCount(t *testing.T) {
	dir, names := nodeFolder(t), []string{"a", "b", "c", "d"}
	var all sync.WaitGroup
	for _, name := range names {
		all.Go(func() {
			if err := Admit(dir, server(name), ledgertest.Start()); err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
	if b, err := Read(dir); err != nil || len(b.Admitted) != len(names) {
		t.Errorf("%d admissions, %v", len(b.Admitted), err)
	}
}

func TestADamagedBookIsNotOverwritten(t *testing.T) {
	dir := nodeFolder(t)
	must(t, os.WriteFile(filepath.Join(dir, fileName), []byte("damaged"), 0o600))
	if err := Admit(dir, server("cafe"), ledgertest.Start()); err == nil {
		t.Error("the damage is not reported")
	}
	if b := Watch(dir, slog.New(slog.DiscardHandler)).Get(); len(b.Admitted) > 0 {
		t.Errorf("it admits %v", b.Admitted)
	}
}

func TestOverviewNamesWhoseAdmissionIsMissing(t *testing.T) {
	a, b, c, d, gone, newcomer := server("a"), server("b"), server("c"), server("d"), server("gone"), server("new")
	circle := followrpc.Circle{
		Endorsers: []ledger.Server{a, b, c, d}, Quorum: 3, Vaults: 2, Candidates: []ledger.Server{gone}, Unseated: []ident.PublicKey{gone.Operator},
	}
	invented := followrpc.Circle{Endorsers: []ledger.Server{d}, Quorum: 9, Vaults: 9}
	report := func(s ledger.Server, c followrpc.Circle, admitted ...ledger.Server) Report {
		return Report{Server: s, Admissions: followrpc.Admissions{Admitted: admitted, Circles: []followrpc.Circle{c}}}
	}
	reports := []Report{report(a, circle, newcomer), report(b, circle, newcomer), report(c, circle), report(newcomer, invented)}
	o := Summarize(reports, []ledger.Server{a, b, c, newcomer})
	if !o.Following || len(o.Waiting) != 1 || len(o.Unseated) != 1 {
		t.Fatalf("%+v", o)
	}
	missing := []Operator{{Key: c.Operator, Name: "c"}, {Key: d.Operator, Name: "d", Silent: true}}
	if w := o.Waiting[0]; w.Lacking != 2 || w.Needed != 1 || len(w.AdmittedBy) != 2 || !slices.Equal(w.Missing, missing) {
		t.Errorf("%+v", w)
	}
	reports[2] = report(c, circle, newcomer)
	if w := Summarize(reports, nil).Waiting[0]; w.Vaults != 2 || w.Lacking != 0 || len(w.Missing) > 0 {
		t.Errorf("with a quorum: %+v", w)
	}
}

func TestWhichServersOfAKnownOperatorWait(t *testing.T) {
	a, b, c, d := server("a"), server("b"), server("c"), server("d")
	second, rebuilt, moved := d, d, d
	second.Node = ledgertest.Key("second node").Public()
	second.Certified = ledgertest.Key("second vote key").Public()
	rebuilt.Certified = ledgertest.Key("rebuilt vote key").Public()
	moved.Zone = "west"
	circles := []followrpc.Circle{{Endorsers: []ledger.Server{a, b, c, d}, Quorum: 3, Vaults: 1}}
	for name, test := range map[string]struct {
		running  []Report
		admitted ledger.Server // by a
		waits    ledger.Server
		purpose  Purpose
		needed   int
	}{
		"both stay":            {running: []Report{{Server: d}, {Server: second}}},
		"the second leaves":    {running: []Report{{Server: d}, {Server: second, Leaves: true}}, admitted: second},
		"the voter leaves":     {running: []Report{{Server: d, Leaves: true}, {Server: second}}, waits: second, purpose: ToVote, needed: 3},
		"the voter is silent":  {running: []Report{{Server: second}}, waits: second, purpose: ToVote, needed: 3},
		"a member has begun":   {running: []Report{{Server: d}, {Server: second}}, admitted: second, waits: second, purpose: ToVote, needed: 2},
		"the voter is rebuilt": {running: []Report{{Server: second}, {Server: rebuilt}}, waits: rebuilt, purpose: ToEnter, needed: 3},
		"the zone is new":      {running: []Report{{Server: moved}}, admitted: d, waits: moved, purpose: ToChangeZone, needed: 3},
	} {
		reports := append([]Report{{Server: a, Admitted: []ledger.Server{test.admitted}, Circles: circles}, {Server: b}, {Server: c}}, test.running...)
		var all []ledger.Server
		for _, r := range reports {
			all = append(all, r.Server)
		}
		o := Summarize(reports, all)
		w, _ := o.Of(d.Operator)
		if len(o.Waiting) > 1 || w.Server != test.waits || w.Purpose != test.purpose || w.Needed != test.needed {
			t.Errorf("%s: %+v", name, o.Waiting)
		}
	}
}

func TestOnlyANewZoneOrRenewalChangesAnAdmissionsTime(t *testing.T) {
	dir, start, cafe := nodeFolder(t), ledgertest.Start(), server("cafe")
	want := func(hour time.Duration) {
		t.Helper()
		b, err := Read(dir)
		must(t, err)
		if since, _ := b.Admits(cafe); !since.Equal(start.Add(hour)) || !slices.Equal(b.Servers(), []ledger.Server{cafe}) {
			t.Errorf("%+v", b)
		}
	}
	must(t, Admit(dir, cafe, start))
	must(t, Admit(dir, cafe, start.Add(time.Hour)))
	want(0)
	cafe.Zone = "west"
	must(t, Admit(dir, cafe, start.Add(2*time.Hour)))
	want(2 * time.Hour)
	must(t, AdmitAnew(dir, cafe, start.Add(3*time.Hour)))
	want(3 * time.Hour)
}
