//go:build slow

package visit

import (
	"context"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/seeded"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
	"holdfast/vault/deletion/longpast"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/deletion/requeststest"
	"holdfast/vault/replica/history"
)

// shownBodies is a member's store, asked for bodies. Spoil may change an answer.
type shownBodies struct {
	store *member.Store
	spoil func([]byte) ([]byte, error)
}

func (s shownBodies) Body(_ context.Context, vault, body ident.CID) ([]byte, error) {
	p, err := s.store.Body(vault, body)
	if err == nil && s.spoil != nil {
		return s.spoil(p)
	}
	return p, err
}

func refuse([]byte) ([]byte, error) { return nil, ledger.ErrForbidden }

// storeOf returns the store of a member.
func storeOf(b *requeststest.Chamber, m ledger.Member) *member.Store {
	return b.Stores[slices.IndexFunc(b.Vault.Members, func(x ledgertest.Member) bool { return x.Node.Public() == m.Node })]
}

// readerOf is a visit that may read bodies.
func readerOf(b *requeststest.Chamber, spoil func([]byte) ([]byte, error)) *Visit {
	v := visitOf(b)
	v.council.Grants = func(ident.PublicKey) (g ledger.Grant, enrolled, revoked bool) { return g, false, false }
	v.lanes = func(m ledger.Member) laneReader { return storeLanes{storeOf(b, m)} }
	v.bodies = func(m ledger.Member) bodyReader { return shownBodies{storeOf(b, m), spoil} }
	return v
}

// commit certifies a snapshot with one new segment, and a clock that is years behind.
func commit(b *requeststest.Chamber, source [16]byte, partial bool, refers ...int64) ident.CID {
	key := b.Lane.Key.Public()
	c := b.Lane.Commit(fmt.Sprint("snapshot ", b.Lane.Height), 1)
	c.Source, c.Body.Partial = source, partial
	for i := range c.Receipts {
		c.Receipts[i].Time, c.Receipts[i].Until = ledger.Millis(b.Now), ledger.Millis(b.Now.Add(8*requeststest.Day))
	}
	c.Refs = ledger.Set{Lane: key}.With(key, ident.CID{}, ledger.NewSpans(append(refers, b.Lane.Count)...)).Full()
	return b.Run(b.Lane, b.Lane.Finish(c))
}

func factsOf(t *testing.T, v *Visit, request ident.Signed) (requests.Case, Facts) {
	t.Helper()
	k, err := v.Case(t.Context(), request.CID().Hex())
	if err != nil {
		t.Fatal(err)
	}
	return k, v.Facts(t.Context(), k)[0]
}

func TestFactsOfADeletion(t *testing.T) {
	b := requeststest.NewChamber(t, 4, 3)
	b.Now = b.Now.Add(100 * requeststest.Day)
	first, second := commit(b, [16]byte{1}, false), commit(b, [16]byte{1}, false, 0)
	commit(b, [16]byte{1}, true)
	commit(b, history.TagSource(), true)
	request := b.Request(b.Lane.Key, []ident.CID{first})

	k, f := factsOf(t, readerOf(b, nil), request)
	if f.Outcome != SomeRemain || f.Total != 3 || f.Going.Count != 1 || f.Remaining.Count != 1 || f.Partial != 1 || k.Asker != b.Grant.Name || f.Machines[0].Name != b.Grant.Name {
		t.Fatalf("asked by %q: %+v", k.Asker, f)
	}
	if s := f.Remaining.Newest[0]; s.ID != second || s.Added <= 0 || s.Size != s.Added+f.Going.Added || s.Date.Claimed || s.Date.Time.Sub(b.Now).Abs() > time.Second {
		t.Errorf("what remains at %v: %+v", b.Now, s)
	}
	k, f = factsOf(t, readerOf(b, refuse), request)
	if f.Outcome != NoneKnown || f.Unverified != 2 || f.Going.Added != Unknown || f.Going.Newest[0].Size != Unknown || f.Going.Last.Claimed || k.Asker != "" {
		t.Errorf("with members that refuse bodies: %+v", f)
	}
	b.Request(b.Lane.Key, []ident.CID{second})
	if _, f = factsOf(t, readerOf(b, nil), request); f.Outcome != NoneRemain || f.Requested != 1 {
		t.Errorf("with a second request: %+v", f)
	}
}

