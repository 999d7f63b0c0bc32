//go:build slow

package news

import (
	"context"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/deletion/requeststest"
	"holdfast/vault/replica/releases"
)

// noStanding is a member that does not say until when it undoes a release.
type noStanding struct{ poll.Seat }

func (noStanding) Standing(context.Context, ident.CID, [16]byte, []ident.CID) (ident.Signed, error) {
	return ident.Signed{}, poll.ErrNetwork
}

// reminded passes on what is new in a chronicle, and returns the deadlines of the reminders in it.
func reminded(t *testing.T, file SeenFile, c Chronicle) (until []time.Time) {
	t.Helper()
	failed, unkept := file.Deliver(c.News(), []Route{{Pass: func(n News) error {
		if n.Kind == NewsLastLook {
			until = append(until, n.Until)
		}
		return nil
	}}})
	if failed != nil || unkept != nil {
		t.Fatal(failed, unkept)
	}
	return until
}

// A certificate was kept back until its trash time seemed nearly over, and one check hears too few
// members to learn better. The reminder comes again before the true end.
func TestEarlyReminderOfAReleaseIsRepeated(t *testing.T) {
	const day = requeststest.Day
	for back, want := range map[time.Duration]int{0: 0, 29 * day: 1} {
		b := requeststest.NewChamberOf(t, 4, 0, func(c *ledger.Charter) { c.Retention, c.Cooling, c.Trash = 0, 0, int64(30*day/time.Second) })
		target, _ := b.Snapshot("old", 1)
		b.Request(b.Vault.Owner, []ident.CID{target})
		_, err := requests.CarryOut(t.Context(), b.Council, b.Only())
		b.Must(err)
		received, file := b.Now, SeenFile(filepath.Join(t.TempDir(), "seen"))
		set := releases.New("")
		b.Take(set, 0)
		c := Chronicle{Charters: []ledger.Charter{b.Vault.Charter}, Cases: []requests.Case{b.Only()}, Released: func(id ident.CID) (time.Time, ident.CID) {
			at, charter := set.CertifiedAt(id)
			return at.Add(-back), charter
		}}
		cutOff := b.Council
		cutOff.Member = func(m ledger.Member) poll.Seat { return noStanding{b.Seats[m.Node]} }
		c.Now = received.Add(29*day - back)
		if got := reminded(t, file, c.WithUndoEnds(t.Context(), cutOff)); len(got) != 1 {
			t.Fatalf("kept back for %v: the first reminders: %v", back, got)
		}
		c.Now = received.Add(29 * day)
		if got := reminded(t, file, c.WithUndoEnds(t.Context(), b.Council)); len(got) != want || want > 0 && !got[0].Equal(received.Add(30*day)) {
			t.Errorf("kept back for %v: reminders on the last day: %v", back, got)
		}
	}
}

// A veto that is overridden begins a longer wait, whose end has its own reminder.
func TestReminderOfAnOverriddenVeto(t *testing.T) {
	start, file := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), SeenFile(filepath.Join(t.TempDir(), "seen"))
	if got := reminded(t, file, told(ledger.StateCooling, start.Add(12*requeststest.Day))); len(got) != 1 {
		t.Fatalf("before the veto: %v", got)
	}
	c := told(ledger.StateCooling, start.Add(ledger.RequestLife-requeststest.Day))
	c.Cases[0].Overridden = true
	if got := reminded(t, file, c); len(got) != 1 || !got[0].Equal(start.Add(ledger.RequestLife)) {
		t.Errorf("on the last day: %v", got)
	}
}

// One liar and one other member can carry out a rescue. The liar cannot date it before its request.
func TestLiarUsesUpNoReminderOfARescue(t *testing.T) {
	start := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	c := told(ledger.StateCooling, start)
	k := &c.Cases[0]
	k.Members, k.Quorum, k.Request.Losses = 4, 3, make([]ledger.LossProof, 2)
	k.Views = []requests.CaseView{{First: start}, {First: start.AddDate(-1, 0, 0)}}
	if kinds := kindsOf(c.News()); slices.Contains(kinds, NewsLastLook) {
		t.Errorf("%v", kinds)
	}
}

// The owner dates a charter as he likes. Its place in his lane says that it came after a machine joined.
func TestBackdatedCharterAfterJoining(t *testing.T) {
	start := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	for height, want := range map[int64]bool{2: true, 3: false} {
		file := SeenFile(filepath.Join(t.TempDir(), "seen"))
		if err := file.write(&seenNews{Owner: height, Joined: ledger.Millis(start)}); err != nil {
			t.Fatal(err)
		}
		c := told(ledger.StateCooling, start)
		c.Charters[1].Created = 0
		if list, err := file.Unseen(c.News()); err != nil || slices.Contains(kindsOf(list), NewsCharter) != want {
			t.Errorf("joined at %d: %v, %v", height, kindsOf(list), err)
		}
	}
}

// A liar says that a rescue had its approvals at once, or the owner backdates the request. Whenever the
// wait of the honest member ends, a reminder comes in its last days.
func TestRescueIsRemindedOfDespiteAnEarlyDate(t *testing.T) {
	const day = requeststest.Day
	start, file := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), SeenFile(filepath.Join(t.TempDir(), "seen"))
	honest := start.Add(40 * day)
	at := func(now time.Time) Chronicle {
		c := told(ledger.StateCooling, now)
		k := &c.Cases[0]
		k.Members, k.Quorum, k.Request.Losses = 4, 3, make([]ledger.LossProof, 2)
		k.Views = []requests.CaseView{{First: honest}, {First: start}}
		return c
	}
	end := honest.Add(at(start).Charters[1].RescueWait())
	reminded(t, file, at(end.Add(-10*day)))
	for i, want := range []int{1, 0} {
		if got := reminded(t, file, at(end.Add(-day).Add(time.Duration(i)*time.Hour))); len(got) != want {
			t.Errorf("check %d of the last day: %d reminders", i+1, len(got))
		}
	}
}

// Members that the words have brought in choose the time of a release, together with f liars. A date far
// ahead must not promise time that no quorum has, or put the reminder off until the shards are erased.
func TestPostdatedReleaseIsRemindedOf(t *testing.T) {
	const day = requeststest.Day
	b := requeststest.NewChamberOf(t, 4, 0, func(c *ledger.Charter) { c.Retention, c.Cooling, c.Trash = 0, 0, int64(30*day/time.Second) })
	target, _ := b.Snapshot("old", 1)
	b.Request(b.Vault.Owner, []ident.CID{target})
	_, err := requests.CarryOut(t.Context(), b.Council, b.Only())
	b.Must(err)
	c := Chronicle{
		Charters: []ledger.Charter{b.Vault.Charter}, Cases: []requests.Case{b.Only()}, Now: b.Now.Add(29 * day),
		Released: func(ident.CID) (time.Time, ident.CID) { return b.Now.Add(365 * day), b.Vault.Charter.CID() },
	}
	file := SeenFile(filepath.Join(t.TempDir(), "seen"))
	if got := reminded(t, file, c.WithUndoEnds(t.Context(), b.Council)); len(got) != 1 || !got[0].Equal(b.Now.Add(30*day)) {
		t.Errorf("reminders on the last day: %v", got)
	}
}
