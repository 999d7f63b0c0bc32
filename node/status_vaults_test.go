package node

import (
	"slices"
	"testing"
	"time"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/ledger/ledgertest"
	"holdfast/node/nodetest"
	"holdfast/node/volume"
	"holdfast/placement/margin"
)

// holdersMap is a vault of segments coded 2/4, one shard with each of four holders.
func holdersMap(segments int) *custody.Map {
	m := custody.New()
	var held []int
	for _, name := range []string{"a", "b", "c", "d"} {
		key := ledgertest.Key(name).Public()
		held = append(held, m.Holder(custody.Holder{Node: key, Operator: key}))
	}
	for i := range segments {
		m.Add(custody.Segment{CID: ident.SumDagCBOR([]byte{byte(i)}), Code: erasure.Code{K: 2, N: 4}, RowSize: 1 << 14, Held: slices.Clone(held)})
	}
	return m
}

// What a report says becomes margins from 0 to n-k, whatever was lost.
func TestCustodyOf(t *testing.T) {
	t.Parallel()
	for lost, want := range []CustodyStatus{
		{Segments: 3, Target: 2, Worst: 2, Margins: []int64{0, 0, 3}},
		{Segments: 3, Target: 2, Worst: 1, Margins: []int64{0, 3, 0}, Below: 3, AtRisk: 3},
		{Segments: 3, Target: 2, Worst: 0, Margins: []int64{3, 0, 0}, Below: 3, AtRisk: 3},
		{Segments: 3, Target: 2, Worst: -1, Margins: []int64{0, 0, 0}, Below: 3, AtRisk: 3, Lost: 3},
	} {
		m := holdersMap(3)
		loss := m.Loss()
		for i := range lost {
			loss.Holder(i)
		}
		got := custodyOf(m.Judge(loss))
		if !slices.Equal(got.Margins, want.Margins) || got.Segments != want.Segments || got.Target != want.Target || got.Worst != want.Worst || got.Below != want.Below || got.AtRisk != want.AtRisk || got.Lost != want.Lost {
			t.Errorf("%d lost: %+v, not %+v", lost, got, want)
		}
	}
	if got := custodyOf(custody.New().Judge(nil)); got.Segments != 0 || got.Margins != nil {
		t.Errorf("of nothing: %+v", got)
	}
	m := holdersMap(2)
	loss := m.Loss()
	loss.Shard(ident.SumDagCBOR([]byte{0}), 1)
	if got := custodyOf(m.Judge(loss)); got.Worst != 1 || !slices.Equal(got.Margins, []int64{0, 1, 1}) || got.Below != 1 {
		t.Errorf("one shard: %+v", got)
	}
}

func noMargin(*volume.Stores, ident.CID) (vaultMargin, error) { return vaultMargin{}, nil }

// A member says how safe its vaults are; who is none says nothing of that.
func TestVaultsOfStatus(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	_, err := b.Ledgers.Accept(t.Context(), b.Vault.Signed)
	must(t, err)
	s := newSafety(b.Clock.Now)
	must(t, b.Volume.Use(t.Context(), func(p *volume.Stores) error {
		all := s.vaults(p, nil, noMargin)
		if len(all) != 1 || !all[0].Member || all[0].Vault != b.Vault.ID().String() || all[0].Custody == nil || all[0].Custody.Segments != 0 {
			t.Errorf("%+v", all)
		}
		if c := all[0].Catalog; c == nil || c.Entries != 0 || !c.Newest.IsZero() {
			t.Errorf("of an empty ledger: %+v", c)
		}
		return nil
	}))
}