func TestFactsOfBucketCommits(t *testing.T) {
	for name, c := range map[string]struct {
		backup  bool // the vault has one, as entry 3
		target  int  // of the older commit, the newest, and a later one that is aside
		commits int
		newest  bool
		outcome Outcome
	}{
		"an older commit":                     {target: 0, commits: 1, outcome: SomeRemain},
		"one that is aside":                   {target: 2, commits: 1, outcome: SomeRemain},
		"the newest":                          {target: 1, commits: 1, newest: true, outcome: NoneKnown},
		"the newest, beside a backup":         {backup: true, target: 1, commits: 1, newest: true, outcome: SomeRemain},
		"the only backup, beside the commits": {backup: true, target: 3, outcome: NoneRemain},
	} {
		b, source := requeststest.NewChamber(t, 4, 3), history.BucketSource()
		b.Now = b.Now.Add(100 * requeststest.Day)
		entries := []ident.CID{commit(b, source, false), commit(b, source, false), commit(b, source, true)}
		if c.backup {
			entries = append(entries, commit(b, [16]byte{1}, false))
		}
		_, f := factsOf(t, readerOf(b, nil), b.Request(b.Lane.Key, []ident.CID{entries[c.target]}))
		if f.Buckets.Going.Count != c.commits || f.Machines[0].NewestCommit != c.newest || f.Outcome != c.outcome {
			t.Errorf("%s: %+v", name, f)
		}
	}
}

func TestCommitsDoNotCountAsBackups(t *testing.T) {
	b := requeststest.NewChamber(t, 4, 3)
	b.Now = b.Now.Add(100 * requeststest.Day)
	var backups, commits []ident.CID
	for range 4 {
		backups = append(backups, commit(b, [16]byte{1}, false))
		commits = append(commits, commit(b, history.BucketSource(), false), commit(b, history.BucketSource(), false))
	}
	tags, unseen := commit(b, history.TagSource(), true), ident.SumDagCBOR([]byte("kept back"))
	v := readerOf(b, nil)
	l := look{stock: v.readStock(t.Context()), devices: &deviceBook{}, deleted: func(ident.CID) bool { return false }}
	type counts struct{ going, total, remaining, commits int }
	for name, c := range map[string]struct {
		targets []ident.CID
		want    counts
	}{
		"two backups":          {backups[:2], counts{2, 4, 2, 0}},
		"all, among commits":   {slices.Concat(backups, commits[:3]), counts{4, 4, 0, 3}},
		"only commits":         {commits[:3], counts{0, 4, 4, 3}},
		"a backup and tags":    {[]ident.CID{backups[0], tags}, counts{1, 4, 3, 0}},
		"a commit and no show": {[]ident.CID{commits[0], unseen}, counts{1, 5, 4, 1}},
	} {
		r := ledger.Request{Targets: c.targets}
		f := l.facts(r, l.sort(r))
		got := counts{f.Going.Count, f.Total, f.Remaining.Count, f.Buckets.Going.Count}
		if got != c.want || f.OnlyBuckets() != (c.want.going == 0) {
			t.Errorf("%s: %+v, not %+v", name, got, c.want)
		}
		cases := []requests.Case{{Request: r, State: ledger.StateRequested}}
		if v.countCommits(t.Context(), cases); cases[0].Commits != c.want.commits {
			t.Errorf("%s: the news count %d commits", name, cases[0].Commits)
		}
		if f.All.Going.Count != len(c.targets) || f.Machines[0].Remaining.Count != c.want.remaining {
			t.Errorf("%s: %+v", name, f)
		}
	}
}

// lyingLanes is a member that cuts, shifts or spoils what it shows.
type lyingLanes struct {
	laneReader
	lie int
}

