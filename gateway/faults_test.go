package gateway

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/health/situation"
	"holdfast/internal/concern"
	"holdfast/internal/dev/jargon"
	"holdfast/internal/ident"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/vault/buckets/bucketview"
	"holdfast/vault/buckets/commits"
	"holdfast/vault/failure"
	"holdfast/vault/local"
	"holdfast/vault/replica"
)

// rig is a gateway without a store, whose route notes what it is told.
type rig struct {
	*Gateway
	told []string
	past spells
	stop func()
}

func newRig(t *testing.T, home string) *rig {
	r := &rig{}
	c := Config{Home: local.Home{Dir: home}, Name: "shop", Options: local.Options{Warn: func(string) {}, Now: time.Now}}
	c.vault = ident.SumRaw([]byte("vault"))
	check(t, os.MkdirAll(c.Home.VaultDir(c.Name), 0o700))
	c.Routes = func() []concern.Route {
		return []concern.Route{{Name: "route", Send: func(_ context.Context, n concern.Notice) error {
			sort := map[[2]bool]string{{true, false}: " again", {false, true}: " over"}[[2]bool{n.Reminder, n.Over}]
			r.told = append(r.told, string(n.Kind)+sort)
			return nil
		}}}
	}
	r.Gateway = &Gateway{cfg: c}
	r.loadReport()
	ctx, cancel := context.WithCancel(t.Context())
	go func() { _ = r.telling.Run(ctx) }()
	r.stop = func() { cancel(); synctest.Wait(); r.saveReport(true) }
	return r
}

// spend keeps the gateway in a state, and checks what the route gets meanwhile.
func (r *rig) spend(t *testing.T, d time.Duration, s Status, want ...string) {
	t.Helper()
	for step, end := max(time.Minute, d/10), time.Now().Add(d); time.Now().Before(end); time.Sleep(step) {
		r.checkFaults(s, &r.past)
		synctest.Wait()
	}
	if synctest.Wait(); !slices.Equal(r.told, want) {
		t.Errorf("the route got %q, want %q", r.told, want)
	}
	r.told = nil
}

func well() Status {
	return Status{Stats: tablestore.Stats{State: table.State{Writable: true}}, Open: true, Ready: true}
}

func TestFullGatewayIsToldUntilItHasRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		home, full := t.TempDir(), well()
		full.Full = true
		r := newRig(t, home)
		r.spend(t, time.Hour, well())
		r.spend(t, 2*time.Minute, Status{}) // the nodes restart
		r.spend(t, time.Minute, full, "gateway_full")
		r.checkFaults(full, &r.past)
		r.checkFaults(well(), &r.past) // a commit frees a little
		synctest.Wait()
		r.spend(t, time.Minute, full)
		r.spend(t, 25*time.Hour, full, "gateway_full again")
		r.stop()
		all, err := bucketview.GatewayConcerns(r.cfg.Home, r.cfg.Name, time.Now())
		if err != nil || len(all) != 1 || !strings.HasPrefix(all[0].Next, "start the gateway") {
			t.Errorf("after a stop, status has %+v, %v", all, err)
		}
		r = newRig(t, home)
		defer r.stop()
		r.spend(t, 5*time.Minute, Status{}) // room cannot be checked yet
		r.spend(t, time.Minute, full)
		r.spend(t, time.Minute, well(), "gateway_full over")
		if all, err := bucketview.GatewayConcerns(r.cfg.Home, r.cfg.Name, time.Now()); len(all) > 0 || err != nil {
			t.Errorf("at the end, status has %+v, %v", all, err)
		}
	})
}

func TestOneCauseIsOneAlarmOfAGateway(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		home, behind := t.TempDir(), well()
		behind.Uncommitted, behind.Since = 1, time.Now()
		r := newRig(t, home)
		r.spend(t, 5*time.Hour, Status{Stats: tablestore.Stats{Uncommitted: 1, Since: behind.Since}}, "gateway_unwritable")
		r.spend(t, time.Minute, well(), "gateway_unwritable over")
		r.spend(t, 3*time.Minute, behind, "gateway_uncommitted")
		r.noteLoss(table.ErrUnavailable)
		r.spend(t, time.Minute, well(), "gateway_uncommitted over")
		r.noteLoss(fmt.Errorf("read log 1: %w", table.ErrLost))
		r.spend(t, time.Minute, well(), "gateway_lost")
		r.stop()
		r = newRig(t, home)
		defer r.stop()
		if all, err := bucketview.GatewayConcerns(r.cfg.Home, r.cfg.Name, time.Now()); len(all) != 1 || all[0].Kind != bucketview.GatewayLost {
			t.Errorf("after a restart, status has %+v, %v", all, err)
		}
		r.spend(t, 25*time.Hour, well(), "gateway_lost again")
		r.lost[0].Until = time.Now().Add(-time.Second)
		r.spend(t, 25*time.Hour, well()) // it lapses, and has not recovered
		lost := well()
		lost.Losses = 1
		r.spend(t, time.Hour, lost, "gateway_lost")
		r.spend(t, time.Hour, Status{Stats: tablestore.Stats{Trouble: tablestore.ErrOtherWriter}}, "gateway_replaced")
	})
}

