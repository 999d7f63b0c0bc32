//go:build slow

package backuprun

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/node/identity"
	"holdfast/p2p/ledgerrpc"
	"holdfast/vault"
	"holdfast/vault/charters"
	"holdfast/vault/status"
)

// awaitRescue returns a session in a vault of four members, two of which have lost their votes,
// and one of the other two.
func awaitRescue(t *testing.T) (o *ownerMachine, s *vault.Session, voter ledger.Member) {
	o = newOwnerMachine(t, 4)
	o.loseVotes(2)
	s = o.open()
	if _, err := s.Charters.Change(t.Context(), o.kit.Entropy, charters.Change{Renew: true}); !errors.Is(err, charters.ErrWaits) {
		t.Fatal(err)
	}
	for _, a := range s.Replica.Heard() {
		if a.Err == nil {
			voter = a.Member
		}
	}
	return o, s, voter
}

// showsMore is a member that adds a case to its first page.
type showsMore struct {
	*ledgerrpc.Member
	more []byte
}

func (m showsMore) Cases(ctx context.Context, vault, after ident.CID) ([][]byte, error) {
	page, err := m.Member.Cases(ctx, vault, after)
	if after.IsZero() {
		page = append([][]byte{m.more}, page...)
	}
	return page, err
}

// One member shows a rescue that expired long ago as the newest open request. The others have forgotten it.
func TestRescueDespiteAnOldRequest(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	o, s, liar := awaitRescue(t)
	cases, err := s.Requests.Cases(t.Context())
	must(t, err)
	r := cases[0].Request
	old := ledger.Case{Successor: cases[0].Papers.Successor, State: ledger.StateCooling, First: r.Clock + ledger.RequestLife.Milliseconds()}
	r.Clock -= ledger.RequestKept.Milliseconds()
	old.Request, err = ledger.SignRequest(o.kit.Entropy.OwnerKey(), r)
	must(t, err)
	shown, err := old.Encode()
	must(t, err)
	o.meets(t, s, liar, func(truth *ledgerrpc.Member, _ ident.PrivateKey) everythingOf { return showsMore{truth, shown} })
	o.renew(s)
}

// missesOnce is a member whose first vote does not reach the writer.
type missesOnce struct {
	*ledgerrpc.Member
	missed *atomic.Bool
}

func (m missesOnce) Propose(ctx context.Context, vault ident.CID, proposal, entry ident.Signed, body []byte) (ident.Signed, error) {
	vote, err := m.Member.Propose(ctx, vault, proposal, entry, body)
	if !m.missed.Swap(true) {
		return ident.Signed{}, errors.New("the vote is lost on its way")
	}
	return vote, err
}

// A rescue that tries again offers the same entry: a second one would be evidence against the owner.
func TestRescueResumesItsDraft(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	o, s, voter := awaitRescue(t)
	o.meets(t, s, voter, func(truth *ledgerrpc.Member, _ ident.PrivateKey) everythingOf {
		return missesOnce{truth, new(atomic.Bool)}
	})
	o.renew(s)
	s = o.begin(t)
	if found := status.Evidence(t.Context(), s.Replica); len(found) > 0 {
		t.Errorf("%d pieces of evidence", len(found))
	}
}

// misdatesLoss is a member that claims to have lost its votes, at a time that the others refuse.
type misdatesLoss struct {
	*ledgerrpc.Member
	key ident.PrivateKey // of its certificate
}

func (m misdatesLoss) Loss(ctx context.Context, vault ident.CID, nonce [16]byte) (ident.Signed, error) {
	signed, err := m.Member.Loss(ctx, vault, nonce)
	var l ledger.Loss
	if err = errors.Join(err, wire.Decode(signed.Object, &l)); err != nil {
		return signed, err
	}
	l.Clock += time.Hour.Milliseconds()
	return ledger.SignLoss(m.key, l)
}

// Three of eight members have lost their votes, and a liar joins them. The other four suffice.
func TestRescueDespiteAMisdatedLoss(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	o := newOwnerMachine(t, 8)
	o.loseVotes(4)
	s := o.open()
	_, err := s.Replica.Sync(t.Context())
	o.check(err)
	liar, _ := s.Replica.Charter().Member(s.Replica.Voters().Lost[0].Operator)
	var key ident.PrivateKey
	for _, name := range o.net.Names() {
		keys, err := identity.ReadKeys(o.net.NodeDir(name))
		o.check(err)
		if keys.Cert.Node == liar.Node {
			key = keys.Vote
		}
	}
	o.meetsWith(t, s, []ledger.Member{liar}, func(_ int, truth *ledgerrpc.Member) everythingOf { return misdatesLoss{truth, key} })
	o.renew(s)
}
