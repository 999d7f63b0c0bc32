package retention_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	_ "holdfast/internal/dev/seeded"
	"holdfast/snapshot/retention"
)

func at(text string) time.Time {
	t, err := time.Parse("2006-01-02 15:04", text)
	if err != nil {
		panic(err)
	}
	return t
}

// snapshots makes one for each time; "?" behind a time marks a checkpoint, "0" one whose
// source was empty, "1" one where a part of it was, "#a,b" tags.
func snapshots(times ...string) []retention.Snapshot {
	var out []retention.Snapshot
	for _, text := range times {
		s := retention.Snapshot{ID: text, Host: "web", Paths: []string{"/srv"}}
		text, tags, tagged := strings.Cut(text, "#")
		if tagged {
			s.Tags = strings.Split(tags, ",")
		}
		text, s.Partial = strings.CutSuffix(text, "?")
		text, s.Rest = strings.CutSuffix(text, " 1")
		text, s.Empty = strings.CutSuffix(text, " 0")
		s.Empty = s.Empty || s.Rest
		s.Time = at(text)
		out = append(out, s)
	}
	return out
}

func staying(decisions []retention.Decision) []string {
	var out []string
	for _, d := range decisions {
		if d.Stays() {
			out = append(out, d.ID)
		}
	}
	slices.Sort(out)
	return out
}

var fortnight = []string{
	"2026-03-01 01:00", "2026-03-01 23:00", "2026-03-02 01:00", "2026-03-02 13:00", "2026-03-02 13:30",
	"2026-03-08 12:00", "2026-03-09 12:00", "2026-03-15 00:10", "2026-03-15 00:20",
}

func TestPolicy(t *testing.T) {
	for _, c := range []struct {
		name   string
		policy retention.Policy
		have   []string
		stay   []string
	}{
		{"the last ones", retention.Policy{Last: 2}, fortnight, []string{"2026-03-15 00:10", "2026-03-15 00:20"}},
		{"more than there are", retention.Policy{Last: 20}, fortnight, fortnight},
		{"hours", retention.Policy{Hourly: 4}, fortnight, []string{"2026-03-02 13:30", "2026-03-08 12:00", "2026-03-09 12:00", "2026-03-15 00:20"}},
		{"days", retention.Policy{Daily: 3}, fortnight, []string{"2026-03-08 12:00", "2026-03-09 12:00", "2026-03-15 00:20"}},
		{"weeks begin on Monday", retention.Policy{Weekly: 2}, fortnight, []string{"2026-03-08 12:00", "2026-03-15 00:20"}},
		{"the oldest stays while periods are missing", retention.Policy{Monthly: 2}, fortnight, []string{"2026-03-01 01:00", "2026-03-15 00:20"}},
		{"every period", retention.Policy{Daily: retention.All}, fortnight, []string{
			"2026-03-01 01:00", "2026-03-01 23:00", "2026-03-02 13:30", "2026-03-08 12:00", "2026-03-09 12:00", "2026-03-15 00:20"}},
		{"a week of two years", retention.Policy{Weekly: 1}, []string{"2026-12-31 10:00", "2027-01-01 10:00"}, []string{"2027-01-01 10:00"}},
		{"years", retention.Policy{Yearly: 2}, []string{"2024-05-01 00:00", "2025-01-01 00:00", "2025-12-31 23:59", "2026-01-01 00:00"}, []string{"2025-12-31 23:59", "2026-01-01 00:00"}},
		{"within, counted from the newest", retention.Policy{Within: 6*24*time.Hour + 12*time.Hour}, fortnight, []string{"2026-03-09 12:00", "2026-03-15 00:10", "2026-03-15 00:20"}},
		{"rules add up", retention.Policy{Last: 1, Weekly: 2}, fortnight, []string{"2026-03-08 12:00", "2026-03-15 00:20"}},
		{"a tag", retention.Policy{Last: 1, Tags: [][]string{{"a"}}}, []string{"2026-03-01 00:00#a", "2026-03-02 00:00#b", "2026-03-03 00:00"}, []string{"2026-03-01 00:00#a", "2026-03-03 00:00"}},
		{"all tags of a list", retention.Policy{Last: 1, Tags: [][]string{{"a", "b"}, {"c"}}},
			[]string{"2026-03-01 00:00#a,b", "2026-03-02 00:00#a", "2026-03-03 00:00#c", "2026-03-04 00:00"},
			[]string{"2026-03-01 00:00#a,b", "2026-03-03 00:00#c", "2026-03-04 00:00"}},
		{"never the last one", retention.Policy{Tags: [][]string{{"none"}}}, fortnight, []string{"2026-03-15 00:20"}},
		{"nor the newest, where older ones have the tag", retention.Policy{Tags: [][]string{{"a"}}}, []string{"2026-03-01 00:00#a", "2026-03-02 00:00", "2026-03-03 00:00", "2026-03-04 00:00 0"}, []string{"2026-03-01 00:00#a", "2026-03-03 00:00", "2026-03-04 00:00 0"}},
		{"a checkpoint counts for nothing", retention.Policy{Last: 1}, []string{"2026-03-01 00:00", "2026-03-02 00:00?"}, []string{"2026-03-01 00:00", "2026-03-02 00:00?"}},
		{"a finished backup supersedes its checkpoints", retention.Policy{Last: 2},
			[]string{"2026-03-01 00:00", "2026-03-02 00:00?", "2026-03-02 01:00?", "2026-03-02 02:00"}, []string{"2026-03-01 00:00", "2026-03-02 02:00"}},
		{"only checkpoints", retention.Policy{Last: 1}, []string{"2026-03-01 00:00?", "2026-03-02 00:00?"}, []string{"2026-03-01 00:00?", "2026-03-02 00:00?"}},
		{"nothing", retention.Policy{Last: 1}, nil, nil},
		{"an empty source takes no full one's place", retention.Policy{Last: 1}, []string{"2026-03-01 00:00", "2026-03-02 00:00 0", "2026-03-03 00:00 0"}, []string{"2026-03-01 00:00", "2026-03-03 00:00 0"}},
		{"nor within a time", retention.Policy{Within: 36 * time.Hour}, []string{"2026-03-01 00:00", "2026-03-02 00:00", "2026-04-02 00:00 0", "2026-04-03 00:00 0"},
			[]string{"2026-03-01 00:00", "2026-03-02 00:00", "2026-04-02 00:00 0", "2026-04-03 00:00 0"}},
		{"what was empty between full ones goes", retention.Policy{Last: 2}, []string{"2026-03-01 00:00", "2026-03-02 00:00 0", "2026-03-03 00:00"}, []string{"2026-03-01 00:00", "2026-03-03 00:00"}},
		{"a source that stays empty does not pile up", retention.Policy{Last: 2}, []string{"2026-03-01 00:00", "2026-03-02 00:00 0", "2026-03-03 00:00 0", "2026-03-04 00:00 0"},
			[]string{"2026-03-01 00:00", "2026-03-03 00:00 0", "2026-03-04 00:00 0"}},
		{"a part that was empty takes nothing from the rest", retention.Policy{Daily: 3}, []string{"2026-03-01 00:00", "2026-03-02 00:00 1", "2026-03-03 00:00 1", "2026-03-04 00:00"},
			[]string{"2026-03-01 00:00", "2026-03-02 00:00 1", "2026-03-03 00:00 1", "2026-03-04 00:00"}},
		{"nor from that part", retention.Policy{Last: 1}, []string{"2026-03-01 00:00", "2026-03-02 00:00", "2026-03-03 00:00 1", "2026-03-04 00:00 1"}, []string{"2026-03-02 00:00", "2026-03-04 00:00 1"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := staying(c.policy.Apply(snapshots(c.have...))); !slices.Equal(got, c.stay) {
				t.Errorf("stay:\n%v\nnot\n%v", got, c.stay)
			}
		})
	}
}

