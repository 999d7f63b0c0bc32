//go:build slow

package news

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/deletion/requeststest"
	"holdfast/vault/replica/history"
	"holdfast/vault/replica/releases"
	"holdfast/vault/replica/replicatest"
)

// told is a chronicle of a vault in which a request to delete has come so far.
func told(state ledger.CaseState, now time.Time, released ...ident.CID) Chronicle {
	start := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	request := ledger.Request{Kind: ledger.RequestRelease, Clock: ledger.Millis(start)}
	second := ledgertest.NewVault("news", 1).Charter // has a name, which the request has not
	second.Number, second.Cooling, second.Trash = 2, int64(14*requeststest.Day/time.Second), int64(30*requeststest.Day/time.Second)
	return Chronicle{
		Charters: []ledger.Charter{{Number: 1}, second},
		Owner: []history.Link{
			{CID: ident.SumRaw([]byte("a")), Entry: ledger.Entry{Kind: ledger.KindEnrol, Height: 1}},
			{CID: ident.SumRaw([]byte("b")), Entry: ledger.Entry{Kind: ledger.KindRevoke, Height: 2}},
			{CID: ident.SumRaw([]byte("c")), Entry: ledger.Entry{Kind: ledger.KindCharter, Height: 3}},
		},
		Device: func(history.Link) string { return "laptop" },
		Cases: []requests.Case{{
			Request: request, State: state, Quorum: 1, Members: 1, Views: []requests.CaseView{{First: start}}, Releases: released,
			Approvals: []requests.Voice{{Name: "anna", Time: start}},
		}},
		Released: func(ident.CID) (time.Time, ident.CID) { return start.Add(14 * requeststest.Day), second.CID() },
		Now:      now,
	}
}

func kindsOf(all []News) (out []NewsKind) {
	for _, n := range all {
		out = append(out, n.Kind)
	}
	slices.Sort(out)
	return out
}

// Everything that has happened is told; what was seen is not told again; and before a
// cooling-off or a trash time ends it is told once more.
func TestNewsAreToldUntilSeen(t *testing.T) {
	day := 24 * time.Hour
	start := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	release := ident.SumRaw([]byte("release"))
	file := SeenFile(filepath.Join(t.TempDir(), "deeper", "seen"))
	if err := file.write(&seenNews{Begun: true}); err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		what  string
		c     Chronicle
		first NewsKind
		want  []NewsKind
	}{
		{"asked", told(ledger.StateCooling, start.Add(day)), NewsRequest, []NewsKind{NewsApproval, NewsCharter, NewsEnrolled, NewsRequest, NewsRevoked}},
		{"nothing new", told(ledger.StateCooling, start.Add(2*day)), "", nil},
		{"nearly over", told(ledger.StateCooling, start.Add(12*day)), NewsLastLook, []NewsKind{NewsLastLook}},
		{"carried out", told(ledger.StateCertified, start.Add(15*day), release), NewsRelease, []NewsKind{NewsRelease}},
		{"nearly gone", told(ledger.StateCertified, start.Add(42*day), release), NewsLastLook, []NewsKind{NewsLastLook}},
		{"gone", told(ledger.StateCertified, start.Add(60*day), release), "", nil},
	} {
		list, err := file.Unseen(step.c.News())
		if err != nil || !slices.Equal(kindsOf(list), step.want) || len(list) > 0 && list[0].Kind != step.first {
			t.Errorf("%s: %v, %v", step.what, kindsOf(list), err)
		}
		if err := file.Add(list); err != nil {
			t.Fatal(err)
		}
	}
}

// A machine that looks for the first time is told what can still be stopped, and not the past.
func TestFirstLookAtNews(t *testing.T) {
	start := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	file := SeenFile(filepath.Join(t.TempDir(), "seen"))
	for range 2 {
		list, err := file.Unseen(told(ledger.StateCooling, start).News())
		if err != nil || !slices.Equal(kindsOf(list), []NewsKind{NewsRequest}) || !list[0].Until.Equal(start.Add(14*24*time.Hour)) {
			t.Errorf("%+v, %v", list, err)
		}
	}
}

