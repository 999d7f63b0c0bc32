//go:build slow

package health_test

import (
	"strings"
	"testing"
	"time"

	"holdfast/health"
	"holdfast/health/lossalarm"
	"holdfast/health/situation"
	"holdfast/internal/concern"
	"holdfast/internal/dev/jargon"
	"holdfast/placement/holdings"
	"holdfast/snapshot/loss"
	"holdfast/vault/status"
)

func TestLossIsClaimedOnlyWithoutACopy(t *testing.T) {
	atHand, away := []holdings.Copy{{Address: "/usb"}}, []holdings.Copy{{Address: "/usb", Away: true}}
	for _, c := range []struct {
		rescue holdings.Rescue
		unseen bool
		kind   concern.Kind
		text   string
	}{
		{holdings.Rescue{Lost: 1}, false, health.DataLost, "is lost: it is gone from the disks of op-7; next: no repair can"},
		{holdings.Rescue{Lost: 1}, true, health.DataLost, "is gone from the disks of op-7; next: if another machine keeps an off-site copy"},
		{holdings.Rescue{From: atHand, FirstHasAll: true}, true, health.DataOutOfReach, "copy at /usb has it; next: put it back"},
		{holdings.Rescue{From: away, FirstHasAll: true, Unsure: 1}, false, health.DataOutOfReach, "may have it; next: plug in the disk with the off-site copy /usb"},
		{holdings.Rescue{From: atHand, Lost: 1}, false, health.DataLost, "has some of it; next: put it back"},
	} {
		f := with(health.DataLost)
		f.Status.Rescue, f.Status.CopiesUnseen = c.rescue, c.unseen
		got := f.Headline()
		text := got.Subject + "; next: " + got.Next
		mayDelete := len(c.rescue.From) == 0 && !c.unseen
		if got.Kind != c.kind || got.Wait != 0 || !strings.Contains(text, c.text) || strings.Contains(text, "delete") != mayDelete {
			t.Errorf("%+v, unseen %v: %s after %v: %s", c.rescue, c.unseen, got.Kind, got.Wait, text)
		}
	}
}

func TestAnotherMachineDoesNotRuleOutACopy(t *testing.T) {
	for here, want := range map[bool]string{true: "not of this machine", false: "not of the store's machine, unless another machine keeps an off-site copy"} {
		st := status.Status{Withstands: 2, Places: &status.Places{Cover: status.CoverEitherDisk, Here: here, NeedsMachine: true}}
		if st.CountCopies(nil, true); !strings.HasSuffix(health.Margin(st), want) {
			t.Errorf("on the store's machine: %v: %s", here, health.Margin(st))
		}
	}
}

func TestVerdictNamesTheDamagedDisk(t *testing.T) {
	for _, alone := range []bool{true, false} {
		f := with()
		f.Store = situation.Store{Alone: alone, Folders: []situation.Folder{{Path: "/a", Seats: []string{"op-1"}}, {Path: "/b", Seats: []string{"op-7"}}}}
		f.Status.Holders[7].Missing, f.Status.Report.Live, f.Status.Withstands = 1, 19, 0
		if got := f.Headline().Subject; !strings.HasSuffix(got, "data is missing or damaged in /b") {
			t.Errorf("alone: %v: %s", alone, got)
		}
		if got := f.FollowsFromVerdict(concern.Concern{Kind: health.OperatorTrouble}); got != alone {
			t.Errorf("alone: %v: the trouble follows from the verdict: %v", alone, got)
		}
	}
}

func TestAlarmOfALockedBucketAdvisesNoWholeRewind(t *testing.T) {
	for _, locks := range []bool{true, false} {
		var b loss.Book
		b.Enter("archive", loss.Verdict{Sudden: &loss.Sudden{Since: loss.Mark{Time: time.Now().UnixMilli()}, Locks: locks}})
		read, err := loss.ParseBook(b.Encode())
		if err != nil {
			t.Fatal(err)
		}
		command, _, _ := strings.Cut(lossalarm.InBucket(read.Losses[0]).Next, ";")
		if strings.HasSuffix(command, " --missing") != locks {
			t.Errorf("with locks: %v: %s", locks, command)
		}
	}
}

func TestASecondMachineOfALoneOwnerAsksNoOperators(t *testing.T) {
	f := health.Facts{Store: situation.Store{Elsewhere: true}}
	for _, kind := range []status.StepKind{status.StepMakeRoom, status.StepMoreSpace, status.StepAskOperators} {
		text := f.PlanFor(status.Step{Kind: kind, Names: []string{"seat-3"}})
		if jargon.SpeaksOfNetwork(text.String()) || !strings.Contains(text.String(), "on the store's machine") {
			t.Errorf("%s: %s", kind, text)
		}
	}
}