func (s lyingLanes) Links(ctx context.Context, vault ident.CID, lane ident.PublicKey, from int64, limit int) ([][]byte, error) {
	page, err := s.laneReader.Links(ctx, vault, lane, max(1, from-int64(s.lie%2)), limit)
	switch {
	case s.lie == 2:
		return nil, nil
	case s.lie == 4 && len(page) > 0:
		page[0] = page[0][:len(page[0])/2]
	}
	return page, err
}

// Whatever is requested, deleted or hidden, all targets go, and only complete snapshots that no request names are said to remain.
func TestFactsNeverUnderstate(t *testing.T) {
	effort.Slow(t)
	random := rand.New(rand.NewPCG(seeded.Seed(t), 39))
	for round := range 8 {
		b := requeststest.NewChamberOf(t, 4, 3, func(c *ledger.Charter) { c.Retention, c.Cooling = 0, 0 })
		sourceOf, safe := map[ident.CID][16]byte{}, map[ident.CID]bool{}
		var entries []ident.CID
		for range 2 + random.IntN(6) {
			source := [][16]byte{{1}, {1}, {2}, history.TagSource()}[random.IntN(4)]
			partial := source == history.TagSource() || random.IntN(4) == 0
			id := commit(b, source, partial)
			entries, sourceOf[id], safe[id] = append(entries, id), source, !partial
		}
		some := func(oneIn int) (out []ident.CID) {
			for i, id := range entries {
				if random.IntN(oneIn) == 0 || i == len(entries)-1 && len(out) == 0 {
					out, safe[id] = append(out, id), false
				}
			}
			return out
		}
		if b.Request(b.Lane.Key, some(5)); round%2 == 0 {
			b.Approve(2)
			_, err := requests.CarryOut(t.Context(), b.Council, b.WantState(ledger.StatePassed))
			b.Must(err)
		}
		targets := some(2)
		if round%3 == 0 {
			targets = append(targets, ident.SumDagCBOR([]byte("an entry that is kept back")))
		}
		b.Now = b.Now.Add(time.Second)
		request := b.Request(b.Lane.Key, targets)

		v, liar, lie := readerOf(b, nil), b.Vault.Charter.Members[random.IntN(4)].Node, random.IntN(5)
		lanes, bodies := v.lanes, v.bodies
		v.lanes = func(m ledger.Member) laneReader {
			if m.Node == liar {
				return lyingLanes{lanes(m), lie}
			}
			return lanes(m)
		}
		v.bodies = func(m ledger.Member) bodyReader {
			if m.Node == liar {
				return shownBodies{storeOf(b, m), unmarkPartial}
			}
			return bodies(m)
		}
		_, f := factsOf(t, v, request)
		check := func(g Group, in func([16]byte) bool) {
			left := 0
			for id, source := range sourceOf {
				if safe[id] && in(source) {
					left++
				}
			}
			if g.Remaining.Count-g.Unverified > left || g.Outcome == SomeRemain && left == 0 || g.Outcome == NoneRemain && left > 0 {
				t.Errorf("round %d: %d complete snapshots stay: %+v", round, left, g)
			}
		}
		if check(f.Group, func([16]byte) bool { return true }); f.All.Going.Count != len(targets) {
			t.Errorf("round %d: %d of %d targets go", round, f.All.Going.Count, len(targets))
		}
		placed := f.Unseen + f.TagsGoing
		for _, m := range f.Machines {
			for _, s := range m.Sources {
				check(s.Group, func(source [16]byte) bool { return source == s.ID })
				placed += s.Going.Count
			}
		}
		if placed != len(targets) {
			t.Errorf("round %d: %d of %d targets are accounted for", round, placed, len(targets))
		}
	}
}

func unmarkPartial(p []byte) ([]byte, error) {
	body, err := ledger.ParseSnapshotBody(p)
	if err != nil {
		return p, nil
	}
	body.Partial = false
	return body.Encode()
}

