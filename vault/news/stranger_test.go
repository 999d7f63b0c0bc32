//go:build slow

package news

import (
	"context"
	"path/filepath"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p/poll"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/deletion/requeststest"
)

// A stranger and a liar say that a request's wait began long before or after that of the one honest member
// they need. A reminder comes on its last day all the same.
func TestStrangerAndLiarUseUpNoReminder(t *testing.T) {
	const day = requeststest.Day
	start := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	honest := start.Add(20 * day)
	for _, said := range []time.Time{start, start.Add(60 * day)} {
		file := SeenFile(filepath.Join(t.TempDir(), "seen"))
		at := func(now time.Time) Chronicle {
			c := told(ledger.StateCooling, now)
			k := &c.Cases[0]
			k.Members, k.Quorum, k.Strangers = 4, 3, 1
			k.Views = []requests.CaseView{{First: honest}, {First: said}, {First: said}}
			return c
		}
		reminded(t, file, at(honest))
		if got := reminded(t, file, at(honest.Add(13*day))); len(got) != 1 {
			t.Errorf("they say %v: reminders on the last day: %v", said, got)
		}
	}
}

// trashing is a member that names the end of every release's trash time.
type trashing struct {
	poll.Seat
	member  ledgertest.Member
	charter ident.CID
	until   time.Time
}

func (s trashing) Standing(_ context.Context, vault ident.CID, nonce [16]byte, asked []ident.CID) (ident.Signed, error) {
	st := ledger.Standing{Vault: vault, Charter: s.charter, Nonce: nonce, Operator: s.member.Operator.Public(), Clock: 1}
	for _, id := range asked {
		st.States = append(st.States, ledger.ReleaseStanding{Release: id, State: ledger.ReleaseCertified, Until: ledger.Millis(s.until)})
	}
	return ledger.SignStanding(s.member.Vote, st)
}

// They also choose a certificate's time and two of the four ends of its trash time.
func TestStrangerAndLiarMisdateNoTrash(t *testing.T) {
	const day = requeststest.Day
	b := requeststest.NewChamberOf(t, 4, 0, func(c *ledger.Charter) { c.Trash = int64(30 * day / time.Second) })
	liars, honest := b.SeatStranger()
	received, charter := b.Now.Add(100*day), b.Vault.Charter
	for _, off := range []time.Duration{-40 * day, 40 * day} {
		for _, m := range liars {
			b.Seats[m.Node.Public()] = trashing{nil, m, charter.CID(), received.Add(30*day + off)}
		}
		for i, m := range honest { // the second got the certificate later
			b.Seats[m.Node.Public()] = trashing{nil, m, charter.CID(), received.Add(time.Duration(30+10*i) * day)}
		}
		k := requests.Case{State: ledger.StateCertified, Members: 4, Quorum: 3, Strangers: 1, Releases: []ident.CID{ident.SumRaw([]byte("release"))}}
		file := SeenFile(filepath.Join(t.TempDir(), "seen"))
		for _, look := range []struct {
			after     time.Duration
			reminders int
		}{{day, 0}, {29 * day, 1}, {41 * day, 0}} {
			b.Now = received.Add(look.after)
			c := Chronicle{Charters: []ledger.Charter{charter}, Cases: []requests.Case{k}, Now: b.Now, Released: func(ident.CID) (time.Time, ident.CID) {
				return received.Add(off), charter.CID()
			}}
			if got := reminded(t, file, c.WithUndoEnds(t.Context(), b.Council)); len(got) != look.reminders {
				t.Errorf("misdated by %v: reminders after %v: %v", off, look.after, got)
			}
		}
	}
}
