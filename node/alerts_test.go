package node

import (
	"errors"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node/identity"
	"holdfast/node/members"
	"holdfast/node/nodeconfig"
	"holdfast/node/nodetest"
	"holdfast/node/policy"
	"holdfast/node/upkeep"
	"holdfast/node/volume"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/shardrpc"
	"holdfast/store/probe"
)

// Each trouble has its category and its severity, and lasts as long as it stands.
func TestAlerts(t *testing.T) {
	t.Parallel()
	now := ledgertest.Start()
	well := func() Status {
		return Status{
			State: StateServing, Started: now.Add(-time.Hour), Expires: now.Add(identity.CertificateLife), Peers: 3,
			Volumes: []volume.Status{{Name: "main", State: StateServing, Capacity: 100, Free: 50}},
		}
	}
	for name, c := range map[string]struct {
		edit     func(*Status)
		category string
		severity Severity
	}{
		"well":              {func(*Status) {}, "", ""},
		"paused":            {func(s *Status) { s.State = StatePaused }, "volume", Critical},
		"draining":          {func(s *Status) { s.State = StateDraining }, "state", Info},
		"away":              {func(s *Status) { s.State = StateAway }, "state", Info},
		"clock":             {func(s *Status) { s.Doubt = "it has jumped" }, "clock", Critical},
		"a month left":      {func(s *Status) { s.Expires = now.Add(ledger.Notice) }, "", ""},
		"less than a month": {func(s *Status) { s.Expires = now.Add(ledger.Notice - time.Second) }, "certificate", Warning},
		"less than a week":  {func(s *Status) { s.Expires = now.Add(expiresSoon - time.Second) }, "certificate", Critical},
		"expired":           {func(s *Status) { s.Expires = now }, "certificate", Critical},
		"a clock that is years ahead": {func(s *Status) {
			s.Expires, s.Skew, s.ClockBad = now.Add(-time.Hour), (2 * identity.CertificateLife).Seconds(), true
		}, "", ""},
		"expired, and a clock of 1970": {func(s *Status) {
			s.Expires, s.Skew, s.ClockBad = now.Add(time.Hour), -50*identity.CertificateLife.Seconds(), true
		}, "certificate", Critical},
		"corrupt shards":     {func(s *Status) { s.Volumes[0].Damaged = 1 }, "disk", Warning},
		"one volume of two":  {func(s *Status) { s.Volumes = append(s.Volumes, volume.Status{Name: "b", State: StatePaused}) }, "volume", Warning},
		"nearly full":        {func(s *Status) { s.Volumes[0].Free = 4 }, "space", Warning},
		"alone":              {func(s *Status) { s.Peers = 0 }, "network", Critical},
		"alone at the start": {func(s *Status) { s.Peers, s.Started = 0, now }, "", ""},
	} {
		n := &Node{now: func() time.Time { return now }, config: nodeconfig.Config{Bootstrap: []string{nodetest.SomeNode}}, policy: nodetest.Policy(t, nodeconfig.Config{}, ledgertest.Start)}
		s := well()
		c.edit(&s)
		got := n.alerts(s)
		if c.category == "" && len(got) > 0 || c.category != "" && (len(got) != 1 || got[0].Category != c.category || got[0].Severity != c.severity || !got[0].Since.Equal(now)) {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

// An alert keeps its beginning while its figures change, and the log hears of it once.
func TestAlertsAreSaidOnce(t *testing.T) {
	t.Parallel()
	var a alarms
	now := ledgertest.Start()
	first := a.date([]Alert{{Severity: Info, Category: "state"}, {Severity: Critical, Category: "clock", Text: "an hour"}}, now)
	if first[0].Category != "clock" || len(a.fresh(first)) != 2 {
		t.Fatalf("%+v", first)
	}
	again := a.date([]Alert{{Severity: Critical, Category: "clock", Text: "two hours"}}, now.Add(time.Hour))
	if !again[0].Since.Equal(now) || len(a.fresh(again)) != 0 {
		t.Errorf("%+v", again)
	}
	a.date(nil, now.Add(2*time.Hour))
	back := a.date([]Alert{{Severity: Critical, Category: "clock"}}, now.Add(3*time.Hour))
	if !back[0].Since.Equal(now.Add(3*time.Hour)) || len(a.fresh(back)) != 1 {
		t.Errorf("%+v", back)
	}
}

// What is wrong with a second volume is news, although the first is away already.
func TestAlertsTellVolumesApart(t *testing.T) {
	t.Parallel()
	var a alarms
	now := ledgertest.Start()
	away := func(names ...string) (s Status) {
		for _, name := range names {
			s.Volumes = append(s.Volumes, volume.Status{Name: name, State: StatePaused})
		}
		return s
	}
	if first := a.fresh(a.date(ofDisk(away("b")), now)); len(first) != 1 {
		t.Fatalf("%+v", first)
	}
	both := a.date(ofDisk(away("b", "c")), now.Add(time.Hour))
	if second := a.fresh(both); len(second) != 1 || second[0].about != "c" || !both[0].Since.Equal(now) {
		t.Errorf("%+v of %+v", second, both)
	}
}

// Whether a node can be reached is judged by what several others say.
func TestWayIn(t *testing.T) {
	t.Parallel()
	told := []string{"/ip4/192.0.2.7/tcp/4710/p2p/12D3"}
	seen := []string{"192.0.2.7"}
	for name, c := range map[string]struct {
		reached, asked int
		seen, told     []string
		want           Result
	}{
		"nobody answers":     {0, 0, nil, told, Skipped},
		"all get through":    {3, 3, seen, told, Good},
		"some":               {1, 3, seen, told, Dubious},
		"none":               {0, 3, seen, told, Bad},
		"at another address": {3, 3, []string{"203.0.113.9"}, told, Dubious},
		"by a name":          {3, 3, []string{"203.0.113.9"}, []string{"/dns4/node.example/tcp/1/p2p/12D3"}, Good},
	} {
		if got := judgeWayIn(c.reached, c.asked, c.seen, "port 1: no answer", c.told); got.Result != c.want {
			t.Errorf("%s: %+v", name, got)
		}
	}
	if Worst([]Finding{good("a", ""), dubious("b", remedy.Remedy{}, ""), skipped("c", "")}) != Dubious || Worst([]Finding{dubious("b", remedy.Remedy{}, ""), bad("d", remedy.Remedy{}, "")}) != Bad {
		t.Error("the worst of several")
	}
}

// A node that offers more than its file system has is told so, and what is on the volume
// already is no part of that.
func TestRoom(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		free, room int64
		want       Result
	}{
		"enough":                  {100 << 30, 99 << 30, Good},
		"a full volume":           {volume.ReservedBytes, 0, Good},
		"more than is free":       {100 << 30, 100<<30 + 1, Dubious},
		"none for the ledgers":    {volume.ReservedBytes - 1, 0, Bad},
		"a system that says none": {math.MaxInt64, 1 << 40, Dubious},
	} {
		if got := judgeRoom(c.free, c.room); got.Result != c.want {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

// A quota of a few bytes is taken as it is, as by earlier versions, and its operator told.
func TestAlertOfAQuotaWithoutUnit(t *testing.T) {
	t.Parallel()
	for quota, want := range map[int64]int{0: 0, 1: 1, 500: 1, 50_000_000: 0} {
		if got := ofQuota(quota); len(got) != want {
			t.Errorf("%d: %+v", quota, got)
		}
	}
}

// An absence goes before draining in the status, which gives its reason.
func TestStateOfAnAbsence(t *testing.T) {
	t.Parallel()
	now := ledgertest.Start()
	i := policy.Intent{Draining: now, Away: policy.Absence{Until: now.Add(time.Hour), Reason: "a new fan"}}
	if state, reason := intendedState(i, now); state != StateAway || !strings.Contains(reason, "a new fan") {
		t.Errorf("%s %s", state, reason)
	}
}

func TestAlertOfIllCodedSegments(t *testing.T) {
	t.Parallel()
	ill := []upkeep.IllCodedStatus{{Vault: "v", Segment: "s", Lane: "l"}}
	if alerts := ofSegments(Status{IllCoded: ill}); len(alerts) != 1 || alerts[0].Severity != Warning {
		t.Errorf("alerts %v", alerts)
	}
}

// The first member that loses its votes raises an alert at the others, which says how many
// more may, and one at itself. A member that is being brought in raises none.
func TestAlertsOfLostVotes(t *testing.T) {
	t.Parallel()
	ch := ledgertest.NewVault("bench", 8).Charter
	var l members.LostVotes
	at := func(i int) members.Voter { return members.Voter{Vault: ch.ID(), Vote: ch.Members[i].Vote} }
	alerts := func(own bool) []Alert {
		v := l.Status(ch, ch.Members[0].Operator, own)
		if len(v.Lost) == 0 {
			return nil
		}
		s := Status{Name: ch.Members[0].Name, Vaults: []VaultStatus{{Vault: "v", Voters: &v}, {Vault: "well"}}}
		if found := examineVotes(s); len(found) != len(v.Lost) || found[0].Result != Dubious {
			t.Errorf("the doctor finds %+v", found)
		}
		return ofVotes(s)
	}
	if l.Note(at(1), nodetest.ErrNoAnswer) || len(alerts(false)) > 0 {
		t.Error("a silent member has lost its votes")
	}
	if !l.Note(at(1), ledgerrpc.ErrUnknownVault) || len(alerts(false)) > 0 {
		t.Error("a member that does not know the vault yet has lost its votes, or is not asked again")
	}
	if l.Note(at(1), nil); len(alerts(false)) > 0 {
		t.Error("a member that signs has lost its votes")
	}
	for i, c := range []struct {
		err      error
		own      bool
		severity Severity
		text     string
	}{
		{ledgerrpc.ErrForgotten, false, Warning, "1 of 8 operators of vault v have lost their votes (" + ch.Members[1].Name + "), and no backup is possible once 3 have"},
		{ledgerrpc.ErrForgotten, false, Warning, "2 of 8 operators"},
		{ledgerrpc.ErrForgotten, false, Critical, "no backup is possible any more"},
		{ledger.ErrNotMember, true, Critical, "this node has lost its votes"},
	} {
		l.Note(at(i+1), c.err)
		got := alerts(c.own)
		if len(got) <= i || got[0].Severity != c.severity || !strings.Contains(got[0].Text, c.text) || !strings.Contains(got[0].Remedy.String(), "vault change --renew") {
			t.Errorf("%d lost: %+v", i+1, got)
		}
	}
}

// One lost disk is one alert, however many vaults it affects, and names the vault that is worst off.
func TestLostVotesOfManyVaultsAreOneAlert(t *testing.T) {
	t.Parallel()
	s := Status{Name: "op-1"}
	for range 50 {
		s.Vaults = append(s.Vaults, VaultStatus{Vault: "large", Voters: &members.VotersStatus{Members: 8, Quorum: 6, Lost: []string{"op-4"}}})
	}
	s.Vaults[20] = VaultStatus{Vault: "small", Voters: &members.VotersStatus{Members: 3, Quorum: 3, Lost: []string{"op-4"}}}
	got := ofVotes(s)
	const want = "op-4 has lost its votes in 50 vaults: 1 of 3 operators of vault small"
	if len(got) != 1 || got[0].Severity != Critical || !strings.HasPrefix(got[0].Text, want) {
		t.Fatalf("%d alerts: %+v", len(got), got)
	}
	s.Vaults = s.Vaults[1:]
	if later := ofVotes(s); later[0].key() != got[0].key() {
		t.Error("the alert counts as a new one after one vault has renewed its keys")
	}
}

// Law: a disk that takes no writes is offered to nobody and refuses as if it were absent, it is
// named with what to do, and what is on it is served; all of that ends with the fault.
func TestDiskTakesNoWrites(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	b.Volume.Probes = volume.NewProbes(b.Log)
	s, g := b.Session(), nodetest.Segment(t, 100_000, 1)
	b.MustPut(s, g, 0)
	tmp := filepath.Join(b.Dir(), "tmp")
	must(t, os.Rename(tmp, tmp+".away"))
	must(t, os.WriteFile(tmp, nil, 0o600)) // every write to it fails
	must(t, b.Volume.ProbeDisks(t.Context()))
	if f := b.Volume.Probes.Fault(b.Dir()); f == nil || f.Kind != probe.Failing {
		t.Fatalf("%+v", f)
	}
	v := b.State(nodeconfig.MainVolume)
	alerts := ofDisk(Status{State: StateServing, Volumes: []volume.Status{v}})
	if v.State != volume.StateServing || v.Fault == "" || v.Free != 0 || len(alerts) == 0 || alerts[0].Category != "disk" || alerts[0].Severity != Critical || alerts[0].Remedy.IsZero() {
		t.Errorf("%+v, %+v", v, alerts)
	}
	if err := nodetest.Put(t.Context(), s, nodetest.Nonce, nodetest.Segment(t, 100_000, 2), 0); !errors.Is(err, shardrpc.ErrPaused) || errors.Is(err, shardrpc.ErrFull) {
		t.Error("put:", err)
	}
	if info, err := s.Info(t.Context()); err != nil || !info.Failing {
		t.Errorf("info: %+v, %v", info, err)
	}
	b.WantShard(s, g)
	must(t, os.Remove(tmp))
	must(t, os.Rename(tmp+".away", tmp))
	must(t, b.Volume.ProbeDisks(t.Context()))
	if v := b.State(nodeconfig.MainVolume); v.Fault != "" || v.Free == 0 {
		t.Errorf("it is over: %+v", v)
	}
	b.MustPut(s, nodetest.Segment(t, 100_000, 2), 0)
}

func TestDoctorWarnsOfFewInodes(t *testing.T) {
	t.Parallel()
	for free, want := range map[int64]int{10_229: 1, 16_384: 0, 1<<63 - 1: 0} {
		if got := judgeInodes(free, 16_384); len(got) != want {
			t.Errorf("%d inodes: %v", free, got)
		}
	}
}

func TestWarningsAboutSpaceNameTheLargestUser(t *testing.T) {
	t.Parallel()
	const gb = 1 << 30
	for name, c := range map[string]struct {
		free, left int64
		warns      bool
	}{
		"there is room":           {30 * gb, 20 * gb, false},
		"the kept room is near":   {12 * gb, 2 * gb, true},
		"the node is nearly full": {2 * gb, 0, true},
		"its vault is allowed":    {12 * gb, math.MaxInt64, false},
	} {
		main := volume.Status{Name: nodeconfig.MainVolume, State: volume.StateServing, Capacity: 100 * gb, Used: 100*gb - c.free, Free: c.free, DiskFree: 500 * gb}
		s := Status{Capacity: 100 * gb, Free: c.free, Volumes: []volume.Status{main}, largest: policy.LargestUser{Label: "cafe", Bytes: 60 * gb, Left: c.left}}
		alerts := append(ofDisk(s), ofKeptRoom(s)...)
		names := len(alerts) == 1 && strings.Contains(alerts[0].Text, "cafe uses the most")
		if names != c.warns || len(alerts) > 1 {
			t.Errorf("%s: %+v", name, alerts)
		}
	}
}
