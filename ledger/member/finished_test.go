package member_test

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"testing"
	"time"

	bolt "go.etcd.io/bbolt"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

// job is one member of a vault whose device backs up daily and lets the snapshot of 10 days before expire.
type job struct {
	*court
	live     []ledgertest.Step
	requests []ident.CID
	releases []ident.CID
}

func newJob(t *testing.T) *job {
	c := newCourt(t, func(ch *ledger.Charter) { ch.Retention, ch.Expiry = 0, ledger.Expiry{After: 8 * 24 * 3600, Newer: 7} })
	c.run(c.owner, c.owner.Enrol(c.vault.Grant(c.lane.Key, ledger.Full)))
	c.stores = c.stores[:1]
	return &job{court: c}
}

// run lets days pass.
func (j *job) run(days int) {
	for range days {
		step := j.snapshot(j.lane, fmt.Sprint(j.lane.Height), 1)
		mustNot(j.t, j.stores[0].Adopt(j.id(), ident.PublicKey{}, j.vault.LinkOf(step, 0, 1, 2, 3)))
		j.lane.Advance(step)
		j.wait(day)
		if j.live = append(j.live, step); len(j.live) <= 10 {
			continue
		}
		r := j.vault.DraftRequest(ledger.RequestExpiry, j.live[0].Entry.CID())
		r.Clock = ledger.Millis(j.now())
		request := must(ledger.SignRequest(j.lane.Key, r))
		mustNot(j.t, j.stores[0].Request(j.id(), request, ident.Signed{}))
		release := j.vault.Release(request.CID(), j.free(0, request.CID())...)
		must(j.consent(0, release))
		cert, _, err := ledger.NewReleaseCertificate(release, j.vault.Consents(release, 3), j.vault.Charter)
		mustNot(j.t, err)
		j.tell(cert)
		j.live, j.requests, j.releases = j.live[1:], append(j.requests, request.CID()), append(j.releases, ident.SumDagCBOR(release))
		must(j.stores[0].Cases(j.id(), ident.CID{}, ledger.Never))
	}
}

// listed returns the requests in all pages.
func (j *job) listed(since int64) (ids []ident.CID) {
	for after := (ident.CID{}); ; after = ids[len(ids)-1] {
		page := must(j.stores[0].Cases(j.id(), after, since))
		if len(page) == 0 {
			return ids
		}
		for _, p := range page {
			ids = append(ids, must(ledger.ParseCase(p)).Asked().CID())
		}
	}
}

// Allocations stand for work: each record that is read takes some.
func TestDeletionCostsByWhatIsKept(t *testing.T) {
	effort.Slow(t)
	j := newJob(t)
	j.run(30)
	young := testing.AllocsPerRun(8, func() { j.run(1) })
	j.run(260)
	if old := testing.AllocsPerRun(8, func() { j.run(1) }); old > 1.25*young {
		t.Errorf("a day takes %.0f allocations, and took %.0f", old, young)
	}
	slices.Reverse(j.requests)
	if !slices.Equal(j.listed(0), j.requests) {
		t.Error("the whole list is not all requests, the newest first")
	}
}

func TestKnownReleasesAreLeftOut(t *testing.T) {
	j := newJob(t)
	j.run(30)
	open := j.ask(ledger.RequestRelease, j.live[0])
	j.opine(ledger.Veto, j.requests[1], 0)
	released := must(j.stores[0].Released(j.id(), 1, 100))
	want := []ident.CID{open}
	for i := 19; i > 13; i-- {
		want = append(want, j.requests[i])
	}
	if got := j.listed(released[13].Seq); !slices.Equal(got, append(want, j.requests[1])) {
		t.Errorf("%d requests are listed beside 6 new releases, an open request and a veto", len(got))
	}
	if got := j.listed(ledger.Never); !slices.Equal(got, append(want[:5], j.requests[1])) {
		t.Errorf("%d requests are listed beside the latest 4, an open request and a veto", len(got))
	}
}

// What was left out as released counts again when the clock goes back, or when the release is undone after all.
func TestRevivedSnapshotNeedsItsSegments(t *testing.T) {
	c := newCourt(t, atOnce)
	one := c.add("one", 1)
	two := c.add("two", 1, 0)
	first := c.ask(ledger.RequestRelease, one)
	c.opine(ledger.Approve, first, 0, 1)
	release := c.release(first)
	second := c.ask(ledger.RequestRelease, two)
	wantFree := func(count int) {
		t.Helper()
		if got := c.free(0, second); len(got) != count {
			t.Errorf("%d segments are free, want %d", len(got), count)
		}
	}
	wantFree(1)
	c.wait(8 * day)
	wantFree(2)
	c.wait(-8 * day)
	wantFree(1)
	c.wait(8 * day)
	wantFree(2)
	mustNot(t, c.stores[0].Undone(c.id(), c.undoCertificate(release)))
	wantFree(1)
}

func TestFinishedSummary(t *testing.T) {
	j := newJob(t)
	j.run(30)
	summary := func() (ledger.FinishedSummary, int) {
		sum := must(j.stores[0].FinishedSummary(j.id(), j.now()))
		page, _, err := j.stores[0].Finished(j.id(), j.now(), 1)
		if err != nil || ledger.DigestFinished(page.All()) != sum.Digest {
			t.Fatalf("the list does not have its digest: %v", err)
		}
		rest := must(j.stores[0].Released(j.id(), sum.Last+1, 100))
		rows := len(slices.Collect(page.All()))
		if rows+len(sum.Others)+len(rest) != len(j.releases) {
			t.Fatalf("%d finished, %d others and %d later releases, of %d", rows, len(sum.Others), len(rest), len(j.releases))
		}
		return sum, rows
	}
	before, rows := summary()
	if rows != 20-7 {
		t.Errorf("%d of 20 releases are finished, with 7 in the trash", rows)
	}
	open := j.ask(ledger.RequestRelease, j.live[0])
	j.reopenWithout("pending", "finished")
	if after, _ := summary(); after.Digest != before.Digest || j.listed(ledger.Never)[0] != open {
		t.Error("a store of an earlier version has other lists")
	}
	mustNot(t, j.stores[0].Undone(j.id(), j.undoCertificate(j.releases[3])))
	if _, left := summary(); left != rows-1 {
		t.Errorf("%d releases are finished after an undo, of %d", left, rows)
	}
}

// reopenWithout takes buckets out of the store, and how far its releases are closed.
func (j *job) reopenWithout(buckets ...string) {
	mustNot(j.t, j.stores[0].Close())
	db := must(bolt.Open(filepath.Join(j.dirs[0], database), 0o600, &bolt.Options{Timeout: time.Second}))
	mustNot(j.t, errors.Join(db.Update(func(tx *bolt.Tx) error {
		b := tx.Bucket(j.id().Bytes())
		err := b.Bucket([]byte("about")).Delete([]byte("closed"))
		for _, name := range buckets {
			err = errors.Join(err, b.DeleteBucket([]byte(name)))
		}
		return err
	}), db.Close()))
	j.stores[0] = open(j.t, j.config(0))
}

func (c *court) undoCertificate(release ident.CID) []byte {
	cert, _, err := ledger.NewUndoCertificate(release, c.vault.Undone(release, 3), c.vault.Charter)
	mustNot(c.t, err)
	return cert
}
