//go:build slow

package replica

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/vault/index"
	"holdfast/vault/local"
	"holdfast/vault/replica/history"
)

// cachedLane is a machine with the ledger of a vault in its cache: an enrolment, and
// snapshots of two segments each.
type cachedLane struct {
	t       testing.TB
	home    local.Home
	profile local.Profile
	vault   *ledgertest.Vault
	lane    *ledgertest.Lane
}

func newCachedLane(t testing.TB, snapshots int) *cachedLane {
	t.Helper()
	v := ledgertest.NewVault("history", 2)
	key := ledgertest.Key("device")
	c := &cachedLane{t: t, vault: v, lane: v.Lane(key), home: local.Home{Dir: t.TempDir(), Cache: t.TempDir()}}
	c.profile = local.Profile{Name: "shop", Vault: v.ID(), Charter: v.Signed, Grant: v.Grant(key, ledger.Full), Device: key}
	s := c.open()
	owner := v.OwnerLane()
	c.take(s, owner, owner.Enrol(c.profile.Grant))
	for i := range snapshots {
		c.take(s, c.lane, c.lane.Snapshot(fmt.Sprint(i), 2))
	}
	c.close(s)
	return c
}

func (c *cachedLane) open() *Replica {
	c.t.Helper()
	s, err := Connect(context.Background(), c.home, c.profile, local.Options{Now: ledgertest.Start})
	if err != nil {
		c.t.Fatal(err)
	}
	return s
}

func (c *cachedLane) close(s *Replica) {
	c.t.Helper()
	if err := s.Close(); err != nil {
		c.t.Fatal(err)
	}
}

// take adds a step to a session's history as if a member had handed it out, and has
// its body read.
func (c *cachedLane) take(s *Replica, l *ledgertest.Lane, step ledgertest.Step) {
	c.t.Helper()
	whole := c.vault.Link(step)
	s.History.CacheBody(history.Link{Entry: step.Entry}, whole.Body)
	whole.Body = nil
	p, err := whole.Encode()
	if err != nil {
		c.t.Fatal(err)
	}
	if err := s.takeIn(c.t.Context(), p, &c.vault.Charter.Members[0]); err != nil {
		c.t.Fatal(err)
	}
	if step.Entry.Kind == ledger.KindSnapshot {
		head, _ := s.History.Head(l.Key.Public())
		body, err := ledger.ParseSnapshotBody(step.Body)
		if err != nil {
			c.t.Fatal(err)
		}
		segs, err := s.History.SegmentsOf(head, body, l.Count)
		if err != nil {
			c.t.Fatal(err)
		}
		s.History.Introduce(head.CID, segs)
	}
	l.Advance(step)
}

func (c *cachedLane) remove(name string) {
	c.t.Helper()
	if err := os.RemoveAll(filepath.Join(c.home.CacheDir(c.vault.ID()), name)); err != nil {
		c.t.Fatal(err)
	}
}

// same compares two histories, clocks included, by the form of links that both have.
func (c *cachedLane) same(got, want *history.History) {
	c.t.Helper()
	light := func(h *history.History) map[ident.PublicKey][]string {
		out := map[ident.PublicKey][]string{}
		for lane, links := range h.Lanes {
			for _, l := range links {
				e := l.Entry
				out[lane] = append(out[lane], fmt.Sprint(l.CID, e.Vault, e.Charter, e.Lane, e.Height, e.Prev, e.Kind, e.Source, e.Body, e.Clock, l.Time.UnixMilli()))
			}
		}
		return out
	}
	if !reflect.DeepEqual(light(got), light(want)) {
		c.t.Errorf("links differ: %d lanes, %d", len(got.Lanes), len(want.Lanes))
	}
	if !reflect.DeepEqual(got.Grants, want.Grants) || !reflect.DeepEqual(got.Revoked, want.Revoked) || !reflect.DeepEqual(got.SignedGrants, want.SignedGrants) {
		c.t.Errorf("grants %v, %v", got.Grants, want.Grants)
	}
	segments := func(h *history.History) map[ident.CID][]index.Segment {
		out := map[ident.CID][]index.Segment{}
		for _, links := range h.Lanes {
			for _, l := range links {
				if segs, ok := h.Introduced.Get(l); ok {
					out[l.CID] = segs
				}
			}
		}
		return out
	}
	if got, want := segments(got), segments(want); !reflect.DeepEqual(got, want) {
		c.t.Errorf("%d entries with their segments, want %d", len(got), len(want))
	}
}