func TestOnlyTheNetworkMayFailAChoreOnce(t *testing.T) {
	var c chore
	for i, step := range []struct {
		err  error
		next string // empty if the attempt raises nothing
	}{
		{table.ErrUnavailable, ""}, {nil, ""}, {table.ErrUnavailable, ""}, {table.ErrUnavailable, "have the nodes started"}, {nil, ""},
		{errors.Join(table.ErrFull, table.ErrFull), "ask the operators for more space"}, {nil, ""}, {table.ErrLost, "run holdfast check"},
	} {
		all, decided := c.judge(step.err)
		if raised := len(all) == 1; raised != (step.next != "") || decided != (raised || step.err == nil) {
			t.Errorf("step %d: %+v, %v", i, all, decided)
		} else if raised && (!strings.HasPrefix(all[0].Next, step.next) || strings.Contains(all[0].Subject, "\n")) {
			t.Errorf("step %d: %+v", i, all)
		}
	}
}

func TestALapsedDeviceIsNotBlamedOnTheNodes(t *testing.T) {
	for want, lapse := range map[string]*failure.LapseError{
		"renew it; the gateway then tries again": {Err: replica.ErrNoRight, Next: remedy.Planf("renew it")},
		"join; after joining, start the gateway": {Err: errors.Join(replica.ErrNoRight, ledger.ErrRevoked), Next: remedy.Planf("join")},
	} {
		c := condition{Status: Status{Stats: tablestore.Stats{Trouble: lapse}}}
		chores, _ := new(chore).judge(lapse)
		for _, one := range []concern.Concern{c.unwritable(), c.uncommitted(), chores[0]} {
			if !strings.HasPrefix(one.Next, want) {
				t.Errorf("%q advises: %s", one.Kind, one.Next)
			}
		}
	}
}

func TestTheOwnerOfAFullStoreReadsOfHisDisks(t *testing.T) {
	for _, state := range []table.State{{}, {Writable: true}, {Writable: true, Needs: 1}} {
		state.OwnStore = true
		c := condition{Status: Status{Stats: tablestore.Stats{State: state, Trouble: table.ErrFull}}}
		chores, _ := (&chore{store: situation.Store{Alone: true}}).judge(table.ErrFull)
		for _, one := range []concern.Concern{c.full(), c.uncommitted(), chores[0]} {
			text := strings.Join([]string{one.Subject, one.Next, state.Fullness(), state.Shortage()}, "; ")
			if jargon.SpeaksOfNetwork(text) || !strings.Contains(one.Next, "holdfast store add") {
				t.Errorf("%+v: %s", state, text)
			}
		}
	}
}

func TestTheOwnerOfASilentStoreReadsOfHisDisks(t *testing.T) {
	for _, trouble := range []error{nil, table.ErrUnavailable} {
		state := table.State{OwnStore: true, Why: table.ErrUnavailable.Error()}
		c := condition{Status: Status{Stats: tablestore.Stats{State: state, Trouble: trouble}}}
		chores, _ := (&chore{store: situation.Store{Alone: true}, failed: true}).judge(table.ErrUnavailable)
		for _, one := range []concern.Concern{c.unwritable(), chores[0]} {
			if jargon.SpeaksOfNetwork(one.Subject+"; "+one.Next) || !strings.Contains(one.Next, "disks") {
				t.Errorf("with %v: %+v", trouble, one)
			}
		}
	}
}

// healedSegments serves the segments that it has.
type healedSegments map[ident.CID]bool

func (h healedSegments) ReadRow(_ context.Context, segment ident.CID, _ int, _ int64, _ []byte) error {
	if !h[segment] {
		return table.ErrLost
	}
	return nil
}

func TestALossEndsWhenAllOfItIsReadBack(t *testing.T) {
	one, two := ident.SumDagCBOR([]byte{1}), ident.SumDagCBOR([]byte{2})
	for second, left := range map[commits.Read]int{{Segment: two, Length: 1}: 0, {}: 1} {
		synctest.Test(t, func(t *testing.T) {
			home := t.TempDir()
			r := newRig(t, home)
			r.noteLoss(commits.LostError{Read: commits.Read{Segment: one, Length: 1}})
			r.spend(t, time.Minute, well(), "gateway_lost")
			r.noteLoss(commits.LostError{Read: second})
			r.spend(t, time.Minute, well())
			r.stop()
			r = newRig(t, home)
			defer r.stop()
			wantAfter := func(healed healedSegments, want int) {
				r.readBack(t.Context(), healed)
				r.spend(t, time.Minute, well())
				if all, err := bucketview.GatewayConcerns(r.cfg.Home, r.cfg.Name, time.Now()); len(all) != want || err != nil {
					t.Errorf("with %d healed, status has %+v, %v", len(healed), all, err)
				}
			}
			wantAfter(nil, 1)
			wantAfter(healedSegments{one: true}, 1)
			wantAfter(healedSegments{one: true, two: true}, left)
		})
	}
}

func TestAFailingDiskIsNotCalledFull(t *testing.T) {
	c := condition{Status: well()}
	c.OwnStore, c.Trouble = true, table.ErrFull
	c.store = situation.Store{Alone: true, Folders: []situation.Folder{{Path: "/mnt/b", Fault: situation.Failing, Why: "input/output error"}}}
	one := c.full()
	said := fmt.Sprint(one.Subject, "; ", one.Next, "; ", c.next())
	if !strings.Contains(said, "/mnt/b cannot be used") || strings.Contains(said, "delete") || strings.Contains(said, "no space") {
		t.Error(said)
	}
}
