package audit

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/p2p/rpc"
	"holdfast/p2p/shardrpc"
)

// Those who have everything are proved, have full weight after vetting, and the age of
// their proof is never above a day and a round.
func TestHonestHolders(t *testing.T) {
	w := newWorld(t, 8, 3, 200, 1<<20)
	w.pass(4 * 24 * time.Hour)
	for _, m := range w.members {
		for _, h := range w.holders {
			got := w.of(m, h)
			if got.State != ledger.HolderOK || got.Missing != 0 || got.Failed != 0 || got.Timeouts != 0 || got.Shards != 200 {
				t.Errorf("%+v", got)
			}
			if h.key.Public() == m.auditor.Me {
				continue // it asks itself for an inventory only
			}
			if got.Weight != ledger.FullWeight || got.Why != "" || w.now.Sub(got.Proof) > DefaultInventory+w.rules.Every {
				t.Errorf("%+v", got)
			}
		}
	}
}

// The default schedule asks each holder for about 200 groups a day in all, whoever and
// however many the members are.
func TestSamplesOfADay(t *testing.T) {
	effort.Slow(t)
	for _, members := range []int{2, 4, 8} {
		w := newWorld(t, 8, members, 50, 1<<20)
		w.pass(5 * 24 * time.Hour)
		for i, h := range w.holders {
			auditors := members
			if i < members {
				auditors--
			}
			daily := float64(h.asked) / 5
			want := float64(auditors) * float64((DefaultSamples+members-2)/max(members-1, 1))
			if daily < 0.8*want || daily > 1.2*want {
				t.Errorf("%d members ask holder %d for %.0f groups a day, not for about %.0f", members, i, daily, want)
			}
		}
	}
}

// A node that answers audits but has dropped 1 % of its shards is found: with 99 %
// in under 3 days at default cost. Its inventory lists what it has dropped.
func TestOnePercentDropped(t *testing.T) {
	effort.Slow(t)
	const segments = 1000
	found := 0
	var worst time.Duration
	const worlds = 6
	for range worlds {
		w := newWorld(t, 8, 8, segments, 1<<20)
		dropper := w.holders[3]
		w.rounds(1)
		dropper.drop(dropper.any(segments / 100)...)
		dropped := w.now
		for w.now.Sub(dropped) < 3*24*time.Hour {
			w.round()
			if took := w.now.Sub(dropped); anyDoubts(w, dropper) {
				found, worst = found+1, max(worst, took)
				break
			}
		}
	}
	t.Logf("found %d of %d, the last after %v", found, worlds, worst)
	if found < worlds-1 { // two misses in six happen once in ten thousand runs
		t.Errorf("only %d of %d were found in three days", found, worlds)
	}
}

// anyDoubts reports whether some member has had a bad answer from a holder.
func anyDoubts(w *world, h *holder) bool {
	for _, m := range w.members {
		at := place{w.vault.ID, h.key.Public()}
		for range m.board.each(bucketDoubts, at.key()) {
			return true
		}
		if w.of(m, h).Missing > 0 {
			return true
		}
	}
	return false
}

// Once one shard is found missing the auditor looks closer, and finds the others much
// sooner than by the usual samples.
func TestOneFindLeadsToOthers(t *testing.T) {
	w := newWorld(t, 4, 4, 1000, 1<<20)
	liar := w.holders[3]
	dropped := liar.any(100)
	liar.drop(dropped...)
	w.pass(3 * 24 * time.Hour)
	most := 0
	for _, m := range w.members[:3] {
		most = max(most, len(m.missing(w, liar)))
	}
	if most < 30 {
		t.Errorf("%d of 100 found in three days", most)
	}
}