// Empty snapshots without a mark, as of --allow-empty, leave the last one with data.
func TestLastWithDataStays(t *testing.T) {
	all := snapshots("2026-03-01 00:00", "2026-03-02 00:00", "2026-03-03 00:00", "2026-03-04 00:00")
	all[2].Blank, all[3].Blank = true, true
	if got := staying(retention.Policy{Last: 1}.Apply(all)); !slices.Equal(got, []string{all[1].ID, all[3].ID}) {
		t.Errorf("%v stay", got)
	}
	all[1].Empty, all[1].Rest = true, true // one disk was missing, and the others were stored
	if got := staying(retention.Policy{Last: 1}.Apply(all)); !slices.Equal(got, []string{all[0].ID, all[1].ID, all[3].ID}) {
		t.Errorf("with a part emptied, %v stay", got)
	}
}

func TestEmptyPolicy(t *testing.T) {
	for _, p := range []retention.Policy{{Last: 1}, {Hourly: 1}, {Daily: 1}, {Weekly: 1}, {Monthly: retention.All}, {Yearly: 1}, {Within: 1}, {Tags: [][]string{{"a"}}}} {
		if p.Empty() {
			t.Errorf("%+v has no rule", p)
		}
	}
	if !(retention.Policy{}).Empty() {
		t.Error("no rule, and the policy is not empty")
	}
}