// A vault with a long history is opened without reading an entry or a body: with all
// of these files gone, everything is there, and the segments have their numbers.
func TestOpeningReadsNoBodies(t *testing.T) {
	effort.Slow(t)
	const snapshots = 2000
	c := newCachedLane(t, snapshots)
	before := c.open()
	c.close(before)
	c.remove("bodies")
	c.remove("lanes")
	begun := time.Now()
	s := c.open()
	t.Logf("opened in %v", time.Since(begun))
	defer c.close(s)
	c.same(s.History, before.History)
	if n := s.History.Height(c.lane.Key.Public()); n != snapshots {
		t.Fatalf("height %d", n)
	}
	for _, l := range s.History.Lanes[c.lane.Key.Public()] {
		segs, known := s.History.Introduced.Get(l)
		if !known || len(segs) != 2 || segs[0].Number != 2*(l.Entry.Height-1) || !segs[1].Meta || len(segs[0].Nodes) != 2 {
			t.Fatalf("entry %d: %+v", l.Entry.Height, segs)
		}
	}
}

// What came after the summary is taken from its own file, and only that.
func TestOpeningReadsWhatIsNew(t *testing.T) {
	c := newCachedLane(t, 2*history.SummaryEvery)
	c.remove("lanes")
	s := c.open()
	c.take(s, c.lane, c.lane.Snapshot("new", 2))
	c.close(s)
	again := c.open()
	defer c.close(again)
	for _, l := range again.History.Lanes[c.lane.Key.Public()] {
		if l.Entry.CID() != l.CID { // members' acks are compared with it
			t.Errorf("the entry at height %d is named %s", l.Entry.Height, l.Entry.CID())
		}
	}
	if n := again.History.Height(c.lane.Key.Public()); n != 2*history.SummaryEvery+1 {
		t.Errorf("height %d", n)
	}
}

// A summary that is damaged, or another device's, is not believed: the entries are
// verified one by one.
func TestSummaryIsAuthenticated(t *testing.T) {
	c := newCachedLane(t, 2*history.SummaryEvery)
	path := filepath.Join(c.home.CacheDir(c.vault.ID()), history.SummaryName)
	good, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	want := c.open()
	c.close(want)
	check := func(what string) {
		t.Helper()
		s := c.open()
		defer func() { // not written again: the next case brings its own
			s.History.Unwritten = 0
			c.close(s)
		}()
		if err := s.readSummary(); err == nil {
			t.Errorf("%s: believed", what)
		}
		if n := s.History.Height(c.lane.Key.Public()); n != 2*history.SummaryEvery {
			t.Errorf("%s: height %d", what, n)
		}
	}
	for at := 0; at < len(good); at += 97 {
		bad := append([]byte{}, good...)
		bad[at] ^= 1
		local.WriteCache(path, bad)
		check(fmt.Sprintf("byte %d", at))
	}
	local.WriteCache(path, good[:len(good)/2])
	check("cut off")
	local.WriteCache(path, nil)
	check("empty")
	local.WriteCache(path, good)
	c.profile.Device = ledgertest.Key("another device")
	check("another device")
}

// BenchmarkOpen opens a vault with 2,000 snapshots in one lane.
func BenchmarkOpen(b *testing.B) {
	c := newCachedLane(b, 2000)
	for b.Loop() {
		c.close(c.open())
	}
}
