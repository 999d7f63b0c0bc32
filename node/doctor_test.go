package node

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"slices"
	"strings"
	"syscall"
	"testing"

	"holdfast/ledger/ledgertest"
	"holdfast/node/nodeconfig"
	"holdfast/node/nodetest"
	"holdfast/node/volume"
	"holdfast/node/wayin"
	"holdfast/p2p"
	"holdfast/store/probe"
)

func TestDoctorNamesWhyBootstrapFails(t *testing.T) {
	t.Parallel()
	first := start(t, newNode(t, "one"), ledgertest.Start)
	bare, _, _ := strings.Cut(first.host.Addrs()[0], "/p2p/")
	wrong := p2p.JoinAddr(bare, ledgertest.Key("absent").Public())
	second := start(t, newNode(t, "two", wrong), ledgertest.Start)
	nodetest.Until(t, "doctor names the wrong ID", func() bool {
		return slices.ContainsFunc(second.examineNetwork(t.Context()), func(f Finding) bool {
			return f.Result == Bad && strings.Contains(f.Text, "another node answers there")
		})
	})
	stranger := &Node{config: nodeconfig.Config{Network: "elsewhere"}}
	nodetest.Until(t, "doctor names the other network", func() bool {
		return strings.Contains(stranger.examineBootstrap(t.Context(), first.host.Addrs()[0]).Text, fmt.Sprintf("belongs to network %q", ledgertest.Network))
	})
}

func TestDoctorFindsPortsInUse(t *testing.T) {
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer l.Close()
	free, used := "/ip4/127.0.0.1/tcp/0", fmt.Sprint("/ip4/127.0.0.1/tcp/", l.Addr().(*net.TCPAddr).Port)
	for key, c := range map[string]nodeconfig.Config{
		"listen": {Listen: []string{free, used}, Admin: "127.0.0.1:0"},
		"admin":  {Listen: []string{free}, Admin: l.Addr().String()},
	} {
		if f := examinePorts(c, true); f.Result != Bad || !strings.Contains(f.Hint, key) {
			t.Errorf("%s: %+v", key, f)
		}
	}
	if f := examinePorts(nodeconfig.Config{Listen: []string{used, "/ip4/0.0.0.0/tcp/4710"}}, false); f.Result != Good {
		t.Errorf("loopback beside another address: %+v", f)
	}
}

func TestAnAddedVolumeEndsTheAdviceToAddOne(t *testing.T) {
	t.Parallel()
	const gib = 1 << 30
	sized := func(name string, used int64) volume.Status {
		return volume.Status{Name: name, State: StateServing, Capacity: gib, Used: used, Free: gib - used, DiskFree: 100 * gib}
	}
	for _, c := range []struct {
		main, extra int64
		severity    Severity
		advice      string
	}{{gib, gib, Warning, "holdfast node volume resize main --size 2147MB"}, {gib, 0, Warning, "holdfast node volume drain main"}, {0, gib, Info, "other volumes"}} {
		s := Status{Volumes: []volume.Status{sized("main", c.main), sized("extra", c.extra)}}
		alerts, found := ofDisk(s), examineSpace(s)
		if len(alerts) == 0 || alerts[0].Severity != c.severity || !strings.Contains(alerts[0].Remedy.String(), c.advice) {
			t.Errorf("%+v: the alerts are %+v", c, alerts)
		}
		if warns := len(found) > 0; warns != (c.severity == Warning) {
			t.Errorf("%+v: doctor finds %+v", c, found)
		}
	}
}

func TestAlertAndDoctorAgreeOnSpace(t *testing.T) {
	t.Parallel()
	const gib = 1 << 30
	for _, c := range []struct {
		used, disk int64
		advice     string
	}{{0, gib, "lower"}, {99 * gib, gib / 2, "lower"}, {99 * gib, 50 * gib, "raise"}} {
		v := volume.Status{Name: "main", State: StateServing, Capacity: 100 * gib, Used: c.used, DiskFree: c.disk, Free: min(100*gib-c.used, c.disk-volume.ReservedBytes)}
		found := append(examineSpace(Status{Volumes: []volume.Status{v}}), judgeRoom(c.disk, v.Capacity-v.Used))
		if alerts := ofSpace(v, nil); len(alerts) != 1 || !strings.Contains(alerts[0].Remedy.String(), c.advice) || !strings.Contains(found[0].Hint, c.advice) {
			t.Errorf("%+v: %+v, %+v", c, alerts, found)
		}
	}
}

func TestRawErrorsStayInTheDetail(t *testing.T) {
	t.Parallel()
	const raw = "/raw/path"
	err := &fs.PathError{Op: "open", Path: raw, Err: syscall.EIO}
	fault := &probe.Fault{Kind: probe.Failing, Err: err}
	alerts := slices.Concat(
		ofState(Status{State: StatePaused, Reason: err.Error(), why: err}),
		ofDisk(Status{Volumes: []volume.Status{{State: volume.StatePaused, Reason: err.Error(), Err: err}, {State: StateServing, Fault: fault.Error(), Err: fault}}}),
		ofNetwork(Status{refusals: 1, refusal: raw}, nil),
		ofReach(Status{Reach: ReachStatus{State: "shut", Router: raw}, wayIn: wayin.Report{Why: raw}}),
		[]Alert{ofPolicyFile(errors.New(raw))},
	)
	if len(alerts) != 6 {
		t.Fatalf("%+v", alerts)
	}
	for _, a := range alerts {
		if strings.Contains(a.Text+a.Remedy.String(), raw) || !strings.Contains(a.Detail, raw) || a.Remedy.IsZero() {
			t.Errorf("%+v", a)
		}
	}
}

func TestLocalAddrs(t *testing.T) {
	t.Parallel()
	key := ledgertest.Key("node").Public()
	told := []string{p2p.JoinAddr("/ip4/192.0.2.7/tcp/99", key)}
	for listen, want := range map[string]string{
		"/ip4/0.0.0.0/tcp/4710": "/ip4/127.0.0.1/tcp/4710", "/ip6/::/tcp/4710": "/ip6/::1/tcp/4710",
		"/ip4/10.0.0.2/tcp/4710": "/ip4/10.0.0.2/tcp/4710", "/ip4/0.0.0.0/tcp/0": "/ip4/127.0.0.1/tcp/99",
	} {
		if got := localAddrs(nodeconfig.Config{Listen: []string{listen}}, told, key); !slices.Equal(got, []string{p2p.JoinAddr(want, key)}) {
			t.Errorf("%s: %v", listen, got)
		}
	}
}