// A holder that has lost one shard and says so in its inventory is found within a day
// and two rounds, however many shards it has; an honest inventory of the rest stands.
func TestSingleShardByInventory(t *testing.T) {
	w := newWorld(t, 4, 2, 500, 1<<20)
	w.pass(48 * time.Hour)
	h := w.holders[3]
	lost := h.any(1)
	h.lose(lost...)
	w.pass(28 * time.Hour)
	for _, m := range w.members {
		if got := m.missing(w, h); len(got) != 1 || got[0] != lost[0] {
			t.Errorf("missing: %v", got)
		}
		if got := w.of(m, h); got.Missing != 1 || got.Failed != 1 || !strings.Contains(got.Why, "1 of its 500 shards are missing") || got.Weight < 900 {
			t.Errorf("%+v", got)
		}
	}
	// It has it again, because somebody has put it back.
	h.shards[lost[0]] = 1 << 20
	w.pass(4 * time.Hour)
	for _, m := range w.members {
		if got := w.of(m, h); got.Missing != 0 || len(m.missing(w, h)) != 0 {
			t.Errorf("still missing: %+v", got)
		}
	}
}

// Who has lost everything, and says so, lacks everything two inventories later; where
// the shards have moved, nothing is missing any more, and the standing comes back.
func TestWiped(t *testing.T) {
	effort.Slow(t)
	w := newWorld(t, 5, 2, 300, 1<<20)
	w.pass(24 * time.Hour)
	h := w.holders[4]
	all := h.any(300)
	h.lose(all...)
	w.pass(28 * time.Hour)
	m := w.members[0]
	got := w.of(m, h)
	if got.Missing != 300 || got.State != ledger.HolderOK || got.Weight > 50 {
		t.Fatalf("%+v", got)
	}
	if h.pages > 0 {
		t.Errorf("%d pages of empty buckets were asked for", h.pages)
	}
	for _, s := range all[:299] {
		if !w.vault.Map.Move(s.Segment, s.Index, 0) {
			t.Fatal(s)
		}
		w.holders[0].shards[s] = 1 << 20
	}
	h.shards[all[299]] = 1 << 20
	w.pass(20 * 24 * time.Hour)
	if got := w.of(m, h); got.Missing != 0 || got.Shards != 1 || got.Weight < ledger.FullWeight/2 {
		t.Errorf("%+v", got)
	}
}

// Wrong bytes three times one after another are a lie: the shard is missing at once, and
// the standing is halved. Wrong bytes once or twice are an accident.
func TestWrongBytes(t *testing.T) {
	for times, lied := range map[int]bool{1: false, 2: false, 3: true, 1000: true} {
		w := newWorld(t, 4, 2, 1, 100)
		w.pass(48 * time.Hour)
		h, m := w.holders[3], w.members[0]
		before := w.of(m, h)
		shard := h.any(1)[0]
		w.members = w.members[:1]
		h.lies[shard] = times
		for asked := h.asked; h.asked == asked; {
			w.round()
		}
		got := w.of(m, h)
		if lied != (got.Missing == 1) || lied != (got.Weight < before.Weight) || lied != strings.Contains(got.Why, "sent corrupt shard data") {
			t.Errorf("%d times: %+v", times, got)
		}
		// One fault counts once.
		w.pass(24 * time.Hour)
		if later := w.of(m, h); later.Failed > 1 || times == 1000 && later.Weight < got.Weight/2 {
			t.Errorf("%d times, a day later: %+v", times, later)
		}
	}
}

// Who answers for others and never for one shard, or cannot tell of it, has it no more than one
// that says so; but that is no failed audit, because it may be one volume of several that is away.
func TestSilentForOneShard(t *testing.T) {
	for name, untold := range map[string]func(h *holder) map[custody.Shard]bool{
		"it does not answer": func(h *holder) map[custody.Shard]bool { return h.hush },
		"it cannot tell":     func(h *holder) map[custody.Shard]bool { return h.away },
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 4, 2, 20, 100)
			w.pass(72 * time.Hour)
			h := w.holders[3]
			h.away = map[custody.Shard]bool{}
			shard := h.any(1)[0]
			untold(h)[shard] = true
			for range 40 {
				w.round()
				if w.of(w.members[0], h).Missing > 0 {
					break
				}
				if got := w.of(w.members[0], h); got.State == ledger.HolderGone {
					t.Fatalf("%+v", got)
				}
			}
			got := w.of(w.members[0], h)
			if missing := w.members[0].missing(w, h); len(missing) != 1 || missing[0] != shard || got.Failed != 0 || got.Passed < 100 {
				t.Errorf("%v, %+v", missing, got)
			}
			// Others may find otherwise, and take no new holder by this member's word: whoever repairs
			// asks them. The holder's own word ends that.
			mute := func() (all []bool) {
				for s := range w.members[0].board.Missing(w.vault.ID) {
					all = append(all, s.Mute)
				}
				return all
			}
			for range 2 {
				if got := mute(); !slices.Equal(got, []bool{true}) {
					t.Errorf("without its word: %v", got)
				}
				w.round()
			}
			if err := w.members[0].board.Lost(w.vault.ID, h.key.Public(), shard); err != nil || !slices.Equal(mute(), []bool{false}) {
				t.Errorf("by its own word: %v, %v", mute(), err)
			}
			// It answers again, and nothing is left of it.
			delete(untold(h), shard)
			w.pass(24 * time.Hour)
			if got := w.of(w.members[0], h); got.Missing != 0 || got.Weight != ledger.FullWeight {
				t.Errorf("%+v", got)
			}
		})
	}
}

