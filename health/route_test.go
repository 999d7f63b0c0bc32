//go:build slow

package health_test

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/health"
	"holdfast/health/healthtest"
	"holdfast/internal/concern"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/local"
)

func with(kinds ...concern.Kind) health.Facts {
	f := healthtest.Healthy()
	for _, flaw := range healthtest.Flaws() {
		if slices.Contains(kinds, flaw.Kind) {
			flaw.Spoil(&f)
		}
	}
	return f
}

func unreached(t *testing.T) health.Facts {
	return health.Unreached(t.Context(), local.Home{Dir: t.TempDir()}, healthtest.Healthy().Vault, time.Now(), fmt.Errorf("ask members: %w",
		poll.ErrNetwork))
}

// sent returns the messages of a watch that finds each of the facts in turn, twelve hours apart.
func sent(t *testing.T, checks ...health.Facts) (got []string) {
	teller := concern.Teller{File: filepath.Join(t.TempDir(), "told")}
	for i, f := range checks {
		route := concern.Route{Send: func(_ context.Context, n concern.Notice) error {
			if kind, _ := f.Message(n); kind != "" {
				got = append(got, fmt.Sprint(i, " ", kind))
			}
			return nil
		}}
		if err := teller.Tell(t.Context(), []concern.Route{route}, f.Look(healthtest.Now().Add(time.Duration(i)*12*time.Hour))); err != nil {
			t.Fatal(err)
		}
	}
	return got
}

func TestWhatARouteIsTold(t *testing.T) {
	well, lost, away, dark := with(), with(health.DataLost), with(health.DataOutOfReach), unreached(t)
	few := with(health.DataOutOfReach)
	few.Standing.Freshness = ledger.FreshUnknown
	few.Note(health.PartRequests, poll.ErrNetwork)
	givenUp, booting := with(health.SourceOverdue), with(health.SourceOverdue, health.JobMissed)
	givenUp.Status.Asked, booting.CatchingUp = givenUp.Sources[1].Ended, []string{"mail"}
	trouble, running := with(health.OperatorTrouble), with()
	running.Jobs[0].Open = true
	for want, checks := range map[string][]health.Facts{
		"1 data_lost, 3 data_lost, 4 data_lost_recovered":      {well, lost, lost, lost, well, well},
		"2 data_out_of_reach, 3 data_out_of_reach_recovered":   {away, away, away, well},
		"0 data_lost, 3 blind, 4 data_lost, 4 blind_recovered": {lost, dark, dark, dark, lost},
		"0 data_at_risk, 1 data_lost":                          {with(health.DataAtRisk), lost},
		"2 blind, 3 blind_recovered":                           {few, few, few, well},
		"0 drill_overdue, 1 drill_failed, 2 drill_passed":      {with(health.DrillOverdue), with(health.DrillFailed), well},
		"0 source_overdue, 1 source_given_up":                  {with(health.SourceOverdue), givenUp},
		"0 source_overdue, 2 source_overdue_recovered":         {with(health.SourceOverdue), dark, well},
		"0 job_failed, 1 job_recovered":                        {with(health.JobFailed), well},
		"0 job_missed, 2 job_recovered":                        {with(health.JobMissed), running, well},
		"2 operator_trouble":                                   {trouble, with(health.OperatorAway), trouble, with(health.OperatorAway), trouble},
		"0 gateway_full":                                       {with(health.NoBackups, "gateway_full")},
		"2 operator_away, 3 operator_away_recovered": {with(health.OperatorAway), with(health.OperatorAway),
			with(health.OperatorAway), well},
		"0 weak_relays": slices.Repeat([]health.Facts{with(health.WeakRelays)}, 60),
		"": slices.Repeat([]health.Facts{away, well, dark, well, booting,
			with(health.OperatorAway, health.KeysUnconfirmed)}, 10),
	} {
		if got := strings.Join(sent(t, checks...), ", "); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestUncheckedIsNeverWell(t *testing.T) {
	for _, p := range health.Parts() {
		f := healthtest.Healthy()
		f.Note(p, poll.ErrNetwork)
		if !health.Has(health.ExitCode.Select(f.Concerns()), health.Blind) || p == health.PartData && f.Verdict().Safe() {
			t.Errorf("without %s the verdict is %s, with %v", p, f.Verdict(), f.Concerns())
		}
	}
	f := unreached(t)
	all := f.Concerns()
	if f.Verdict().Safe() || len(all) != 1 || !strings.Contains(all[0].Subject, "cannot be checked: too few of its operators answer") {
		t.Errorf("out of reach: %v", all)
	}
}

func TestSourcesOfOneMachineAreOneConcern(t *testing.T) {
	f := with(health.SourceOverdue)
	f.Sources = append(f.Sources, slices.Repeat(f.Sources[1:], 237)...)
	if all := f.Concerns(); len(all) != 1 || !strings.Contains(all[0].Subject, "237 more sources") {
		t.Errorf("%d concerns", len(all))
	}
}
