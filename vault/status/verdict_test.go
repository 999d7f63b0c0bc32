//go:build slow

package status

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"

	"holdfast/internal/dev/seeded"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p/poll"
	"holdfast/vault/holders"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
)

// status is what a session makes of what the holders have shown.
func (b *rollBed) status(samples int, reports ...ledger.AuditReport) Status {
	v := ledgertest.NewVault("verdict", 4)
	s := inspect(&replica.Replica{History: history.New("")})
	s.VoteAs(v.Charter)
	st := Status{charter: v.Charter, Voters: replica.Voters{Members: 4, Quorum: 3, Able: 4}, returning: b.returning}
	s.takeRolls(&st, b.m, b.call(samples), reports)
	s.weigh(&st)
	return st
}

var proven = poll.Standing{Freshness: ledger.FreshProven, Answers: 4, Members: 4}

// One sample that a holder cannot show stands for all that it was not asked for: no margin
// rests on it, and nothing is called lost for it.
func TestOneFailedSample(t *testing.T) {
	b := newRollBed(t, 52)
	for i := range 3 {
		for j := range 52 {
			b.shelf(i).lost[b.ref(j, i)] = true // one sample alone is asked for, so that one fails
		}
	}
	st := b.status(1)
	if st.Report.Worst.Margin() != -1 || st.Withstands != -1 || st.Report.Live != 52 {
		t.Errorf("a margin rests on what is in doubt: %+v, %d operators", st.Report.Worst, st.Withstands)
	}
	if st.Report.LostCount != 0 && st.Doubtful == 0 || st.Report.LostCount+st.Doubtful != 52 {
		t.Errorf("%d lost, %d in doubt", st.Report.LostCount, st.Doubtful)
	}
	if v := st.Findings(proven).Verdict(); v.Safe() || st.Doubtful > 0 && st.Report.LostCount == 0 && v != VerdictDoubtful {
		t.Errorf("verdict %s", v)
	}
}

// What members have found missing is off the margin, also if the holder shows this machine
// every sample. Members that may all lie change nothing.
func TestMembersHaveFoundMore(t *testing.T) {
	b := newRollBed(t, 52)
	var reports []ledger.AuditReport
	for range 3 {
		reports = append(reports, ledger.AuditReport{Holders: []ledger.HolderReport{
			{Node: b.m.Holders()[0].Node, State: ledger.HolderOK, Shards: 52, Missing: 5},
		}})
	}
	if st := b.status(16, reports[:1]...); st.Findings(proven).Verdict() != VerdictSafe {
		t.Errorf("one of four members alone: %+v", st.Report)
	}
	st := b.status(16, reports...)
	if v := st.Findings(proven).Verdict(); v != VerdictReduced || st.Report.Worst.Margin() != 1 || st.Withstands != 1 || st.Repairing != 5 {
		t.Errorf("%s, margin %d, %d operators, %d to repair", v, st.Report.Worst.Margin(), st.Withstands, st.Repairing)
	}
}

// One member is away, and two have found a loss at the fourth. It hides nothing by leaving itself out of its report.
func TestLiarHidesNoFindingBySilence(t *testing.T) {
	b := newRollBed(t, 1000)
	b.shelf(0).lost[b.ref(7, 0)], b.shelf(1).err = true, errors.New("unplugged")
	found := ledger.AuditReport{Holders: []ledger.HolderReport{{Node: b.m.Holders()[0].Node, State: ledger.HolderOK, Shards: 1000, Missing: 1}}}
	st := b.status(StatusSamples, found, found, ledger.AuditReport{})
	if v := st.Findings(proven).Verdict(); v.Safe() || st.Withstands != 0 {
		t.Errorf("a segment has k shards left; verdict %s, and %d operators may fail", v, st.Withstands)
	}
}

// What a status says is held against what the holders truly have. Only one that has lost
// something, and has shown every sample, can make it say too much.
func TestVerdictAgainstTruth(t *testing.T) {
	seed := seeded.Seed(t)
	random := rand.New(rand.NewPCG(seed, 0))
	verdicts := map[Verdict]int{}
	for run := range 100 {
		segments := 1 + random.IntN(40)
		b := newRollBed(t, segments)
		has := make([][]bool, 4) // by holder and segment
		for i := range has {
			has[i] = make([]bool, segments)
			how, part := random.IntN(8), random.Float64()/2
			if how == 0 {
				b.shelf(i).err = errors.New("unplugged")
			}
			for j := range segments {
				has[i][j] = how != 0
				switch away := random.Float64() < part; {
				case how == 1 && away:
					b.shelf(i).gone[b.ref(j, i)], has[i][j] = true, false
				case (how == 2 || how == 3) && away:
					b.shelf(i).lost[b.ref(j, i)], has[i][j] = true, false
				}
			}
		}
		st := b.status(1 + random.IntN(20))
		if b.deceived(st) {
			continue
		}
		verdict := st.Findings(proven).Verdict()
		verdicts[verdict]++
		margin, whole := 2, true
		for j := range segments {
			live := 0
			for i := range has {
				if has[i][j] {
					live++
				}
			}
			margin, whole = min(margin, live-2), whole && live == 4
		}
		where := fmt.Sprintf("seed %d, run %d", seed, run)
		if (verdict == VerdictSafe) != whole || verdict.Safe() && margin < 1 {
			t.Errorf("%s: %s, with a margin of %d, and whole is %v", where, verdict, margin, whole)
		}
		if got := st.Report.Worst.Margin(); got > margin || st.Withstands > max(margin, -1) {
			t.Errorf("%s: a margin of %d, %d operators; in truth %d", where, got, st.Withstands, margin)
		}
		if margin < 0 && verdict != VerdictLost && verdict != VerdictDoubtful {
			t.Errorf("%s: %s, and something is lost", where, verdict)
		}
	}
	if verdicts[VerdictSafe] == 0 || verdicts[VerdictReduced] == 0 || verdicts[VerdictMissing] == 0 || verdicts[VerdictLost] == 0 {
		t.Errorf("the runs do not try everything: %v", verdicts)
	}
}