// What can pass by itself condemns nobody: no shard is missing, nobody is gone, and the
// weight is what it was.
func TestRecoverableFaults(t *testing.T) {
	effort.Slow(t)
	const hour = time.Hour
	for name, fault := range map[string]func(w *world, h *holder, m *member){
		"its disk is unmounted for ten hours": func(w *world, h *holder, _ *member) { h.down = shardrpc.ErrPaused; w.pass(10 * hour) },
		"a reboot":                            func(w *world, h *holder, _ *member) { h.down = rpc.ErrTimeout; w.round() },
		"an hour offline":                     func(w *world, h *holder, _ *member) { h.down = rpc.ErrBroken; w.pass(2 * hour) },
		"twenty hours offline":                func(w *world, h *holder, _ *member) { h.down = rpc.ErrTimeout; w.pass(20 * hour) },
		"busy for a night":                    func(w *world, h *holder, _ *member) { h.down = rpc.ErrBusy; w.pass(12 * hour) },
		"garbage for an evening":              func(w *world, h *holder, _ *member) { h.down = rpc.ErrProtocol; w.pass(6 * hour) },
		"it fails for reasons of its own":     func(w *world, h *holder, _ *member) { h.down = rpc.ErrInternal; w.pass(6 * hour) },
		"its clock is an hour off":            func(w *world, h *holder, _ *member) { h.down = shardrpc.ErrClock; w.pass(6 * hour) },
		"it knows the vault no more":          func(w *world, h *holder, _ *member) { h.down = shardrpc.ErrUnknownVault; w.pass(10 * hour) },
		"its links flap": func(w *world, h *holder, _ *member) {
			for i := range 20 {
				if h.down = nil; i%2 == 0 {
					h.down = rpc.ErrBroken
				}
				w.round()
			}
		},
		"away for six days, as it has said": func(w *world, h *holder, m *member) {
			m.board.Announced(h.key.Public(), ledger.HolderAway, w.now.Add(6*24*hour))
			h.down = rpc.ErrTimeout
			w.pass(6 * 24 * hour)
		},
		"the auditor's clock jumps ahead by a day": func(w *world, h *holder, m *member) {
			h.down = rpc.ErrTimeout
			w.round()
			m.skew = 24 * hour
			w.round()
			m.skew = 0
			w.round()
		},
		"the auditor's clock is an hour back": func(w *world, _ *holder, m *member) { m.skew = -hour; w.pass(10 * hour); m.skew = 0 },
		"the auditor is cut off for three days": func(w *world, _ *holder, m *member) {
			m.cut = true
			w.pass(3 * 24 * hour)
			m.cut = false
		},
		"the auditor was off for a week while the holder rebooted twice": func(w *world, h *holder, m *member) {
			h.down = rpc.ErrTimeout
			w.round()
			w.now = w.now.Add(7 * 24 * hour)
			w.round()
		},
		"the auditor's board is lost": func(w *world, _ *holder, m *member) {
			must(w.t, m.board.Close())
			must(w.t, os.Remove(m.path))
			m.open(w)
			w.pass(48 * hour)
		},
		"the auditor's board is damaged": func(w *world, _ *holder, m *member) {
			must(w.t, m.board.Close())
			must(w.t, os.WriteFile(m.path, []byte("no board, and no database at all"), 0o600))
			m.open(w)
			w.pass(48 * hour)
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 4, 1, 40, 1<<20)
			w.pass(3 * 24 * time.Hour)
			h, m := w.holders[2], w.members[0]
			if before := w.of(m, h); before.Weight != ledger.FullWeight {
				t.Fatalf("%+v", before)
			}
			fault(w, h, m)
			if during := w.of(m, h); during.Missing != 0 || during.State == ledger.HolderGone || during.Failed != 0 {
				t.Errorf("meanwhile: %+v", during)
			}
			h.down = nil
			w.rounds(2)
			for _, h := range w.holders[1:] {
				if after := w.of(m, h); after.Weight != ledger.FullWeight || after.State != ledger.HolderOK || after.Missing != 0 || after.Failed != 0 {
					t.Errorf("afterwards: %+v", after)
				}
			}
		})
	}
}

