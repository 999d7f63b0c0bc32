//go:build slow

package friend

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/concern"
	"holdfast/internal/ident"
	"holdfast/offsite/layout"
	"holdfast/p2p/friendrpc"
	"holdfast/p2p/network/invitation"
	"holdfast/p2p/reach"
)

// machine is a friend's, with one space and a clock that the test sets.
type machine struct {
	Home
	t     *testing.T
	time  time.Time
	space Space
}

func newMachine(t *testing.T) *machine {
	m := &machine{t: t, time: time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)}
	m.Home = Home{Dir: t.TempDir(), Now: func() time.Time { return m.time }}
	var err error
	m.space, err = m.Offer(t.TempDir(), "anna", 1<<20)
	m.must(err)
	return m
}

func (m *machine) must(err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatal(err)
	}
}

func (m *machine) wait(d time.Duration) { m.time = m.time.Add(d) }

func (m *machine) boot() *backend {
	c, err := m.NewClock()
	m.must(err)
	return newBackend(m.Home, c)
}

func (m *machine) open(b *backend) friendrpc.Space {
	s, err := b.Space(m.space.ID)
	m.must(err)
	return s
}

func entryName() string {
	return layout.Object{Kind: layout.Entry, ID: ident.NewCID(ident.DagCBOR, [32]byte{2})}.Name(ident.NewCID(ident.DagCBOR, [32]byte{1}))
}

func (m *machine) put(b *backend) error {
	_, err := m.open(b).Put(m.t.Context(), entryName(), 1, strings.NewReader("x"), m.time.Add(60*day))
	return err
}

func (m *machine) wantConcerns(at []reach.Endpoint, want ...concern.Kind) {
	m.t.Helper()
	s, err := m.Survey()
	m.must(err)
	s.Runs, s.Report.Endpoints = true, at
	var got []concern.Kind
	for _, c := range s.Concerns() {
		got = append(got, c.Kind)
	}
	if !slices.Equal(got, want) {
		m.t.Errorf("at %v: %v, want %v", m.time, s.Concerns(), want)
	}
}

func TestAJumpBetweenTwoStartsEndsNoLockForDays(t *testing.T) {
	m := newMachine(t)
	m.must(m.put(m.boot()))
	m.wait(1000 * day)
	for range 5 { // starts gain nothing
		b := m.boot()
		m.wait(11 * time.Hour)
		if err := m.open(b).Delete(t.Context(), entryName(), "1"); !errors.Is(err, friendrpc.ErrDoubt) {
			t.Fatalf("the deletion: %v", err)
		}
		m.must(b.clock.Remember())
	}
	b := m.boot()
	m.wait(6 * time.Hour)
	m.must(m.open(b).Delete(t.Context(), entryName(), "1"))
}

func TestAClockInDoubtEndsNeitherLocksNorNotices(t *testing.T) {
	m := newMachine(t)
	b := m.boot()
	m.must(m.put(b))
	_, err := m.GiveNotice(m.space.ID)
	m.must(err)
	m.wait(100 * day)
	b.clock.doubt = func() error { return errors.New("it has jumped") }
	m.must(errors.Join(b.clock.Remember(), m.endDue(b.clock)))
	if err := m.open(b).Delete(t.Context(), entryName(), "1"); !errors.Is(err, friendrpc.ErrDoubt) || b.clock.recorded().After(m.space.Made) {
		t.Errorf("the deletion: %v; recorded %v", err, b.clock.recorded())
	}
}