// deceived reports whether a holder that has lost something has shown all that it was asked for.
func (b *rollBed) deceived(st Status) bool {
	for _, h := range st.Holders {
		if len(b.nodes[h.Node].lost) > 0 && h.Unshown == 0 {
			return true
		}
	}
	return false
}

// Each thing that keeps a vault from being safe does so alone, and what is worst is said.
func TestVerdicts(t *testing.T) {
	good := Findings{Segments: 3, Shards: 12, Freshness: ledger.FreshProven, Accepts: true}
	if v := good.Verdict(); v != VerdictSafe || !v.Safe() {
		t.Errorf("all is well: %s", v)
	}
	bad := good
	for _, c := range []struct {
		want  Verdict
		spoil func(*Findings)
	}{
		{VerdictNoBackups, func(f *Findings) { f.Accepts = false }},
		{VerdictUnknown, func(f *Findings) { f.Freshness = ledger.FreshUnknown }},
		{VerdictMissing, func(f *Findings) { f.Missing = 1 }},
		{VerdictDoubtful, func(f *Findings) { f.Doubtful = 1 }},
		{VerdictWrong, func(f *Findings) { f.Wrong = 1 }},
		{VerdictLost, func(f *Findings) { f.Lost = 1 }},
		{VerdictDeleted, func(f *Findings) { f.Deleted = true }},
	} {
		alone := good
		c.spoil(&alone)
		c.spoil(&bad)
		for _, f := range []Findings{alone, bad} {
			if v := f.Verdict(); v != c.want || v.Safe() {
				t.Errorf("%s, want %s", v, c.want)
			}
		}
	}
	away := good
	away.Missing, away.Margin = 3, true
	if v := away.Verdict(); v != VerdictReduced || !v.Safe() {
		t.Errorf("one operator is away, and the margin is safe: %s", v)
	}
	if away.Accepts = false; away.Verdict() != VerdictMissing {
		t.Errorf("and no backup is possible: %s", away.Verdict())
	}
	if v := (Findings{Freshness: ledger.FreshProven, Accepts: true}).Verdict(); v != VerdictEmpty || !v.Safe() {
		t.Errorf("a new vault: %s", v)
	}
}

func inspect(rep *replica.Replica) *Inspector { return New(rep, nil, holders.New(rep), nil) }

// A holder that lacks a volume lists that volume's shards, and samples may miss them.
func TestHolderThatLacksAVolume(t *testing.T) {
	b := newRollBed(t, 52)
	b.shelf(0).partial, b.shelf(1).partial = true, true
	if st := b.status(16); st.Report.Worst.Margin() != 0 || st.Findings(proven).Verdict().Safe() {
		t.Errorf("a margin rests on missing volumes: %+v", st.Report.Worst)
	}
	if st := b.status(52); st.Report.Worst.Margin() != 2 {
		t.Errorf("all shards were proved: %+v", st.Report.Worst)
	}
}

// A holder chooses what it drops: here a hundredth of its shards, all from a few buckets of its inventory.
// An audit overlooks that once in 700 runs, and in five of 50 less than once in 50 million.
func TestAuditFindsALossOfWholeBuckets(t *testing.T) {
	const segments, runs = 1024, 50
	b := newRollBed(t, segments)
	liar := b.shelf(0)
	for bucket := 0; 100*len(liar.lost) < segments; bucket++ {
		for _, ref := range refsOf(b.m.Bucket(0, bucket)) {
			liar.lost[ref] = true
		}
	}
	safe := 0
	for range runs {
		if b.status(AuditSamples).Findings(proven).Verdict() == VerdictSafe {
			safe++
		}
	}
	if safe >= 5 {
		t.Errorf("%d of %d shards are gone, and %d of %d audits say that nothing is wrong", len(liar.lost), segments, safe, runs)
	}
}