// Who does not serve for longer than repair_after is gone, whatever keeps him: and is ok
// again the moment he serves. Being greeted does not count as serving.
func TestGone(t *testing.T) {
	for name, down := range map[string]error{"silent": rpc.ErrTimeout, "paused": shardrpc.ErrPaused, "busy": rpc.ErrBusy} {
		w := newWorld(t, 4, 1, 40, 1<<20)
		w.pass(48 * time.Hour)
		h, m := w.holders[2], w.members[0]
		h.down = down
		w.pass(24 * time.Hour)
		m.board.Seen(h.key.Public(), w.now)
		if got := w.of(m, h); got.State == ledger.HolderGone {
			t.Errorf("%s, too early: %+v", name, got)
		}
		w.round()
		got := w.of(m, h)
		if got.State != ledger.HolderGone || got.Down < 24*time.Hour || w.now.Sub(got.Since) < 24*time.Hour || !strings.Contains(got.Why, "has not served its shards since") {
			t.Errorf("%s: %+v", name, got)
		}
		h.down = nil
		w.round()
		if got := w.of(m, h); got.State != ledger.HolderOK || got.Down != 0 {
			t.Errorf("%s, and back: %+v", name, got)
		}
	}
}

// An announced absence ends: after a week at most its holder is asked for like others,
// also if it is announced anew every day.
func TestAwayForAWeekAtMost(t *testing.T) {
	w := newWorld(t, 4, 1, 40, 1<<20)
	w.pass(48 * time.Hour)
	h, m := w.holders[2], w.members[0]
	h.down = rpc.ErrTimeout
	for day := range 10 {
		m.board.Announced(h.key.Public(), ledger.HolderAway, w.now.Add(30*24*time.Hour))
		w.pass(24 * time.Hour)
		got := w.of(m, h)
		if want := day < 6; want != (got.State == ledger.HolderAway) || day > 8 && got.State != ledger.HolderGone {
			t.Errorf("day %d: %s, down for %v", day, got.State, got.Down)
		}
	}
}

// A holder that serves nothing, and ends and renews its announcement every day, is gone after the
// week and the grace. Serving restores the allowance.
func TestAnnouncingAgainProlongsNoAbsence(t *testing.T) {
	for _, down := range []error{rpc.ErrTimeout, shardrpc.ErrForbidden} {
		w := newWorld(t, 4, 1, 10, 1<<16)
		w.pass(24 * time.Hour)
		h, m := w.holders[2], w.members[0]
		away := func(days int) ledger.HolderState {
			h.down = down
			for range days {
				m.board.Announced(h.key.Public(), ledger.HolderOK, time.Time{})
				m.board.Announced(h.key.Public(), ledger.HolderAway, w.now.Add(MaxAway))
				w.pass(24 * time.Hour)
			}
			return w.of(m, h).State
		}
		if got := away(9); got != ledger.HolderGone {
			t.Errorf("%v for nine days: %s", down, got)
		}
		h.down = nil
		m.board.Announced(h.key.Public(), ledger.HolderOK, time.Time{})
		w.pass(3 * 24 * time.Hour)
		if got := away(2); got != ledger.HolderAway {
			t.Errorf("%v for two days, after serving for three: %s", down, got)
		}
	}
}

