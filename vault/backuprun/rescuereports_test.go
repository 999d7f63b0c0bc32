//go:build slow

package backuprun

import (
	"context"
	"slices"
	"sync"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p/ledgerrpc"
	"holdfast/vault/sessiontest"
)

// reportsLast is an honest member whose report arrives only if it is asked again.
type reportsLast struct {
	*ledgerrpc.Member
	asked *sync.Map
}

func (r reportsLast) Report(ctx context.Context, vault ident.CID, attempt ident.Signed) (ident.Signed, error) {
	if _, again := r.asked.LoadOrStore(attempt.CID(), true); !again {
		return ident.Signed{}, ledgerrpc.ErrPaused
	}
	return r.Member.Report(ctx, vault, attempt)
}

// interruptRevocation has all members vote for a revocation, and returns it with a certificate that none gets.
func (o *ownerMachine) interruptRevocation() (ledger.Entry, []byte) {
	s, key := o.begin(o.t), o.kit.Entropy.OwnerKey()
	defer s.Close()
	body, err := ledger.RevokeBody{Device: ledgertest.Key("device").Public()}.Encode()
	o.check(err)
	signed, err := s.Replica.Sign(key, ledger.Entry{Kind: ledger.KindRevoke}, body)
	o.check(err)
	e, err := ledger.VerifyEntry(signed)
	o.check(err)
	return e, sessiontest.Certificate(o.t, s, key, ledger.Proposal{Place: sessiontest.PlaceOf(s, e, 0), Entry: e.CID()}, ledger.Link{Entry: signed, Body: body})
}

// votesOfTheRest leaves the votes of lost operators out of a certificate.
func votesOfTheRest(t *testing.T, cert []byte, ch ledger.Charter, lost []ident.PublicKey) []byte {
	c, err := ledger.ParseCertificate(cert)
	must(t, err)
	electorate := ch.Electorate(ledger.Entry{Kind: ledger.KindRescue, Lost: lost})
	cert, err = ledger.NewCertificate(slices.DeleteFunc(c.Votes, func(vote ident.Signed) bool {
		_, err := ledger.VerifyVote(vote, electorate)
		return err != nil
	}), electorate)
	must(t, err)
	return cert
}

// Five of eight members have their votes and four suffice. One lies: only its reports show an interrupted
// entry at the rescue's height, which the five cannot decide.
func TestReportedEntryBlocksNoRescue(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	for name, certified := range map[string]bool{"certified": true, "too few votes": false} {
		t.Run(name, func(t *testing.T) {
			o := newOwnerMachine(t, 8)
			e, cert := o.interruptRevocation()
			o.loseVotes(3)
			s := o.open()
			_, err := s.Replica.Sync(t.Context())
			must(t, err)
			var lost []ident.PublicKey
			for _, l := range s.Replica.Voters().Lost {
				lost = append(lost, l.Operator)
			}
			if !certified {
				cert = votesOfTheRest(t, cert, s.Replica.Charter(), lost)
			}
			kept := s.Replica.Charter().Reaffirming(lost).Members
			o.meetsAll(t, s, kept[:2], func(i int, truth *ledgerrpc.Member, key ident.PrivateKey) everythingOf {
				if i == 0 {
					return reportsRival{hidesEntry{truth, key, kept[0].Operator, cert, nil}, e.Height}
				}
				return reportsLast{truth, new(sync.Map)}
			})
			o.renew(s)
			if stays := s.Replica.History.Lanes[e.Lane][e.Height-1].CID == e.CID(); stays != certified {
				t.Errorf("the interrupted entry is in the history: %v", stays)
			}
			storeText(t, o.begin(t), Backup{Name: "after"}, 1)
		})
	}
}
