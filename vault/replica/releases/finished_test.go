//go:build slow

package releases_test

import (
	"context"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/deletion/requeststest"
	"holdfast/vault/replica/releases"
)

const day = requeststest.Day

// nightly returns a vault that has expired a snapshot on each of 80 nights, with the requests. The tenth is the owner's.
func nightly(t *testing.T) (j *requeststest.Job, asked []ident.CID) {
	j = requeststest.NewJob(t, 8*day)
	for night := range 90 {
		j.Backup(day)
		if night == 19 {
			asked = append(asked, j.Expire(j.Vault.Owner, 1))
		} else if night >= 10 {
			asked = append(asked, j.Expire(j.Lane.Key, 1))
		}
	}
	return j, asked
}

func wantDeleted(t *testing.T, j *requeststest.Job, r *releases.Set, asked []ident.CID) {
	t.Helper()
	if len(r.Forgotten) != len(asked) || len(r.Segments) != len(asked) {
		t.Fatalf("%d snapshots and %d segments are gone after %d expiries", len(r.Forgotten), len(r.Segments), len(asked))
	}
	for i, request := range asked {
		if entry := j.Links[i].CID; !slices.Equal(r.Forgotten[entry], []ident.CID{request}) || !r.Segments[j.Segments[entry][0]] {
			t.Fatalf("expiry %d is not known", i)
		}
	}
}

// watchedSeat counts what a member sends, and may lie about what is finished.
type watchedSeat struct {
	requeststest.ArchiveSeat
	certificates int
	cases        int
	invented     ledger.Finished // is added to its list
	vouches      bool            // for that too
	permanent    ident.PrivateKey
}

func (s *watchedSeat) Released(ctx context.Context, vault ident.CID, from int64, limit int) ([][]byte, error) {
	page, err := s.ArchiveSeat.Released(ctx, vault, from, limit)
	s.certificates += len(page)
	return page, err
}

func (s *watchedSeat) CasesSince(ctx context.Context, vault, after ident.CID, since int64) ([][]byte, error) {
	page, err := s.ArchiveSeat.CasesSince(ctx, vault, after, since)
	s.cases += len(page)
	return page, err
}

func (s *watchedSeat) Finished(ctx context.Context, vault ident.CID, before time.Time, from int64) (ledger.FinishedList, int64, error) {
	page, next, err := s.ArchiveSeat.Finished(ctx, vault, before, from)
	return append(page, s.invented...), next, err
}

func (s *watchedSeat) FinishedSummary(ctx context.Context, vault ident.CID, before time.Time) (ledger.FinishedSummary, error) {
	sum, err := s.ArchiveSeat.FinishedSummary(ctx, vault, before)
	if page, _, _ := s.Finished(ctx, vault, before, 1); s.vouches {
		sum.Digest = ledger.DigestFinished(page.All())
	}
	return sum, err
}

// Standing calls every release permanent if the seat has its vote key.
func (s *watchedSeat) Standing(ctx context.Context, vault ident.CID, nonce [16]byte, asked []ident.CID) (ident.Signed, error) {
	if s.permanent.IsZero() {
		return s.ArchiveSeat.Standing(ctx, vault, nonce, asked)
	}
	ch, err := s.Store.Charter(vault)
	i := slices.IndexFunc(ch.Members, func(m ledger.Member) bool { return m.Vote == s.permanent.Public() })
	st := ledger.Standing{Vault: vault, Charter: ch.CID(), Nonce: nonce, Operator: ch.Members[i].Operator, Clock: 2}
	for _, id := range asked {
		st.States = append(st.States, ledger.ReleaseStanding{Release: id, State: ledger.ReleaseCertified, Until: 1})
	}
	signed, failed := ledger.SignStanding(s.permanent, st)
	return signed, errors.Join(err, failed)
}

// watchSeats returns new seats in the charter's order.
func watchSeats(j *requeststest.Job) (seats []*watchedSeat) {
	for i, m := range j.Vault.Members {
		seats = append(seats, &watchedSeat{ArchiveSeat: requeststest.ArchiveSeat{StoreSeat: requeststest.StoreSeat{Store: j.Stores[i]}}})
		j.Seats[m.Node.Public()] = seats[i]
	}
	return seats
}

