//go:build slow

package visit

import (
	"slices"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/deletion/requeststest"
	"holdfast/vault/news"
)

// looks is how often a test asks for what must not depend on the order of a map.
const looks = 10

// expiring returns a vault with a week of trash, whose device is silent and has two snapshots that may expire.
func expiring(t *testing.T) (b *requeststest.Chamber, one, two ident.CID) {
	b = requeststest.NewChamberOf(t, 4, 3, func(c *ledger.Charter) {
		c.Retention, c.Trash = 0, int64(7*requeststest.Day/time.Second)
		c.Expiry = ledger.Expiry{After: int64(30 * requeststest.Day / time.Second), Newer: 1}
	})
	one, _ = b.Snapshot("one", 1)
	two, _ = b.Snapshot("two", 1)
	b.Snapshot("last", 1)
	b.Now = b.Now.Add(31 * requeststest.Day)
	return b, one, two
}

// expire lets the device delete snapshots by a new request, whether or not they are deleted already.
func expire(b *requeststest.Chamber, targets ...ident.CID) ident.CID {
	request, err := ledger.SignRequest(b.Lane.Key, ledger.Request{
		Vault: b.Vault.ID(), Charter: b.Vault.Charter.CID(), Kind: ledger.RequestExpiry,
		Targets: slices.SortedFunc(slices.Values(targets), ident.CID.Compare), Clock: ledger.Millis(b.Now),
	})
	b.Must(err)
	for _, s := range b.Stores {
		b.Must(s.Request(b.Vault.ID(), request, ident.Signed{}))
	}
	cases, _, err := requests.Collect(b.T.Context(), b.Council)
	b.Must(err)
	k, err := requests.Find(cases, request.CID().Hex())
	b.Must(err)
	_, err = requests.CarryOut(b.T.Context(), b.Council, k)
	b.Must(err)
	return request.CID()
}

// A snapshot that two requests have deleted is gone when the first trash time ends.
func TestSecondRequestPutsOffNoDeadline(t *testing.T) {
	b, one, two := expiring(t)
	end := b.Now.Add(7 * requeststest.Day)
	expire(b, one)
	b.Now = b.Now.Add(6 * requeststest.Day)
	expire(b, one, two)
	listed := func() map[ident.CID]time.Time {
		trash, err := visitOf(b).Trash(t.Context())
		b.Must(err)
		until := map[ident.CID]time.Time{}
		for _, x := range trash.List(t.Context()) {
			until[x.Entry] = x.Until
		}
		return until
	}
	for range looks {
		if until := listed(); !until[one].Equal(end) || !until[two].Equal(end.Add(6*requeststest.Day)) {
			t.Errorf("the first trash time ends at %v; listed until %v and %v", end, until[one], until[two])
			break
		}
	}

	b.Now = end
	for range looks {
		if until := listed(); len(until) != 1 || until[two].IsZero() {
			t.Errorf("after the first trash time, %d snapshots are listed", len(until))
			break
		}
	}
	v := visitOf(b)
	_, err := v.Trash(t.Context())
	b.Must(err)
	if back, err := v.TakeBack(t.Context(), []ident.CID{one}, b.Guardians[2]); err == nil || slices.Contains(back, one) {
		t.Errorf("%d are back after the first trash time: %v", len(back), err)
	}
}

// A request stands for all its snapshots, also for those that another one has deleted too.
func TestUndoOfARequestLeavesNoSnapshotDeleted(t *testing.T) {
	b, one, two := expiring(t)
	request := expire(b, one, two)
	expire(b, two)
	var v *Visit
	var found []ident.CID
	for i := 0; i == 0 || i < looks && len(found) == 2; i++ {
		v = visitOf(b)
		trash, err := v.Trash(t.Context())
		b.Must(err)
		found, err = trash.Find(request.Hex())
		b.Must(err)
	}
	back, err := v.TakeBack(t.Context(), found, b.Guardians[2])
	if err != nil || !requeststest.SameSet(back, []ident.CID{one, two}) {
		t.Errorf("%d of 2 snapshots are back: %v", len(back), err)
	}
}

func TestSecondRequestHidesNoReminder(t *testing.T) {
	b, one, _ := expiring(t)
	first := expire(b, one)
	b.Now = b.Now.Add(6 * requeststest.Day)
	second := expire(b, one)
	items, err := visitOf(b).News(t.Context())
	b.Must(err)
	for request, kind := range map[ident.CID]news.NewsKind{first: news.NewsLastLook, second: news.NewsRelease} {
		if !slices.ContainsFunc(items, func(n news.News) bool { return n.Kind == kind && n.Case.Request.CID() == request }) {
			t.Errorf("no %s among %v", kind, kindsOf(items))
		}
	}
}
