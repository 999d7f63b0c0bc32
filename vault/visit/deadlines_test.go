//go:build slow

package visit

import (
	"context"
	"errors"
	"slices"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/news"
)

// noStanding is a member that does not say until when it undoes a release.
type noStanding struct{ poll.Seat }

func (noStanding) Standing(context.Context, ident.CID, [16]byte, []ident.CID) (ident.Signed, error) {
	return ident.Signed{}, poll.ErrNetwork
}

func TestNewsNeedAnswersAboutDeadlines(t *testing.T) {
	b, _, release := passedRequest(t)
	certify(b, release, 3)
	for silent, want := range []error{nil, nil, news.ErrDeadlines, news.ErrDeadlines} {
		v := visitOf(b)
		v.council.Member = func(m ledger.Member) poll.Seat {
			if slices.ContainsFunc(v.Charter().Members[:silent], func(o ledger.Member) bool { return o.Node == m.Node }) {
				return noStanding{b.Council.Member(m)}
			}
			return b.Council.Member(m)
		}
		if all, err := v.News(t.Context()); !errors.Is(err, want) || !slices.Contains(kindsOf(all), news.NewsRelease) {
			t.Errorf("with %d silent members: %v, %v", silent, kindsOf(all), err)
		}
	}
}