func TestANoticeServesReadsForThirtyDays(t *testing.T) {
	m := newMachine(t)
	b := m.boot()
	m.must(m.put(b))
	_, err := m.GiveNotice(m.space.ID)
	m.wait(29 * day)
	m.must(errors.Join(err, m.endDue(b.clock)))
	m.wantConcerns(nil)
	s := m.open(b)
	if put, renewal := m.put(b), s.Lock(t.Context(), entryName(), "1", m.time.Add(90*day)); !errors.Is(put, friendrpc.ErrNotice) || !errors.Is(renewal, friendrpc.ErrNotice) {
		t.Errorf("the upload: %v; the renewal: %v", put, renewal)
	}
	content, _, err := s.Get(t.Context(), entryName(), "", 0)
	m.must(err)
	content.Close()
	m.wait(2 * day)
	m.must(m.endDue(b.clock))
	_, absent := os.Stat(m.space.Folder())
	if _, err := b.Space(m.space.ID); !errors.Is(err, friendrpc.ErrGone) || absent == nil {
		t.Errorf("after the notice: %v, %v", err, absent)
	}
}

func TestTheFriendIsToldOfSilenceAndOfALostAddress(t *testing.T) {
	m := newMachine(t)
	endpoints := func(texts ...string) (all []reach.Endpoint) {
		for _, text := range texts {
			at, err := reach.ParseEndpoint(text)
			m.must(err)
			all = append(all, at)
		}
		return all
	}
	told := endpoints("ben.example:4820", "192.168.1.5:4820")
	_, err := m.Line(m.space.ID, invitation.Keep, told)
	m.must(err)
	m.wait(9 * day)
	m.must(m.put(m.boot()))
	m.wait(9 * day)
	m.wantConcerns(told[:1])
	m.wantConcerns(told[1:], KindAddress)
	m.wait(2 * day)
	m.wantConcerns(told, KindSilence)
	m.must(m.put(m.boot()))
	m.wantConcerns(told)
}

func TestANewInstallationTakesOverTheCopyWithItsLocks(t *testing.T) {
	m := newMachine(t)
	m.must(m.put(m.boot()))
	m.Home.Dir = t.TempDir()
	_, err := m.Offer(m.space.Dir, "anna", 1<<20)
	m.must(err)
	if err := m.open(m.boot()).Delete(t.Context(), entryName(), "1"); !errors.Is(err, friendrpc.ErrLocked) {
		t.Errorf("the deletion: %v", err)
	}
}

func TestJunkChartersAdmitNoKeyAndAreReadOnce(t *testing.T) {
	m := newMachine(t)
	b := m.boot()
	name := layout.Object{Kind: layout.Charter, Number: 1}.Name(ident.NewCID(ident.DagCBOR, [32]byte{1}))
	_, err := m.open(b).Put(t.Context(), name, 4, strings.NewReader("junk"), time.Time{})
	m.must(err)
	if isOwner, err := m.open(b).IsOwner(ident.PublicKey{}); isOwner || err != nil {
		t.Fatalf("the zero key: %v, %v", isOwner, err)
	}
	o, key := &b.folderOf(m.space).owners, ident.PublicKey{7}
	for v := range o.judged {
		o.judged[v] = key // a second reading would undo this
	}
	o.noteArrival(name)
	if isOwner, err := m.open(b).IsOwner(key); !isOwner || err != nil {
		t.Errorf("the file was read again: %v", err)
	}
	m.must(m.open(b).Delete(t.Context(), name, "1"))
	if isOwner, err := m.open(b).IsOwner(key); isOwner || err != nil {
		t.Errorf("after the charter has gone: %v, %v", isOwner, err)
	}
}

func TestADropLeavesTheRepairOfRot(t *testing.T) {
	for first, stays := range map[string]bool{"x": false, "y": true, "": true} {
		m := newMachine(t)
		b, theft := m.boot(), m.time.Add(time.Hour)
		m.must(m.put(b))
		m.wait(2 * time.Hour)
		m.must(m.put(b))
		m.must(os.WriteFile(filepath.Join(m.space.Folder(), entryName()), []byte(first), 0o600))
		d, _ := m.PlanDrop(t.Context(), m.space, theft) // the entry is no backup, but the plan has its period
		m.must(m.Drop(t.Context(), m.space, d))
		if _, err := m.open(b).LockedUntil(t.Context(), entryName(), "2"); (err == nil) != stays {
			t.Errorf("the first version has %q, and the second: %v", first, err)
		}
	}
}
