//go:build slow

package visit

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/vault/deletion/requeststest"
	"holdfast/vault/news"
)

// lister is a pretender that can go on after any of its cases.
type lister struct {
	pretender
	ids []ident.CID
}

func (s lister) Cases(_ context.Context, _, after ident.CID) ([][]byte, error) {
	return s.cases[slices.Index(s.ids, after)+1:], nil
}

// freshRequests shows requests that no honest member takes, since they are dated ahead.
func freshRequests(b *requeststest.Chamber, target ident.CID, count int) (s lister) {
	for i := range count {
		signed, err := ledger.SignRequest(b.Vault.Owner, ledger.Request{
			Vault: b.Vault.ID(), Charter: b.Vault.Charter.CID(), Kind: ledger.RequestRelease, Targets: []ident.CID{target},
			Nonce: [16]byte{byte(i)}, Clock: ledger.Millis(b.Now.Add(time.Hour)),
		})
		b.Must(err)
		p, err := ledger.Case{Request: signed, First: ledger.Millis(b.Now), State: ledger.StateCooling}.Encode()
		b.Must(err)
		s.cases, s.ids = append(s.cases, p), append(s.ids, signed.CID())
	}
	return s
}

// A liar with the owner's key shows other requests in every look, and the mail server takes five messages each time.
func TestFreshRequestsUseUpNoRoute(t *testing.T) {
	t.Parallel()
	in := newInvaded(t, 3*requeststest.Day) // only one honest member shows the true request
	asked := in.Request(in.Vault.Owner, []ident.CID{in.target}, 0)
	file := news.SeenFile(filepath.Join(t.TempDir(), "seen"))
	for _, look := range []struct {
		after time.Duration
		want  news.NewsKind
	}{{0, news.NewsRequest}, {60 * time.Hour, news.NewsLastLook}, {13 * time.Hour, news.NewsRelease}} {
		if in.Now = in.Now.Add(look.after); look.want == news.NewsRelease {
			in.certify(in.Vault.Release(asked.CID(), in.segments...))
		}
		in.seat(freshRequests(in.Chamber, in.target, 80), in.liars[0])
		all, _ := in.visit().News(t.Context())
		if len(all) <= 80 {
			t.Fatalf("only %d news", len(all))
		}
		var sent []news.News
		tried := 0
		_, unkept := file.Deliver(all, []news.Route{{Pass: func(n news.News) error {
			if tried++; tried > 5 {
				return errors.New("too many messages")
			}
			sent = append(sent, n)
			return nil
		}}})
		in.Must(unkept)
		if !slices.ContainsFunc(sent, func(n news.News) bool { return n.Kind == look.want && n.Case.Request.CID() == asked.CID() }) {
			t.Errorf("no %s of the true request was sent", look.want)
		}
		if tried > 70 {
			t.Errorf("a slow route would delay the next look by %d messages", tried)
		}
	}
}

// What exceeds a member's share is not lost, and the delivery does not count as complete.
func TestNewsBeyondAShareFollow(t *testing.T) {
	t.Parallel()
	in := newInvaded(t, 3*requeststest.Day)
	in.seat(freshRequests(in.Chamber, in.target, 70), in.liars[0])
	all, _ := in.visit().News(t.Context())
	file, sent := news.SeenFile(filepath.Join(t.TempDir(), "seen")), 0
	routes := []news.Route{{Pass: func(n news.News) error {
		if n.Kind != news.NewsBacklog {
			sent++
		}
		return nil
	}}}
	if failed, _ := file.Deliver(all, routes); failed == nil {
		t.Error("an incomplete delivery succeeds")
	}
	if failed, _ := file.Deliver(all, routes); failed != nil || sent != 70 {
		t.Errorf("%d sent: %v", sent, failed)
	}
}

// postdater is a pretender that gives every release a deadline.
type postdater struct {
	pretender
	in    invaded
	m     ledgertest.Member
	until time.Time
}

func (postdater) Release(context.Context, ident.CID, []byte) error { return nil }

func (s postdater) Standing(_ context.Context, vault ident.CID, nonce [16]byte, releases []ident.CID) (ident.Signed, error) {
	a := ledger.Standing{Vault: vault, Charter: s.in.Vault.Charter.CID(), Nonce: nonce, Operator: s.m.Operator.Public(), Clock: ledger.Millis(s.in.Now)}
	for _, id := range releases {
		a.States = append(a.States, ledger.ReleaseStanding{Release: id, State: ledger.ReleaseCertified, Until: ledger.Millis(s.until)})
	}
	return ledger.SignStanding(s.m.Vote, a)
}

// A stranger and a liar name other releases of the true request in every look.
func TestFreshReleasesUseUpNoRoute(t *testing.T) {
	t.Parallel()
	in := newInvaded(t, 3*requeststest.Day)
	asked := in.Request(in.Vault.Owner, []ident.CID{in.target}, 0)
	release, first := in.Vault.Release(asked.CID(), in.segments...), ledger.Millis(in.Now)
	id, released := asked.CID().Hex(), asked.CID().Hex()+"/released/"+ident.SumDagCBOR(release).Hex()
	file := news.SeenFile(filepath.Join(t.TempDir(), "seen"))
	for i, look := range []struct {
		after time.Duration
		want  string
	}{{0, id}, {60 * time.Hour, id + "/last"}, {13 * time.Hour, released}, {6 * requeststest.Day, released + "/last"}} {
		if in.Now = in.Now.Add(look.after); look.want == released {
			in.certify(release)
		}
		shown := ledger.Case{Request: asked, First: first, State: ledger.StateCooling}
		for j := range 20 {
			shown.Releases = append(shown.Releases, ident.SumDagCBOR([]byte{byte(i), byte(j)}))
		}
		slices.SortFunc(shown.Releases, ident.CID.Compare)
		p, err := shown.Encode()
		in.Must(err)
		for j, until := range []time.Time{in.Now, in.Now.Add(8 * requeststest.Day)} { // two deadlines date them ahead
			in.seat(postdater{pretender{cases: [][]byte{p}}, in, in.liars[j], until}, in.liars[j])
		}
		all, _ := in.visit().News(t.Context())
		if len(all) <= 20 {
			t.Fatalf("only %d news", len(all))
		}
		tried, sent := 0, false
		_, unkept := file.Deliver(all, []news.Route{{Pass: func(n news.News) error {
			if tried++; tried > 5 {
				return errors.New("too many messages")
			}
			sent = sent || strings.HasPrefix(n.ID, look.want) && (look.want != id || n.Kind == news.NewsRequest)
			return nil
		}}})
		if in.Must(unkept); !sent {
			t.Errorf("%s was not sent", look.want)
		}
	}
}