// A node that is too slow to count all its vaults for one status still lists them all, and counts them in turn.
func TestSlowNodeCountsVaultsInTurn(t *testing.T) {
	t.Parallel()
	const vaults = 4 * leastCounted
	b := nodetest.NewBench(t, 4)
	for i := range vaults {
		signed, err := ledger.SignCharter(b.Vault.Owner, b.Vault.Draft(string(rune('a'+i))))
		must(t, err)
		_, err = b.Ledgers.Accept(t.Context(), signed)
		must(t, err)
	}
	now := b.Clock.Now()
	s := newSafety(func() time.Time {
		now = now.Add(countingTime / 10)
		return now
	})
	var last map[ident.CID]countedSafety
	for range 2 {
		for range vaults / leastCounted {
			now = now.Add(time.Minute)
			began := now
			if all := s.vaults(b.Stores(), nil, noMargin); len(all) != vaults || now.Sub(began) > 3*countingTime {
				t.Errorf("a status lists %d vaults, and takes %v", len(all), now.Sub(began))
			}
		}
		for _, vault := range b.Stores().Member.All() {
			if !s.counted[vault].until.After(last[vault].until) {
				t.Errorf("vault %v has not had its turn", vault)
			}
		}
		last = s.counted
	}
}

// However long a count has taken, operators and guardians learn of a later loss in time.
func TestSlowCountHidesNoLoss(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	_, err := b.Ledgers.Accept(t.Context(), b.Vault.Signed)
	must(t, err)
	b.Commit(10) // so figures are reused for a millisecond at most
	readers := map[string]func(*safety, marginCounter) int{
		"an operator": func(s *safety, of marginCounter) int { return s.vaults(b.Stores(), nil, of)[0].DataGoneAfter },
		"a guardian":  func(s *safety, of marginCounter) int { return s.one(b.Stores(), b.Vault.ID(), of).margin.DataGoneAfter },
	}
	const before, after = 3, 2
	for reader, read := range readers {
		for _, c := range []struct {
			takes, later time.Duration
			want         int
		}{
			{takes: time.Microsecond, later: 19 * time.Microsecond, want: before},
			{takes: time.Microsecond, later: 20 * time.Microsecond, want: after},
			{takes: time.Second, later: 999 * time.Microsecond, want: before},
			{takes: time.Second, later: time.Millisecond, want: after},
			{takes: time.Hour, later: time.Millisecond, want: after},
		} {
			now, truth := b.Clock.Now(), before
			s := newSafety(func() time.Time { return now })
			count := func(*volume.Stores, ident.CID) (m vaultMargin, err error) {
				now = now.Add(c.takes)
				m.Level, m.DataGoneAfter = margin.Whole, truth
				return m, nil
			}
			read(s, count)
			now, truth = now.Add(c.later), after
			if got := read(s, count); got != c.want {
				t.Errorf("%v after a count that took %v, %s reads %d, want %d", c.later, c.takes, reader, got, c.want)
			}
		}
	}
}

// The catalog's figures follow what is certified, and no device's clock takes them into
// the future.
func TestCatalogOfStatus(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 1)
	_, err := b.Ledgers.Accept(t.Context(), b.Vault.Signed)
	must(t, err)
	l := b.Vault.OwnerLane()
	var c catalog
	for i := range 3 {
		must(t, b.Volume.Use(t.Context(), func(p *volume.Stores) error {
			c, err = catalogOf(p, b.Vault.ID(), b.Clock.Now(), c)
			return err
		}))
		b.Certify(l, l.Enrol(b.Vault.Grant(ledgertest.Key(string(rune('a'+i))), ledger.Full)))
	}
	must(t, b.Volume.Use(t.Context(), func(p *volume.Stores) error {
		for _, now := range []time.Time{b.Clock.Now(), b.Clock.Now(), b.Clock.Now().Add(-24 * time.Hour), b.Clock.Now()} {
			if c, err = catalogOf(p, b.Vault.ID(), now, c); err != nil || c.Entries != 3 || c.Newest.After(now) || c.Newest.Before(now.Add(-time.Hour)) {
				t.Errorf("at %v: %+v, %v", now, c, err)
			}
		}
		return nil
	}))
}
