//go:build slow

package health_test

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"holdfast/health"
	"holdfast/health/healthtest"
	"holdfast/internal/concern"
)

// matrix says which outlets have each kind: "x" if one has it, and "-" if outlets.go gives a reason why not. A route
// gets it "now", after a "day", or "once" without reminders. The terminal, JSON, the metrics and the library have every kind.
// The tests of each outlet's own package show that it follows this table, for the same flaws.
const matrix = `
	kind               exit page doctor route
	data_lost          x    x    x      now
	data_out_of_reach  x    x    x      day
	data_damaged       x    x    x      now
	data_at_risk       x    x    x      now
	all_deleted        x    x    x      now
	no_backups         x    x    x      now
	history_missing    x    x    x      now
	buckets_hidden     x    x    x      once
	buckets_alarm      x    x    x      now
	blind              x    x    x      day
	gateway_full       x    x    x      now
	request_open       x    x    x      -
	expiry_open        -    -    -      -
	deletion_unread    x    x    x      -
	deadline_near      -    -    x      -
	drill_failed       x    x    x      now
	drill_overdue      x    x    x      now
	job_failed         x    x    x      now
	job_missed         x    x    x      now
	job_unknown        x    x    x      now
	keep_rules_stuck   -    x    x      now
	source_overdue     x    x    x      now
	source_empty       -    x    x      -
	votes_lost         -    x    x      now
	margin_low         x    x    x      now
	replacements_spent -    x    -      -
	runs_out           -    x    x      -
	operator_leaving   x    x    x      -
	eviction           x    x    x      -
	operator_away      -    x    x      day
	operator_trouble   -    x    x      day
	history_withheld   -    x    x      day
	change_urgent      x    x    x      now
	voted_twice        -    x    x      once
	signed_twice       -    x    x      -
	keys_unconfirmed   -    -    -      -
	guardians_untold   -    -    -      -
	weak_relays        -    x    -      once
	room_low           -    x    x      now
	disk_low           -    x    x      once
	disk_filling       x    x    x      now
	dump_missing       -    x    -      once
	not_resumed        -    x    -      -
	not_scheduled      -    x    -      -
	kit_here           -    x    -      -
	kit_with_text      -    x    -      -
	kit_lacks_place    -    x    -      -
	one_machine        -    x    -      -
	growth_waits       -    x    -      -
	seat_moving        -    x    -      -
	seat_spare         -    x    -      -
	old_vault          -    x    -      -
	old_vault_eviction x    x    x      now
	old_vault_margin   x    x    x      day
	move_unfinished    -    x    -      -
	moved_out          -    x    -      -
	sole_entrance      -    x    -      -
	zone_needed        -    x    -      -
	kit_outdated       -    x    -      -
	narrow_spread      -    x    -      -
	change_due         -    x    -      -
	unread_events      -    -    -      -`

func find(all []concern.Concern, kind concern.Kind) (concern.Concern, bool) {
	if i := slices.IndexFunc(all, func(c concern.Concern) bool { return c.Kind == kind }); i >= 0 {
		return all[i], true
	}
	return concern.Concern{}, false
}

func onRoute(f health.Facts, kind concern.Kind) string {
	switch c, ok := find(f.Look(healthtest.Now()).Concerns, kind); {
	case !ok:
		return "-"
	case c.Wait == concern.Patience:
		return "day"
	case !c.NeedsPerson():
		return "once"
	}
	return "now"
}

func TestEveryKindAgainstEveryOutlet(t *testing.T) {
	if all := healthtest.Healthy().Concerns(); len(all) > 0 {
		t.Fatalf("a sound vault has %v", all)
	}
	want := map[string]string{}
	for line := range strings.Lines(strings.TrimSpace(matrix)) {
		want[strings.Fields(line)[0]] = strings.Join(strings.Fields(line)[1:], " ")
	}
	for _, flaw := range healthtest.Flaws() {
		f := flaw.Facts()
		c, ok := find(f.Concerns(), flaw.Kind)
		if !ok || c.Subject == "" || c.Next == "" {
			t.Errorf("%s is not found, or lacks words: %v", flaw.Kind, f.Concerns())
			continue
		}
		got := ""
		for _, o := range []health.Outlet{health.ExitCode, health.Page, health.Doctor} {
			got += map[bool]string{true: "x ", false: "- "}[health.Has(o.Select(f.Concerns()), c.Kind)]
		}
		if got += onRoute(f, c.Kind); got != want[string(c.Kind)] || strings.HasSuffix(got, "-") != (health.Route.Omits(c) != "") {
			t.Errorf("%s reaches %q, not %q", c.Kind, got, want[string(c.Kind)])
		}
		if told := f.Look(healthtest.Now()).Concerns; len(told) > 1 {
			t.Errorf("%s has one cause, and is sent as %v", c.Kind, told)
		}
	}
}

func TestEveryKindHasAFlaw(t *testing.T) {
	source, err := os.ReadFile("kinds.go")
	if err != nil {
		t.Fatal(err)
	}
	flaws := healthtest.Flaws()
	for _, m := range regexp.MustCompile(`concern\.Kind = "(\w+)"`).FindAllStringSubmatch(string(source), -1) {
		if !slices.ContainsFunc(flaws, func(f healthtest.Flaw) bool { return string(f.Kind) == m[1] }) {
			t.Errorf("healthtest has no flaw for %s", m[1])
		}
	}
}