// A watch that cannot see the vault says so once a day, whatever ended it in between.
func TestBlindWatch(t *testing.T) {
	day, start := 24*time.Hour, time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	file := SeenFile(filepath.Join(t.TempDir(), "seen"))
	blind := func(after time.Duration, want time.Time) {
		t.Helper()
		since, err := file.Blind(start.Add(after), day)
		if err != nil || !since.Equal(want) {
			t.Errorf("after %v: since %v, %v", after, since, err)
		}
	}
	blind(0, time.Time{}) // begins to count
	blind(day-time.Second, time.Time{})
	blind(day, start)
	if err := file.ToldBlind(start.Add(day)); err != nil {
		t.Fatal(err)
	}
	blind(day+time.Hour, time.Time{})
	blind(2*day, start)
	if err := file.Looked(start.Add(3 * day)); err != nil {
		t.Fatal(err)
	}
	blind(3*day+time.Hour, time.Time{})
	if list, err := file.Unseen([]News{{ID: "old", Kind: NewsEnrolled, Time: start.Add(-day)}}); err != nil || len(list) != 0 {
		t.Errorf("the past is told: %v, %v", kindsOf(list), err)
	}
}

// What was not passed on stays news, also if something newer was, and if the file is damaged or
// cannot be written.
func TestNothingUnseenIsLost(t *testing.T) {
	start := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	all := told(ledger.StateCooling, start).News()
	path := filepath.Join(t.TempDir(), "seen")
	file := SeenFile(path)
	if err := file.write(&seenNews{Begun: true}); err != nil {
		t.Fatal(err)
	}
	newest := slices.IndexFunc(all, func(n News) bool { return n.Kind == NewsRevoked })
	if err := file.Add(all[newest : newest+1]); err != nil {
		t.Fatal(err)
	}
	if list, err := file.Unseen(all); err != nil || len(list) != len(all)-1 {
		t.Errorf("after one of %d: %v, %v", len(all), kindsOf(list), err)
	}
	if err := os.WriteFile(path, []byte("damaged"), 0o600); err != nil {
		t.Fatal(err)
	}
	if list, err := file.Unseen(all); err != nil || len(list) != len(all) {
		t.Errorf("damaged: %v, %v", kindsOf(list), err)
	}
	if err := file.Add(all); err != nil {
		t.Errorf("a damaged file stays damaged: %v", err)
	}
	if list, err := file.Unseen(all); err != nil || len(list) > 0 {
		t.Errorf("after all: %v, %v", kindsOf(list), err)
	}
	if list, _ := SeenFile(filepath.Join(path, "below")).Unseen(all); len(list) != len(all) {
		t.Errorf("not writable: %v", kindsOf(list))
	}
}

// What the charter lets pass every night is no news.
func TestRoutineExpiryIsNoNews(t *testing.T) {
	c := told(ledger.StateCertified, time.Date(2026, 1, 2, 0, 0, 0, 0, time.UTC), ident.SumRaw([]byte("release")))
	c.Cases[0].Request.Kind, c.Cases[0].Request.By = ledger.RequestExpiry, ledgertest.Key("shop").Public()
	if got := kindsOf(c.News()); !slices.Equal(got, []NewsKind{NewsCharter, NewsEnrolled, NewsRevoked}) {
		t.Errorf("%v", got)
	}
	c.Cases[0].Request.By = c.Charters[0].Owner
	if got := kindsOf(c.News()); !slices.Contains(got, NewsRelease) {
		t.Errorf("requested by the owner: %v", got)
	}
}