func TestFinishedExpiries(t *testing.T) {
	effort.Slow(t)
	j, asked := nightly(t)
	const inTrash = 8
	t.Run("are not kept or sent again", func(t *testing.T) {
		dir := t.TempDir()
		j.Sync(dir)
		seats := watchSeats(j)
		r := j.Sync(dir)
		wantDeleted(t, j, r, asked)
		if len(r.Certs) > inTrash+1+31 {
			t.Errorf("%d certificates are kept", len(r.Certs))
		}
		cases, _, err := requests.Docket(t.Context(), j.Council, r)
		j.Must(err)
		for _, request := range append(slices.Clone(asked[len(asked)-inTrash:]), asked[9]) {
			if k, err := requests.Find(cases, request.Hex()); err != nil || k.State != ledger.StateCertified {
				t.Errorf("a request that is in the trash, or the owner's, is %s: %v", k.State, err)
			}
		}
		if _, ok := requests.Leftover(cases); !ok || seats[0].certificates > 0 || seats[0].cases > 4 {
			t.Errorf("leftover %v; a member has sent %d certificates and %d cases", ok, seats[0].certificates, seats[0].cases)
		}
	})
	t.Run("are listed on demand", func(t *testing.T) {
		r := j.Sync(t.TempDir())
		cases, _, err := requests.WholeDocket(t.Context(), j.Council, r, "")
		j.Must(err)
		if len(cases) != len(asked) || slices.ContainsFunc(cases, func(k requests.Case) bool { return k.State != ledger.StateCertified || k.Segments != 1 }) {
			t.Errorf("%d cases, not all certified", len(cases))
		}
		wantDeleted(t, j, r, asked)
	})
	t.Run("are not in the trash", func(t *testing.T) {
		trash := requests.Trash{Council: j.Council, Releases: j.Sync(t.TempDir())}
		if list := trash.List(t.Context()); len(list) != inTrash-1 {
			t.Errorf("%d snapshots are in the trash", len(list))
		}
		if _, err := trash.TakeBack(t.Context(), []ident.CID{j.Links[0].CID}, j.Lane.Key, func(context.Context) {}); !errors.Is(err, ledger.ErrTooLate) {
			t.Errorf("undo: %v", err)
		}
	})
	t.Run("are not invented", func(t *testing.T) { testInvented(t, j, asked) })
	t.Run("are learned from members without a list", func(t *testing.T) {
		for i, m := range j.Vault.Members {
			j.Seats[m.Node.Public()] = requeststest.StoreSeat{Store: j.Stores[i]}
		}
		r := j.Sync(t.TempDir())
		wantDeleted(t, j, r, asked)
		if len(r.Certs) != inTrash+1 {
			t.Errorf("%d certificates are kept", len(r.Certs))
		}
		cases, _, err := requests.Docket(t.Context(), j.Council, r)
		if err != nil || slices.ContainsFunc(cases, func(k requests.Case) bool { return k.State != ledger.StateCertified }) {
			t.Errorf("a finished request can be carried out again: %v", err)
		}
	})
}

// A new machine takes no row on the word of too few, and fetches few certificates if a quorum agrees.
func testInvented(t *testing.T, j *requeststest.Job, asked []ident.CID) {
	live := j.Live[0]
	invented := ledger.NewFinished(ledger.Release{Request: live, Charter: j.Vault.ID()}, ledger.Request{Targets: []ident.CID{live}}, j.Now)
	for _, lie := range []struct{ sending, vouching int }{{0, 0}, {1, 0}, {1, 1}, {2, 2}, {4, 0}} {
		seats := watchSeats(j)
		for i := range lie.sending {
			seats[i].invented, seats[i].vouches = invented, i < lie.vouching
		}
		wantDeleted(t, j, j.Sync(t.TempDir()), asked)
		if got := seats[3].certificates; lie.sending < 2 && got > 38 {
			t.Errorf("%+v: %d certificates were fetched", lie, got)
		}
	}
}

// A liar withholds old certificates, hands them in at once, and calls them permanent.
func TestDeletionInTheTrashIsNotFinished(t *testing.T) {
	effort.Slow(t)
	j := requeststest.NewJob(t, 8*day)
	for range 41 {
		j.Backup(time.Hour)
	}
	j.Now = j.Now.Add(9 * day)
	j.Backup(time.Hour) // the expiries of a silent device are news, and are kept for that reason
	for range 40 {
		j.Expire(j.Lane.Key, 1)
	}
	watchSeats(j)[0].permanent = j.Vault.Members[0].Vote
	j.Council.Now = func() time.Time { return j.Now.Add(60 * day) }
	if r := j.Sync(t.TempDir()); len(r.Certs) != 40 {
		t.Errorf("%d of 40 certificates are kept", len(r.Certs))
	}
}

