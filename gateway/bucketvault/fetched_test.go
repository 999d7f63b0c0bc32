//go:build slow

package bucketvault_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/vault"
	"holdfast/vault/buckets/commits"
	"holdfast/vault/index"
	"holdfast/vault/replica/history"
)

func TestANewMachineFetchesOnlyTheCommitsThatItReads(t *testing.T) {
	m, ctx := newWorld(t, 4, nil), t.Context()
	g := m.gateway(true)
	first, unneeded := g.commit()
	for range 3 { // a third of all entries is fetched singly, so the second read fetches the rest
		g.commit()
	}
	_, needed := g.commit()
	newest, _ := g.commit(needed)
	m.home.Cache = t.TempDir()
	m.command(func(s *vault.Session) {
		l := commits.AsOf(s.Replica, must(s.Replica.Sync(ctx))(t))
		defer l.Close()
		must(l.Sync(ctx))(t)
		must(l.Manifest(ctx, newest))(t)
		reads(t, l, needed)
		if s.Replica.History.IsRead(first) {
			t.Error("a commit was fetched that the newest does not need")
		}
		reads(t, l, unneeded)
	})
}

func TestSessionsThatRecurRememberTheMovesOfShards(t *testing.T) {
	m := newWorld(t, 4, nil)
	o := m.options()
	o.Serves, o.Recurs = true, true
	open := func() *vault.Session { return must(vault.Open(t.Context(), m.home, "shop", o))(t) }
	first, beside := open(), open()
	member, read := first.Replica.Charter().Members[0].Node, index.Cursor{Next: 7}
	check(t, first.Replica.Index.AddMoves(member, read, nil, nil))
	check(t, beside.Close())
	check(t, first.Close())
	next := open()
	defer next.Close()
	if at := must(next.Replica.Index.Cursor(member))(t); at != read {
		t.Errorf("the next session asks for the moves from %v on", at)
	}
}

func TestALostBodyOfOneCommitStopsNoReadOfAnother(t *testing.T) {
	m := newWorld(t, 4, nil)
	ctx := t.Context()
	g := m.gateway(true)
	lost, gone := g.commit()
	var others []segment
	for range 5 { // more than are fetched singly while all is well
		_, seg := g.commit()
		others = append(others, seg)
	}
	m.home.Cache = t.TempDir()
	m.command(func(s *vault.Session) {
		l := commits.AsOf(s.Replica, must(s.Replica.Sync(ctx))(t))
		defer l.Close()
		must(l.Sync(ctx))(t)
		for _, lane := range s.Replica.History.Lanes {
			if i := slices.IndexFunc(lane, func(link history.Link) bool { return link.CID == lost }); i >= 0 {
				lane[i].Entry.Body = ident.SumDagCBOR([]byte("no member has this"))
			}
		}
		for _, seg := range others {
			reads(t, l, seg)
		}
		if err := l.ReadRow(ctx, gone.id, 0, 0, make([]byte, 1)); err == nil || !strings.Contains(err.Error(), lost.Hex()[:8]) {
			t.Errorf("a read that needs the lost body: %v", err)
		}
	})
}

func TestAReaderOfHoldsFetchesTheirBodiesBeforehand(t *testing.T) {
	m := newWorld(t, 4, nil)
	ctx := t.Context()
	g := m.gateway(true)
	runs := map[ident.CID]segment{} // by the held commit
	for range 3 {
		g.commit()
		_, run := g.commit()
		d, _ := g.draft(run)
		d.Aside = true
		held := g.offer(d)
		check(t, g.Hold(ctx, held, m.now().Add(time.Hour), false))
		runs[held] = run
	}
	m.home.Cache = t.TempDir()
	m.command(func(s *vault.Session) {
		l := commits.AsOf(s.Replica, must(s.Replica.Sync(ctx))(t))
		defer l.Close()
		must(l.Sync(ctx))(t)
		fetched := func() int { return len(must(os.ReadDir(filepath.Join(s.Replica.History.Dir, "bodies")))(t)) }
		before := fetched()
		l.ExpectHolds(ctx)
		ahead := fetched() - before
		for held, run := range runs {
			must(l.Manifest(ctx, held))(t)
			reads(t, l, run)
		}
		if all := fetched() - before; ahead != 2*len(runs) || all != ahead {
			t.Errorf("%d bodies were fetched beforehand, and %d in all; want %d", ahead, all, 2*len(runs))
		}
	})
}
