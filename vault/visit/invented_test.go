//go:build slow

package visit

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/deletion/requeststest"
	"holdfast/vault/news"
)

// inventor is a member that confirms every release, and takes all the time that it has to do so.
type inventor struct {
	pretender
	in   invaded
	liar int
}

func (s inventor) Standing(_ context.Context, vault ident.CID, nonce [16]byte, asked []ident.CID) (ident.Signed, error) {
	time.Sleep(poll.AskLimit - time.Second)
	m := s.in.liars[s.liar]
	st := ledger.Standing{Vault: vault, Charter: s.in.Vault.Charter.CID(), Nonce: nonce, Operator: m.Operator.Public(), Clock: ledger.Millis(s.in.Now)}
	for _, id := range asked {
		st.States = append(st.States, ledger.ReleaseStanding{Release: id, State: ledger.ReleaseCertified, Until: ledger.Millis(s.in.Now.Add(time.Hour))})
	}
	return ledger.SignStanding(m.Vote, st)
}

func (inventor) Release(context.Context, ident.CID, []byte) error { return poll.ErrNetwork }

func (inventor) Undo(ctx context.Context, _ ident.CID, _ ident.Signed) (ident.Signed, error) {
	<-ctx.Done()
	return ident.Signed{}, ctx.Err()
}

// invent has the liars name so many releases of each request that do not exist.
func (in invaded) invent(each int, asked ...ident.Signed) {
	var cases [][]byte
	for i, request := range asked {
		k := ledger.Case{Request: request, First: ledger.Millis(in.Now), State: ledger.StateCertified}
		for j := range each {
			k.Releases = append(k.Releases, ident.SumDagCBOR(fmt.Append(nil, i, j)))
		}
		p, err := k.Encode()
		in.Must(err)
		cases = append(cases, p)
	}
	for i, m := range in.liars {
		in.seat(inventor{pretender{cases: cases}, in, i}, m)
	}
}

// catchUp brings the second honest member back with all that the first has, and returns the requests.
func (in invaded) catchUp() (asked []ident.Signed) {
	vault := in.Vault.ID()
	cases, err := in.Stores[0].Cases(vault, ident.CID{}, 0)
	in.Must(err)
	for _, p := range cases {
		k, err := ledger.ParseCase(p)
		in.Must(err)
		in.Must(in.Stores[1].Request(vault, k.Request, ident.Signed{}))
		asked = append(asked, k.Request)
	}
	released, err := in.Stores[0].Released(vault, 1, len(in.segments))
	in.Must(err)
	for _, one := range released {
		in.Must(in.Stores[1].Release(vault, one.Cert))
	}
	in.seat(requeststest.StoreSeat{Store: in.Stores[1]}, in.honest[1])
	return asked
}

// A watcher passes its news on one by one before it looks again, and liars can name millions of releases.
// A true one is announced beside a few of theirs, even without its certificate.
func TestInventedReleasesHoldNoWatcherUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in := newInvaded(t, 0)
		in.release()
		in.catchUp()
		for i, m := range in.honest {
			in.seat(floodedReleases{requeststest.StoreSeat{Store: in.Stores[i]}}, m)
		}
		in.Now = in.Now.Add(time.Hour)
		decoy := in.Request(in.Vault.Owner, []ident.CID{in.target}, -1)
		in.invent(ledger.MaxCaseReleases, decoy)
		begun := time.Now()
		all, err := in.visit().News(t.Context())
		if took := time.Since(begun); len(all) > 1000 || took > poll.AskLimit || err == nil {
			t.Errorf("%d news after %v: %v", len(all), took, err)
		}
		if !slices.ContainsFunc(all, func(n news.News) bool { return n.Kind == news.NewsRelease && n.Case.Request.CID() != decoy.CID() }) {
			t.Error("the true release is not announced")
		}
	})
}

// punctual is a member that takes no undo once the context has ended.
type punctual struct{ poll.Seat }

func (s punctual) Undo(ctx context.Context, vault ident.CID, undo ident.Signed) (ident.Signed, error) {
	if err := ctx.Err(); err != nil {
		return ident.Signed{}, err
	}
	return s.Seat.Undo(ctx, vault, undo)
}

// Without the liars there is no undo certificate, so honest members must hear of each release in time.
func TestSlowLiarsOutlastNoUndo(t *testing.T) {
	const each = 4
	for name, undo := range map[string]func(context.Context, *Visit, invaded, requests.Case) error{
		"request": func(ctx context.Context, v *Visit, in invaded, k requests.Case) error {
			_, err := v.Undo(ctx, k, in.Vault.Owner)
			return err
		},
		"snapshot": func(ctx context.Context, v *Visit, in invaded, _ requests.Case) error {
			_, err := v.TakeBack(ctx, []ident.CID{in.target}, in.Vault.Owner)
			return err
		},
	} {
		try := func(t *testing.T) {
			in := invadedWith(t, 0, each)
			for _, segment := range in.segments {
				one := in
				one.segments = []ident.CID{segment}
				one.release()
			}
			asked := in.catchUp()
			in.invent(0)
			for _, m := range in.honest {
				in.seat(punctual{in.Seats[m.Node.Public()]}, m)
			}
			v := in.visit()
			k, err := v.Case(t.Context(), asked[0].CID().Hex())
			in.Must(err)

			trashTime, over := context.WithTimeout(t.Context(), poll.AskLimit*each/2)
			defer over()
			if undo(trashTime, v, in, k) == nil {
				t.Errorf("the %s is undone without a quorum", name)
			}
			for _, s := range in.Stores {
				if kept, err := s.Undoing(in.Vault.ID()); err != nil || len(kept) != each {
					t.Errorf("%s: a member keeps %d of %d releases from being erased: %v", name, len(kept), each, err)
				}
			}
		}
		t.Run(name, func(t *testing.T) { synctest.Test(t, try) })
	}
}