// Where a device makes no snapshots any more, no policy finds something to let go of every night:
// who takes what is left of that machine does not go unnoticed.
func TestExpiryOfASilentDeviceIsNews(t *testing.T) {
	v := ledgertest.NewVault("news", 1)
	c := v.Draft("news")
	c.Expiry.After = int64(90 * requeststest.Day / time.Second)
	signed, err := ledger.SignCharter(v.Owner, c)
	if err != nil {
		t.Fatal(err)
	}
	chain, err := ledger.NewChain(signed)
	if err != nil {
		t.Fatal(err)
	}
	v.Signed, v.Charter = signed, chain.Current()
	device, start := ledgertest.Key("shop").Public(), ledgertest.Start()
	old, last, release := ident.SumDagCBOR([]byte("old")), ident.SumDagCBOR([]byte("last")), ident.SumDagCBOR([]byte("release"))
	asked := v.Request(ledgertest.Key("shop"), ledger.RequestExpiry, old)
	request, err := ledger.VerifyRequest(asked, v.ID())
	if err != nil {
		t.Fatal(err)
	}
	for after, want := range map[time.Duration][]NewsKind{89 * requeststest.Day: nil, 91 * requeststest.Day: {NewsRelease, NewsRequest}} {
		s := New(replicatest.New(t, v))
		s.Options.Now = func() time.Time { return start.Add(after) }
		s.History.Lanes[device] = []history.Link{
			{CID: old, Entry: ledger.Entry{Lane: device, Kind: ledger.KindSnapshot}, Time: start.Add(-requeststest.Day)},
			{CID: last, Entry: ledger.Entry{Lane: device, Kind: ledger.KindSnapshot, Clock: ledger.Millis(start)}, Time: start},
		}
		s.Releases.Certs[release] = &releases.Release{Content: ledger.Release{Vault: v.ID(), Charter: v.ID(), Request: request.CID()}, Certified: start.Add(after)}
		s.Releases.Requests[request.CID()] = asked
		s.Releases.Conclude()
		got := kindsOf(s.chronicle([]requests.Case{{Request: request, State: ledger.StateCertified, Releases: []ident.CID{release}}}).News())
		if !slices.Equal(got, want) {
			t.Errorf("after %v: %v", after, got)
		}
	}
}

// A member that lies about when it began to wait does not put off the last look.
func TestLastLookDespiteALiar(t *testing.T) {
	start := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	c := told(ledger.StateCooling, start.Add(12*requeststest.Day))
	k := &c.Cases[0]
	k.Members, k.Quorum = 4, 3
	k.Views = []requests.CaseView{{First: start}, {First: start}, {First: start.Add(1000 * requeststest.Day)}} // the fourth is away
	if list := c.News(); !slices.ContainsFunc(list, func(n News) bool { return n.Kind == NewsLastLook && n.Until.Equal(start.Add(14*requeststest.Day)) }) {
		t.Errorf("%v", kindsOf(list))
	}
}

// A charter that comes after a release does not put off the last look at it: members take nothing
// back after the time that they have promised.
func TestLastLookDespiteALaterCharter(t *testing.T) {
	start := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	c := told(ledger.StateCertified, start.Add(42*requeststest.Day), ident.SumRaw([]byte("release")))
	later := ledgertest.NewVault("later", 1).Charter
	later.Number, later.Trash = 3, int64(300*requeststest.Day/time.Second)
	c.Charters = append(c.Charters, later)
	if list := c.News(); !slices.ContainsFunc(list, func(n News) bool { return n.Kind == NewsLastLook && n.Until.Equal(start.Add(44*requeststest.Day)) }) {
		t.Errorf("%v", kindsOf(list))
	}
}

// A machine that has joined is told what happened between that and its first look.
func TestFirstLookAfterJoining(t *testing.T) {
	start := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	file := SeenFile(filepath.Join(t.TempDir(), "seen"))
	if err := file.write(&seenNews{Owner: 1, Joined: ledger.Millis(start.Add(requeststest.Day))}); err != nil {
		t.Fatal(err)
	}
	c := told(ledger.StateCertified, start.Add(60*requeststest.Day), ident.SumRaw([]byte("release")))
	list, err := file.Unseen(c.News())
	if err != nil || !slices.Equal(kindsOf(list), []NewsKind{NewsCharter, NewsRelease, NewsRevoked}) {
		t.Errorf("%v, %v", kindsOf(list), err)
	}
}

// The last look at a rescue comes before the end of its own, longer wait.
func TestLastLookAtARescue(t *testing.T) {
	start := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	end := start.Add(told(ledger.StateCooling, start).Charters[1].RescueWait())
	for now, want := range map[time.Time]bool{start.Add(13 * requeststest.Day): false, end.Add(-requeststest.Day): true} {
		c := told(ledger.StateCooling, now)
		c.Cases[0].Request.Losses = make([]ledger.LossProof, 1)
		list := c.News()
		i := slices.IndexFunc(list, func(n News) bool { return n.Kind == NewsLastLook })
		if i >= 0 != want || want && !list[i].Until.Equal(end) {
			t.Errorf("on %v: %v", now, kindsOf(list))
		}
	}
}
