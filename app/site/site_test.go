//go:build slow

package site

import (
	"errors"
	"math"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"holdfast/node"
	"holdfast/node/nodeconfig"
	"holdfast/node/participants"
	"holdfast/node/volume"
)

func TestScopeOf(t *testing.T) {
	for addrs, want := range map[string]Scope{
		"": Machine,
		"/ip4/127.0.0.1/tcp/1 /ip6/::1/tcp/1 /dns4/localhost/tcp/1":        Machine,
		"/ip4/127.0.0.1/tcp/1 /ip4/192.168.1.2/tcp/1":                      Local,
		"/ip4/100.64.0.9/tcp/1 /ip6/fd00::1/tcp/1 /ip6/fe80::1/tcp/1":      Local,
		"/ip4/10.0.0.2/tcp/1 /ip4/203.0.113.1/tcp/1/p2p/RELAY/p2p-circuit": Internet,
		"/dns4/node.example.net/tcp/1":                                     Internet,
	} {
		if got := ScopeOf(strings.Fields(addrs)); got != want {
			t.Errorf("%q: %s", addrs, got)
		}
	}
}

func TestShutIsNoVerdictAtFirst(t *testing.T) {
	private, public := []string{"/ip4/10.0.0.2/tcp/1"}, []string{"/ip4/203.0.113.1/tcp/1"}
	for _, c := range []struct {
		state  string
		alone  bool
		addrs  []string
		router bool
		after  time.Duration
	}{
		{"open", false, public, true, 0},
		{"relayed", false, private, true, 0},
		{"shut", false, private, false, relaysSettle},
		{"partly", false, private, false, relaysSettle},
		{"unknown", false, public, false, relaysSettle},
		{"unknown", true, public, true, 0},
		{"unknown", true, private, false, 0},
		{"unknown", true, private, true, routerSettles},
	} {
		r := Reach{node.ReachStatus{State: c.state}, c.alone, c.addrs}
		if !r.settled(c.after, c.router) || c.after > 0 && r.settled(c.after-1, c.router) {
			t.Errorf("%+v", c)
		}
	}
}

func TestOfferFitsTheDisk(t *testing.T) {
	const reserved, gib = volume.ReservedBytes, 1 << 30
	for _, c := range []struct{ offer, free, want int64 }{
		{gib, reserved + gib, gib},
		{500 * gib, math.MaxInt64, 500 * gib},
		{500 * gib, reserved + 10*gib, 8 * gib},
		{gib, reserved + nodeconfig.MinCapacity, 0},
		{gib, 0, 0},
	} {
		if got, ok := fit(c.offer, c.free); ok != (c.want > 0) || ok && got != c.want {
			t.Errorf("%+v: %d, %v", c, got, ok)
		}
	}
}

func TestFoundLeavesNothingOrCanBeRepeated(t *testing.T) {
	taken, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	home := filepath.Join(t.TempDir(), "home")
	s := Site{home, filepath.Join(home, "node")}
	on := func(port int) Offer {
		return Offer{Config: nodeconfig.Config{Capacity: nodeconfig.MinCapacity, Listen: []string{"/ip4/127.0.0.1/tcp/" + strconv.Itoa(port)}}}
	}
	if _, err := s.Found(t.Context(), "test-x", "bakery", on(taken.Addr().(*net.TCPAddr).Port)); !errors.Is(err, ErrListen) {
		t.Fatal(err)
	}
	if _, err := os.Lstat(home); err == nil {
		t.Fatal("the home is left behind")
	}
	first, err := s.Found(t.Context(), "test-x", "bakery", on(0))
	if err != nil || first.Again || first.OperatorKey == "" {
		t.Fatal(first, err)
	}
	// The first run may have ended before the pass was written.
	if err := os.Rename(filepath.Join(home, "network", "pass"), filepath.Join(home, "network", "pending")); err != nil {
		t.Fatal(err)
	}
	again, err := s.Found(t.Context(), "test-x", "bakery", on(0))
	if err != nil || !again.Again || again.List.ID() != first.List.ID() {
		t.Fatal(again, err)
	}
	if _, err := s.Found(t.Context(), "test-y", "bakery", on(0)); !errors.Is(err, participants.ErrOtherNetwork) {
		t.Error(err)
	}
	if _, err := s.Found(t.Context(), "test-x", "books", on(0)); !errors.Is(err, ErrOtherParticipant) {
		t.Error(err)
	}
}
