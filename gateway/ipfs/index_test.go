//go:build slow

package ipfs_test

import (
	"context"
	"fmt"
	"iter"
	"math"
	"math/rand/v2"
	"net/url"
	"slices"
	"testing"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/table/tabletest"
	"holdfast/gateway/ipfs"
	"holdfast/gateway/ipfs/pinning"
	"holdfast/internal/dev/seeded"
)

// metered counts the rows that views read.
type metered struct {
	table.Store
	rows int
}

type meteredView struct {
	table.View
	rows *int
}

func (m *metered) View(ctx context.Context, read func(table.View) error) error {
	return m.Store.View(ctx, func(v table.View) error { return read(meteredView{v, &m.rows}) })
}

func (v meteredView) Get(key []byte) (table.Row, bool, error) {
	*v.rows++
	return v.View.Get(key)
}

func (v meteredView) Scan(from []byte) iter.Seq2[table.Row, error] {
	return func(yield func(table.Row, error) bool) {
		for row, err := range v.View.Scan(from) {
			if *v.rows++; !yield(row, err) {
				return
			}
		}
	}
}

// putEarlierPin stores a pin as abf54b6b does, which notes no change.
func putEarlierPin(t *testing.T, s table.Store, n int, status string) {
	created := time.Date(2020, 1, 1, 0, 0, n, 0, time.UTC)
	note := fmt.Sprintf(`{"root":{"/":"bafkqaaa"},"created":%q,"status":%q}`, created.Format(time.RFC3339), status)
	o := &bucket.Object{Key: fmt.Sprintf("pin/%016x-%x", math.MaxInt64-created.UnixMilli(), n)}
	o.Headers = []bucket.Pair{{Name: "ipfs", Value: note}}
	check(t, bucket.PutMany(t.Context(), s, ipfs.Bucket, nil))
	check(t, bucket.Update(t.Context(), s, ipfs.Bucket, func(e *bucket.Editor) error { return e.Put(o, bucket.Condition{}) }))
}

func TestPageCostsTheSameAtAnyNumberOfPins(t *testing.T) {
	cost := func(pins int) int {
		s := &metered{Store: &tabletest.Memory{}}
		for n := range pins {
			putEarlierPin(t, s, n, "pinned")
			putEarlierPin(t, s, pins+n, "failed")
		}
		a, before := newAPI(pinning.Config{Store: s}), "2030-01-01T00:00:00Z"
		a.do(t, "GET", "/pins", "", 200)
		s.rows = 0
		for left := pins; left > pins-40; left -= 10 {
			a.do(t, "POST", "/pins", `{"cid":"bafkqaaa"}`, 202)
			page := a.do(t, "GET", "/pins?before="+url.QueryEscape(before), "", 200)
			if page.Count != left || len(page.Results) != 10 {
				t.Fatalf("%d of %d pins, and not 10 of %d", len(page.Results), page.Count, left)
			}
			before = page.Results[9].Created
		}
		return s.rows
	}
	if few, many := cost(50), cost(1000); few != many {
		t.Errorf("the pages read %d rows among 50 pins, and %d among 1,000", few, many)
	}
}

func TestIndexAgreesWithTheRows(t *testing.T) {
	s, random := &tabletest.Memory{}, rand.New(rand.NewPCG(seeded.Seed(t), 0))
	index, pins := ipfs.NewIndex(s), []ipfs.Pin{{}}
	for range 60 {
		for range random.IntN(4) + random.IntN(8)/7*100 { // sometimes more changes than the table lists
			p, b := pins[len(pins)-1-random.IntN(min(len(pins), 8))], raw(fmt.Sprint(len(pins)))
			switch _, gone := ipfs.GetPin(t.Context(), s, p.ID); {
			case gone != nil || random.IntN(5) == 0:
				pins = append(pins, must(ipfs.Queue(t.Context(), s, ipfs.Pin{Root: b.CID, Name: string(b.Data)}, "")))
			case random.IntN(4) == 0:
				pins = append(pins, must(ipfs.Queue(t.Context(), s, ipfs.Pin{Root: b.CID, Name: string(b.Data)}, p.ID)))
			case random.IntN(4) == 0:
				check(t, ipfs.Unpin(t.Context(), s, p.ID))
			default:
				attempt(t, s, p, having(raw(p.Name[random.IntN(2):])))
			}
		}
		selection := ipfs.Selection{Statuses: []ipfs.Status{ipfs.Queued, ipfs.Pinned, ipfs.Failed}[random.IntN(2) : 2+random.IntN(2)]}
		selection.After = pins[random.IntN(len(pins)/2+1)].Created
		selection.Before = pins[(len(pins)-random.IntN(3)+len(pins))%len(pins)].Created
		var want []string
		for p, err := range ipfs.Pins(t.Context(), s) {
			check(t, err)
			within := p.Created.After(selection.After) && (selection.Before.IsZero() || p.Created.Before(selection.Before))
			if within && !p.Replaced() && slices.Contains(selection.Statuses, p.Status) {
				want = append(want, p.ID)
			}
		}
		got, count, err := index.Page(t.Context(), selection, 5)
		if err != nil || count != len(want) ||
			!slices.EqualFunc(got, want[:min(5, count)], func(p ipfs.Pin, id string) bool { return p.ID == id }) {
			t.Fatalf("%+v: %d pins, the first %+v, %v; want %v", selection, count, got, err, want)
		}
	}
}

func TestIndexFindsChangesThatWereNotNoted(t *testing.T) {
	s := &tabletest.Memory{}
	index := ipfs.NewIndex(s)
	want := func(n int) {
		t.Helper()
		pins, count, err := index.Page(t.Context(), ipfs.Selection{Statuses: []ipfs.Status{ipfs.Queued}}, 10)
		if err != nil || count != n || len(pins) != n {
			t.Fatal(pins, count, err)
		}
	}
	want(0)
	putEarlierPin(t, s, 1, "queued")
	check(t, index.Refresh(t.Context()))
	want(1)
	putEarlierPin(t, s, 1, "failed")
	want(0)
}