func TestGroups(t *testing.T) {
	all := snapshots("2026-03-01 00:00", "2026-03-02 00:00", "2026-03-03 00:00", "2026-03-04 00:00", "2026-03-05 00:00")
	all[0].Paths, all[2].Paths = []string{"/a", "/b"}, []string{"/b", "/a"}
	all[3].Host = "db"
	all[4].Device = "z6MkOther"
	want := []string{
		"db /srv: [2026-03-04 00:00] of 1",
		"web /a /b: [2026-03-03 00:00] of 2",
		"web /srv: [2026-03-02 00:00] of 1",
		"web /srv: [2026-03-05 00:00] of 1",
	}
	var got []string
	for _, g := range (retention.Policy{Last: 1}).Groups(all) {
		got = append(got, fmt.Sprintf("%s %s: %v of %d", g.Host, strings.Join(g.Paths, " "), staying(g.Decisions), len(g.Decisions)))
	}
	if !slices.Equal(got, want) {
		t.Errorf("groups:\n%q\nnot\n%q", got, want)
	}
}

// TestLaws holds for every policy: nothing is lost or made, applying it to what stays
// removes nothing more, a bigger count keeps no less, a group never becomes empty, and
// snapshots of an empty source push out no full one.
func TestLaws(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var all []retention.Snapshot
		for i := range rapid.IntRange(0, 60).Draw(t, "snapshots") {
			hours := rapid.IntRange(0, 3*365*24).Draw(t, "hour")
			all = append(all, retention.Snapshot{ID: fmt.Sprint(i), Time: at("2024-01-01 00:00").Add(time.Duration(hours) * time.Hour), Partial: rapid.IntRange(0, 3).Draw(t, "partial") == 0, Empty: rapid.IntRange(0, 3).Draw(t, "empty") == 0, Rest: rapid.Bool().Draw(t, "rest")})
		}
		count := rapid.IntRange(retention.All, 5)
		p := retention.Policy{
			Last: count.Draw(t, "last"), Hourly: count.Draw(t, "hourly"), Daily: count.Draw(t, "daily"),
			Weekly: count.Draw(t, "weekly"), Monthly: count.Draw(t, "monthly"), Yearly: count.Draw(t, "yearly"),
		}
		first := p.Apply(all)
		stay := staying(first)
		if len(first) != len(all) {
			t.Fatalf("%d of %d snapshots were judged", len(first), len(all))
		}
		complete := 0
		var left []retention.Snapshot
		for _, d := range first {
			if d.Stays() {
				left = append(left, d.Snapshot)
			}
			if !d.Partial {
				complete++
			}
		}
		isEmpty := func(s retention.Snapshot) bool { return s.Empty }
		full := staying(p.Apply(slices.DeleteFunc(slices.Clone(all), isEmpty)))
		if got := staying(slices.DeleteFunc(slices.Clone(first), func(d retention.Decision) bool { return d.Empty })); !slices.Equal(got, full) {
			t.Fatalf("beside empty ones %v stay, and without them %v", got, full)
		}
		if complete > 0 && !slices.ContainsFunc(left, func(s retention.Snapshot) bool { return !s.Partial }) {
			t.Fatal("no complete snapshot is left")
		}
		if again := staying(p.Apply(left)); !slices.Equal(again, stay) {
			t.Fatalf("what stays does not stay: %v, then %v", stay, again)
		}
		more := p
		if more.Daily >= 0 {
			more.Daily++
		}
		wider := staying(more.Apply(all))
		for _, id := range stay {
			if !slices.Contains(wider, id) {
				t.Fatalf("with one day more %s goes", id)
			}
		}
	})
}

// A backup was made while the members' clocks were a year ahead. Those that came after it are
// newer all the same.
func TestClocksWereAhead(t *testing.T) {
	group := snapshots("2026-03-01 12:00", "2027-03-02 12:00", "2026-03-03 12:00", "2026-03-04 12:00")
	for i := range group {
		group[i].Number = int64(i + 1)
	}
	for _, c := range []struct {
		policy retention.Policy
		want   []string
	}{
		{retention.Policy{Last: 1}, []string{"2026-03-04 12:00"}},
		{retention.Policy{Daily: 2}, []string{"2026-03-03 12:00", "2026-03-04 12:00"}},
		{retention.Policy{Within: 36 * time.Hour}, []string{"2026-03-03 12:00", "2026-03-04 12:00", "2027-03-02 12:00"}},
	} {
		if got := staying(c.policy.Apply(group)); !slices.Equal(got, c.want) {
			t.Errorf("%+v keeps %v, not %v", c.policy, got, c.want)
		}
	}
}

// Lists of files in a folder, and the whole folder, are backed up under the same path. None
// takes another's place: of what has changed since the day before each list has other files.
func TestListAndFolder(t *testing.T) {
	all := snapshots("2026-03-01 00:00", "2026-03-02 00:00", "2026-03-03 00:00")
	all[1].List, all[2].List = "a", "b"
	for _, g := range (retention.Policy{Last: 1}).Groups(all) {
		if len(staying(g.Decisions)) != 1 || len(g.Decisions) != 1 {
			t.Errorf("%+v", g.Decisions)
		}
	}
}