// A lost or damaged piece of the cache costs a download. So do other members, since the former may have lied.
func TestArchiveIsFetchedAgain(t *testing.T) {
	j, dir := requeststest.NewJob(t, 8*day), t.TempDir()
	invented := j.Vault.ID()
	members := j.Vault.Charter.Members
	j.Now = j.Now.Add(60 * day)
	seats := watchSeats(j)
	row := ledger.NewFinished(ledger.Release{Request: invented, Charter: invented}, ledger.Request{Targets: slices.Repeat([]ident.CID{invented}, ledger.MaxTargets)}, j.Now)
	poison := func() {
		for _, s := range seats {
			s.invented, s.vouches = row, true
		}
		j.Must(os.RemoveAll(dir))
		j.Sync(dir)
		for _, s := range seats {
			s.invented = nil
		}
		if !j.Sync(dir).IsForgotten(invented) {
			t.Fatal("the cache does not hold what all members have listed")
		}
	}
	poison()
	pieces, err := filepath.Glob(filepath.Join(dir, "finished", "*"))
	j.Must(errors.Join(err, os.WriteFile(pieces[0], row[:len(row)-1], 0o600)))
	if j.Sync(dir).IsForgotten(invented) {
		t.Error("a damaged piece was used")
	}
	poison()
	j.Council.InForce.Members = members[1:]
	j.Council.Chain = ledger.Chain{}
	if r := j.Sync(dir); len(r.Forgotten) > 0 {
		t.Errorf("former members still hide %v", slices.Collect(maps.Keys(r.Forgotten)))
	}
}

// replaceMember puts a member without any releases in the place of the first.
func replaceMember(j *requeststest.Job) {
	newcomer := ledgertest.NewMember("newcomer")
	j.Vault.Others = []ledgertest.Member{newcomer}
	link := j.Vault.Succeed(j.Owner, j.Vault.Next(func(ch *ledger.Charter) {
		ch.Admitted, ch.Members[0] = []ident.PublicKey{ch.Members[0].Operator}, newcomer.Listed()
		slices.SortFunc(ch.Members, func(a, b ledger.Member) int { return a.Operator.Compare(b.Operator) })
	}), false, j.Lane)
	var err error
	j.Council.Chain, err = j.Council.Chain.Append(link)
	j.Must(err)
	j.Council.InForce, j.Seats[newcomer.Node.Public()] = j.Vault.Charter, requeststest.ArchiveSeat{StoreSeat: requeststest.StoreSeat{Store: requeststest.NewJob(j.T, day).Stores[0]}}
	for _, s := range j.Stores[1:] {
		j.Must(s.Adopt(j.Vault.ID(), ident.PublicKey{}, link))
	}
}

// A new member has no rows. The others are enough for a new machine, and an old one keeps its rows without them.
func TestNewMemberCostsNoHistory(t *testing.T) {
	effort.Slow(t)
	j, asked := nightly(t)
	dir, seats := t.TempDir(), watchSeats(j)
	j.Sync(dir)
	replaceMember(j)
	sync := func(dir string, most int) *releases.Set {
		t.Helper()
		seats[3].certificates = 0
		ctx, r := t.Context(), releases.New(dir)
		r.Load(j.Council.Chain.At)
		_, err := releases.Learn(ctx, j.Council, r, releases.Ask(ctx, j.Council, r)(), j.Council.Chain.At)
		j.Must(err)
		r.Finish(ctx, j.Council, j.Lanes(), j.Council.Chain.At)
		wantDeleted(t, j, r, asked)
		if got := seats[3].certificates; got > most {
			t.Errorf("%d certificates were fetched, want at most %d", got, most)
		}
		return r
	}
	sync(t.TempDir(), 38)
	seats[1].invented, seats[1].vouches = ledger.NewFinished(ledger.Release{Request: j.Live[0], Charter: j.Vault.ID()}, ledger.Request{Targets: j.Live[:1]}, j.Now), true
	sync(dir, 0)
	if r := sync(t.TempDir(), len(asked)); len(r.Certs) > len(asked)/2 {
		t.Errorf("%d certificates are kept", len(r.Certs))
	}
}