// A head that few members show may still lose its place, and a look with gaps proves nothing.
func TestUnsettledSnapshotIsNoProof(t *testing.T) {
	id := ident.SumDagCBOR([]byte("head"))
	for _, c := range []struct {
		unsettled bool
		doubt     error
		want      Outcome
	}{{false, nil, SomeRemain}, {true, nil, NoneKnown}, {false, context.DeadlineExceeded, NoneKnown}} {
		l := look{stock: &stock{items: map[ident.CID]*item{}, whole: true}, devices: &deviceBook{}, deleted: func(ident.CID) bool { return false }, doubt: c.doubt}
		l.addLane([]history.Link{{CID: id, Entry: ledger.Entry{Kind: ledger.KindSnapshot}}}, c.unsettled)
		l.items[id].read = true
		if f := l.facts(ledger.Request{}, l.sort(ledger.Request{})); f.Outcome != c.want || !f.Remaining.Last.Claimed {
			t.Errorf("%+v: %+v", c, f)
		}
	}
}

// The members are asked about a bounded number of snapshots, those that decide the outcome first.
func TestFactsOfALongLedgerAreBounded(t *testing.T) {
	var links []history.Link
	for i := range 10_000 {
		links = append(links, history.Link{CID: ident.SumDagCBOR(fmt.Append(nil, i)), Entry: ledger.Entry{Kind: ledger.KindSnapshot, Source: [16]byte{byte(i % 4)}}})
	}
	var r ledger.Request
	for _, l := range links[:4096] {
		r.Targets = append(r.Targets, l.CID)
	}
	l := look{stock: &stock{items: map[ident.CID]*item{}, whole: true}, devices: &deviceBook{}, deleted: func(ident.CID) bool { return false }}
	l.addLane(links, false)
	sources := l.sort(r)
	bodies, dates := firstLinks(someBodies, bodiesWanted(sources)), firstLinks(maxProofs, datesWanted(sources))
	for _, link := range bodies {
		l.items[link.CID].read = true
	}
	f := l.facts(r, sources)
	if len(bodies) > someBodies || len(dates) != 4*2*(Listed+1) || f.Total != 10_000 || f.Going.Count != 4096 {
		t.Errorf("%d bodies, %d dates, %d of %d go", len(bodies), len(dates), f.Going.Count, f.Total)
	}
	for _, s := range f.Machines[0].Sources {
		if s.Outcome != SomeRemain {
			t.Errorf("source %x: %s", s.ID, s.Outcome)
		}
	}
}

// A setting that is added to the charter must be shown, or named here as one that is no rule.
func TestEverySettingIsAChange(t *testing.T) {
	noRule := []string{"Number", "Vault", "Prev", "Network", "Salt", "Owner", "Created", "Keys"}
	noRule = append(noRule, "Mandate", "Candidates") // a request has no mandate and no new candidate, and the members admit a dropped one again
	before := ledgertest.NewVault("changes", 4).Charter
	for field := range reflect.TypeFor[ledger.Charter]().Fields() {
		if !field.IsExported() || slices.Contains(noRule, field.Name) {
			continue
		}
		after := before
		switch p := reflect.ValueOf(&after).Elem().FieldByIndex(field.Index).Addr().Interface().(type) {
		case *int64:
			*p++
		case *bool:
			*p = !*p
		case *string:
			*p += "x"
		case *[]byte:
			*p = []byte("other")
		case *ident.CID:
			*p = ident.SumDagCBOR(nil)
		case *[]ident.PublicKey:
			*p = []ident.PublicKey{{1}}
		case *[]ledger.Member:
			*p = (*p)[1:]
		case *[]ledger.Guardian:
			*p = []ledger.Guardian{{Name: "Eve"}}
		case *ledger.Raw:
			before.V, after.V = ledger.CharterV2, ledger.CharterV2
			*p = longpast.Default().Encode()
		case *ledger.Code:
			p.K++
		case *ledger.Expiry:
			p.Newer++
		case *ledger.Follow:
			p.AbsentAfter++
		}
		if len(Changes(before, after)) == 0 {
			t.Errorf("a change of %s is not shown", field.Name)
		}
	}
	after := before
	after.Trash += 60
	want := []Change{{RuleTrash, Seconds, Value{Number: before.Trash}, Value{Number: after.Trash}}}
	if got := Changes(before, after); !reflect.DeepEqual(got, want) {
		t.Errorf("%+v", got)
	}
}
