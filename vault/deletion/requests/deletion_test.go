//go:build slow

package requests_test

import (
	"context"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/deletion/requeststest"
	"holdfast/vault/replica/releases"
)

// undoesUntil is a member that names its own end of the trash period; with the zero key it is silent.
type undoesUntil struct {
	poll.Seat
	operator ident.PublicKey
	vote     ident.PrivateKey
	charter  ident.CID
	until    time.Time
}

func (s undoesUntil) Standing(_ context.Context, vault ident.CID, nonce [16]byte, asked []ident.CID) (ident.Signed, error) {
	if s.vote.IsZero() {
		return ident.Signed{}, poll.ErrNetwork
	}
	st := ledger.Standing{Vault: vault, Charter: s.charter, Nonce: nonce, Operator: s.operator, Clock: ledger.Millis(s.until)}
	for _, id := range asked {
		st.States = append(st.States, ledger.ReleaseStanding{Release: id, State: ledger.ReleaseCertified, Until: ledger.Millis(s.until)})
	}
	return ledger.SignStanding(s.vote, st)
}

// One member is away and another says that the trash period is over. The deletion is called final
// only when the member that is away could not complete a quorum.
func TestDeletionIsNotFinalOnALiarsWord(t *testing.T) {
	const day = requeststest.Day
	b := requeststest.NewChamberOf(t, 4, 0, func(c *ledger.Charter) { c.Retention, c.Cooling, c.Trash = 0, 0, int64(30*day/time.Second) })
	target, _ := b.Snapshot("old", 1)
	request := b.Request(b.Vault.Owner, []ident.CID{target})
	_, err := requests.CarryOut(t.Context(), b.Council, b.Only())
	b.Must(err)
	set, begun := releases.New(t.TempDir()), b.Now
	b.Take(set, 0)
	set.Requests[request.CID()] = request
	set.Conclude()
	liar := b.Vault.Members[1]
	b.Seats[b.Vault.Members[0].Node.Public()] = undoesUntil{}
	for _, c := range []struct {
		liar, now time.Duration
		unknown   bool
	}{{30 * day, day, false}, {0, day, true}, {60 * day, 31 * day, false}} {
		b.Now = begun.Add(c.now)
		b.Seats[liar.Node.Public()] = undoesUntil{nil, liar.Operator.Public(), liar.Vote, b.Vault.Charter.CID(), begun.Add(c.liar)}
		if got := requests.DeletionsOf(t.Context(), b.Council, set); len(got) != 1 || got[0].Unknown != c.unknown {
			t.Errorf("%+v: %+v", c, got)
		}
	}
}
