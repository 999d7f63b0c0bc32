//go:build slow

package statuscmd

import (
	"errors"
	"strings"
	"testing"

	"holdfast/bucket/tablestore"
	"holdfast/cmd/holdfast/clitest"
	"holdfast/cmd/holdfast/exit"
	"holdfast/health"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/p2p/poll"
	"holdfast/vault/buckets/bucketview"
	"holdfast/vault/check"
	"holdfast/vault/replica"
	"holdfast/vault/status"
)

// wholeBut has every shard, every member and some buckets.
func wholeBut(b bucketview.State) statusView {
	return viewOf(health.Facts{
		Name: "shop", Standing: poll.Standing{Freshness: ledger.FreshProven, Answers: 4, Members: 4},
		Status: status.Status{
			Report: custody.Report{Segments: 1, Shards: 4, Live: 4}, Voters: replica.Voters{Members: 4, Quorum: 3, Able: 4}, Buckets: &b,
		},
	})
}

func TestAGatewayIsCalledStoppedOnlyIfEnoughSeatsAnswer(t *testing.T) {
	for _, isEnough := range []bool{false, true} {
		text := bucketSummary(&bucketview.State{Report: tablestore.Report{Restartable: isEnough}})
		if strings.Contains(text, "not running") != isEnough {
			t.Errorf("enough seats answer: %v: %s", isEnough, text)
		}
	}
}

func TestBucketsThatWereNotJudgedAreNotSafe(t *testing.T) {
	for name, c := range map[string]struct {
		buckets bucketview.State
		want    status.Verdict
		code    exit.Kind // of whatif and check
	}{
		"the commit cannot be read": {bucketview.State{Err: errors.New("no answer")}, status.VerdictUnknown, exit.Network},
		"the device may not read":   {bucketview.State{Blind: true}, status.VerdictUnknown, exit.NoRight},
		"too few seats answer":      {bucketview.State{}, status.VerdictMissing, exit.Network},
		"the commit is damaged":     {bucketview.State{Err: tablestore.ErrUnusable}, status.VerdictWrong, exit.Network},
	} {
		v := wholeBut(c.buckets)
		f, loss := v.Status.Findings(v.Standing), status.Loss{After: v.Status, Snapshots: 1}
		if f.Verdict() != c.want || loss.Survives() || v.end(true) == nil || incomplete(f) == nil || exit.Explain(incomplete(f)).Exit != c.code {
			t.Errorf("%s: verdict %s, survives %v, ends with %v and %v", name, f.Verdict(), loss.Survives(), v.end(true), incomplete(f))
		}
		for _, text := range []string{Headline(f, v.Status, v.Charter, v.Standing, health.PlanFor).String(), safety(f, v.Status, v.Charter, v.Standing, health.PlanFor).String(), v.Headline().Subject, afterwards(loss, v.Standing, nil, nil).String()} {
			if !strings.HasPrefix(text, "not ") || strings.Contains(text, "every byte") || strings.Contains(text, "members answer") {
				t.Errorf("%s: %s", name, text)
			}
		}
		a, out, _ := clitest.New()
		if PrintLoss(a, nil, v.Standing, loss); strings.Contains(out.String(), "every byte") {
			t.Errorf("%s: whatif prints %s", name, out)
		}
	}
}

func TestACheckThatCannotReadTheBucketsIsNotSafe(t *testing.T) {
	v := wholeBut(bucketview.State{Report: tablestore.Report{Restartable: true}})
	for err, want := range map[error]status.Verdict{nil: status.VerdictSafe, bucketview.ErrStale: status.VerdictUnknown} {
		if got := (check.Health{BucketErr: err}).Findings(v.Status, v.Standing).Verdict(); got != want {
			t.Errorf("after the error %v the verdict is %s", err, got)
		}
	}
}

func TestHiddenBucketsRaiseNoAlarm(t *testing.T) {
	for name, c := range map[string]struct {
		buckets bucketview.State
		alarms  bool
	}{
		"the device may not read": {bucketview.State{Blind: true}, false},
		"it lacks the new key":    {bucketview.State{Blind: true, LacksKey: true}, true},
		"no seat answers":         {bucketview.State{Err: errors.New("no answer")}, true},
	} {
		f := wholeBut(c.buckets).Facts
		f.Status.OwnPart = true
		if f.Verdict().Safe() == c.alarms || (viewOf(f).end(true) != nil) != c.alarms || (len(f.Look(f.Now).Concerns) > 0) != c.alarms {
			t.Errorf("%s: the verdict is %s, with %v", name, f.Verdict(), f.Concerns())
		}
	}
}
