//go:build slow

package health_test

import (
	"strings"
	"testing"

	"holdfast/health"
	"holdfast/health/healthtest"
	"holdfast/health/situation"
	"holdfast/vault/status"
)

// loseQuorum silences operators until one too few vote.
func loseQuorum(f *health.Facts) {
	for i := len(f.Status.Holders) - 1; f.Status.HasQuorum(); i-- {
		healthtest.Silence(f, i)
	}
	for i := range f.Ends {
		f.Ends[i].NoQuorum = true
	}
}

func TestWithoutAQuorumNoConcernAdvisesAChange(t *testing.T) {
	t.Parallel()
	for _, flaw := range healthtest.Flaws() {
		f := flaw.Facts()
		loseQuorum(&f)
		for _, c := range f.Concerns() {
			if text := c.String(); strings.Contains(text, "vault change") || strings.Contains(text, "fetch the kit") {
				t.Errorf("%s: %s", flaw.Kind, text)
			}
		}
	}
}

func TestBackupsHaveStoppedWithoutAQuorum(t *testing.T) {
	t.Parallel()
	f := healthtest.Healthy()
	if f.HasStopped() {
		t.Error("a sound vault has stopped")
	}
	loseQuorum(&f)
	if !f.HasStopped() {
		t.Errorf("it has not stopped, with the verdict %s and the step %+v", f.Verdict(), f.Status.Next(f.Standing))
	}
	f.Status.Report.LostCount = 1
	if f.HasStopped() {
		t.Error("the stop hides that data cannot be read")
	}
}

func TestAnUnfinishedChangeIsNamedWithItsEnd(t *testing.T) {
	t.Parallel()
	for name, spoil := range map[string]func(*health.Facts){
		"all answer":         func(*health.Facts) {},
		"one is silent":      func(f *health.Facts) { healthtest.Silence(f, 0) },
		"there is no quorum": loseQuorum,
	} {
		f := healthtest.Healthy()
		spoil(&f)
		f.Status.Frozen, f.Status.Voters.Able = f.Status.Voters.Able, 0
		text := f.Headline().String()
		if !strings.Contains(text, "a change of the vault was interrupted") || !strings.Contains(text, "vault change --renew") {
			t.Errorf("%s: %s", name, text)
		}
		if f.Headline().Plan().Has(situation.KindOf(status.StepFinishChange)) != f.Status.HasQuorum() {
			t.Errorf("%s: the first step is %s", name, f.Headline().Next)
		}
	}
}

func TestTheLargeUserIsToldOfTheKeptRoom(t *testing.T) {
	t.Parallel()
	for _, isFull := range []bool{false, true} {
		f := healthtest.Healthy()
		f.Status.Capacity = status.Capacity{Known: true, Bytes: 1 << 20, Used: 1 << 30, LimitedBy: []string{"op-1"}, Kept: true}
		if isFull {
			f.Status.Capacity.Bytes, f.Status.Room.Needed = 0, 14
		}
		c := f.Concerns()[0]
		if !strings.Contains(c.Subject, "kept for participants that use less") || !c.Plan().Has(situation.AllowVault) || !c.Plan().Has(situation.Delete) {
			t.Errorf("%s", c)
		}
	}
}