// A suspect that was met elsewhere is asked again before its turn, and is ok at once.
func TestProbe(t *testing.T) {
	w := newWorld(t, 4, 1, 40, 1<<20)
	w.pass(24 * time.Hour)
	h, m := w.holders[2], w.members[0]
	if m.board.Seen(h.key.Public(), w.now) {
		t.Error("suspect although it serves")
	}
	h.down = rpc.ErrTimeout
	w.round()
	must(t, m.auditor.Probe(t.Context(), m.board))
	if got := w.of(m, h); got.State != ledger.HolderSuspect {
		t.Errorf("%+v", got)
	}
	h.down = nil
	w.now = w.now.Add(time.Minute)
	if !m.board.Seen(h.key.Public(), w.now) {
		t.Error("not suspect")
	}
	must(t, m.auditor.Probe(t.Context(), m.board))
	if got := w.of(m, h); got.State != ledger.HolderOK {
		t.Errorf("%+v", got)
	}
}

// What a board knows is there when it is opened again.
func TestBoardIsKept(t *testing.T) {
	w := newWorld(t, 4, 1, 40, 1<<20)
	w.pass(24 * time.Hour)
	h, m := w.holders[2], w.members[0]
	h.lose(h.any(3)...)
	m.board.Transfer(h.key.Public(), false)
	w.pass(30 * time.Hour)
	before, missing := m.board.Holders(w.vault.ID), m.missing(w, h)
	m.board.Announced(key("stranger", 0).Public(), ledger.HolderAway, w.now.Add(time.Hour)) // who holds nothing of any vault
	must(t, m.board.Close())
	m.open(w)
	after, still := m.board.Holders(w.vault.ID), m.missing(w, h)
	if fmt.Sprint(before) != fmt.Sprint(after) || fmt.Sprint(missing) != fmt.Sprint(still) || len(missing) != 3 {
		t.Errorf("before\n%+v %v\nafter\n%+v %v", before, missing, after, still)
	}
	if totals := m.board.Totals(); totals.Missing != 3 || totals.Holders != 4 || totals.Passed == 0 || totals.Issued < totals.Passed {
		t.Errorf("%+v", totals)
	}
}

// The shelf of a member says itself what it has lost.
func TestOwnLoss(t *testing.T) {
	w := newWorld(t, 4, 1, 40, 1<<20)
	w.round()
	h, m := w.holders[0], w.members[0]
	shards := h.any(2)
	h.lose(shards...)
	must(t, m.board.Lost(w.vault.ID, h.key.Public(), shards...))
	must(t, m.board.Lost(w.vault.ID, h.key.Public(), shards...))
	if got := w.of(m, h); got.Missing != 2 || len(m.missing(w, h)) != 2 {
		t.Errorf("%+v", got)
	}
	must(t, m.board.Found(w.vault.ID, h.key.Public(), shards[0]))
	if got := m.missing(w, h); len(got) != 1 || got[0] != shards[1] {
		t.Error(got)
	}
	// Where the ledger has placed it elsewhere it is not missing here.
	w.vault.Map.Move(shards[1].Segment, shards[1].Index, custody.Nowhere)
	w.round()
	if got := m.missing(w, h); len(got) != 0 || w.of(m, h).Missing != 0 {
		t.Error(got)
	}
}

// A holder whose shards were all rebuilt elsewhere is audited no more. It must not stay gone when it
// is back: repair would never give it a shard again.
func TestEmptiedHolderComesBack(t *testing.T) {
	for down, days := range map[error]time.Duration{shardrpc.ErrPaused: 1, rpc.ErrTimeout: 4} {
		w := newWorld(t, 4, 1, 4, 1<<16)
		h, m := w.holders[2], w.members[0]
		pass := func(d time.Duration) ledger.HolderState {
			for range d / w.rules.Every {
				w.round()
				must(t, m.auditor.Probe(t.Context(), m.board))
			}
			return w.of(m, h).State
		}
		h.down = down
		w.pass(days*day + w.rules.Every)
		w.vault.Map = without(w.vault.Map, h.key.Public())
		if got := pass(w.rules.Every); got != ledger.HolderGone {
			t.Errorf("%v: %s", down, got)
		}
		h.down = nil
		if got := pass(3 * day / 2); got != ledger.HolderOK {
			t.Errorf("%v, and back: %s", down, got)
		}
	}
}
