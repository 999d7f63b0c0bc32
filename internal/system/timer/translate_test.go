package timer

import (
	"encoding/xml"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// installed is a Thursday, during the series of several expressions.
var installed = time.Date(2027, 1, 28, 10, 7, 0, 0, time.UTC)

var expressions = []string{
	"30 3 * * *", "*/20 * * * *", "0 3,15 * * 1-5", "*/5 9-17 * * mon-fri", "0 4 1,15 * 7", "0 4 31 * *", "15 2 * feb,mar sun",
	"0 0 * 2 *", "5 6 30 2 4", "0 1 1-31 * 1", "0,7 */2 * * *", "8-12 10 * * *", "@weekly", "@monthly",
}

func calendarOf(t *testing.T, expression string) Calendar {
	t.Helper()
	times, err := ParseCron(expression)
	if err != nil {
		t.Fatal(expression, err)
	}
	return Calendar{times}
}

func lastFile(t *testing.T, s Scheduler, c Calendar) string {
	t.Helper()
	files, err := s.Files(Timer{Name: "a&b", At: c, Now: installed, Args: []string{"<holdfast>"}})
	if err != nil {
		t.Fatal(s, err)
	}
	return files[len(files)-1].Text
}

const horizon = 70 // days

func starts(c Calendar, most int) (all []time.Time) {
	for at := c.Next(installed); at.Before(installed.AddDate(0, 0, horizon)) && len(all) < most; at = c.Next(at) {
		all = append(all, at)
	}
	return all
}

func TestNext(t *testing.T) {
	for expression, want := range map[string]string{
		"0 4 1,15 * 7": "2027-01-31 04:00", "0 4 29 * 7": "2027-01-29 04:00", "0 4 * * 7": "2027-01-31 04:00", "0 1 1-31 * 1": "2027-01-29 01:00",
		"0 0 29 2 *": "2028-02-29 00:00", "7 10 * * *": "2027-01-29 10:07", "0 0 */10 * *": "2027-01-31 00:00", "@yearly": "2028-01-01 00:00",
	} {
		if got := calendarOf(t, expression).Next(installed).Format("2006-01-02 15:04"); got != want {
			t.Errorf("%s: %s, want %s", expression, got, want)
		}
	}
}

func TestRefusedExpressions(t *testing.T) {
	for _, text := range []string{"", "0 0 30 2 *", "0 0 */2 * 1", "0 0 0 * * *", "60 * * * *", ", * * * *", "@reboot", "@every 1h", "TZ=UTC 0 0 * * *", "0 0 L * *", "H * * * *"} {
		if got, err := ParseCron(text); err == nil {
			t.Errorf("%q: %v", text, got)
		}
	}
}

func TestTooManyTimesForAScheduler(t *testing.T) {
	for s, expression := range map[Scheduler]string{Windows: "0,1,3,7,15,31 0,1,3,7,8,12,13,20,22 * * *", Launchd: "*/2 1-22 1-20 * *"} {
		if _, err := s.Files(Timer{At: calendarOf(t, expression)}); !errors.Is(err, ErrInexpressible) {
			t.Errorf("%s: %v", s, err)
		}
	}
}

// Each scheduler's text is read as its manual says, and gives the times by which a missed run is judged.
func TestSchedulersStartAtTheSameTimes(t *testing.T) {
	for _, expression := range expressions {
		c := calendarOf(t, expression)
		want := starts(c, 1<<20)
		for s, read := range map[Scheduler]func(*testing.T, string) []time.Time{Cron: readCron, Launchd: readPlist, Windows: readTask} {
			if got := read(t, lastFile(t, s, c)); !slices.Equal(got, want) || len(want) == 0 {
				t.Errorf("%s for %s: %d starts, want %d:\n%s", expression, s, len(got), len(want), lastFile(t, s, c))
			}
		}
	}
}

func TestSystemdStartsAtTheSameTimes(t *testing.T) {
	if _, err := exec.LookPath("systemd-analyze"); err != nil {
		t.Skip(err)
	}
	const most = 12
	for _, expression := range expressions {
		c := calendarOf(t, expression)
		analyze := exec.CommandContext(t.Context(), "systemd-analyze", "calendar", fmt.Sprint("--iterations=", most), fmt.Sprint("--base-time=@", installed.Unix()))
		analyze.Env = append(os.Environ(), "TZ=UTC")
		for _, m := range regexp.MustCompile(`(?m)^OnCalendar=(.*)`).FindAllStringSubmatch(lastFile(t, Systemd, c), -1) {
			analyze.Args = append(analyze.Args, m[1])
		}
		out, err := analyze.CombinedOutput()
		if strings.Contains(string(out), "unrecognized option") {
			t.Skipf("%s", out)
		}
		found := map[time.Time]bool{}
		for _, m := range regexp.MustCompile(`(\d+-\d+-\d+ [\d:]+) UTC`).FindAllStringSubmatch(string(out), -1) {
			at, _ := time.Parse(time.DateTime, m[1])
			found[at] = true
		}
		if got := inHorizon(found); err != nil || !slices.Equal(got[:min(most, len(got))], starts(c, most)) {
			t.Errorf("%s: %v\n%s", expression, err, out)
		}
	}
}

func inHorizon(found map[time.Time]bool) []time.Time {
	return slices.DeleteFunc(slices.SortedFunc(maps.Keys(found), time.Time.Compare), func(at time.Time) bool {
		return !at.Before(installed.AddDate(0, 0, horizon))
	})
}

func eachDay(do func(day time.Time)) {
	for n := range horizon + 1 {
		do(installed.Truncate(24*time.Hour).AddDate(0, 0, n))
	}
}

func readCron(t *testing.T, line string) []time.Time {
	return starts(calendarOf(t, strings.Join(strings.Fields(line)[:5], " ")), 1<<20)
}

func decode(t *testing.T, text string, v any) {
	t.Helper()
	_, body, _ := strings.Cut(text, "?>")
	if err := xml.Unmarshal([]byte(body), v); err != nil {
		t.Fatal(err)
	}
}

func readPlist(t *testing.T, text string) []time.Time {
	var plist struct {
		Entries []struct {
			Keys   []string `xml:"key"`
			Values []int    `xml:"integer"`
		} `xml:"dict>array>dict"`
	}
	decode(t, text, &plist)
	found := map[time.Time]bool{}
	for _, e := range plist.Entries {
		values := func(key string, all ...int) []int {
			if i := slices.Index(e.Keys, key); i >= 0 {
				return e.Values[i : i+1]
			}
			return all
		}
		eachDay(func(day time.Time) {
			for key, n := range map[string]int{"Month": int(day.Month()), "Day": day.Day(), "Weekday": int(day.Weekday())} {
				if values(key, n)[0] != n {
					return
				}
			}
			for _, minute := range (Times{Hours: values("Hour", Steps(0, 1, 24)...), Minutes: values("Minute", Steps(0, 1, 60)...)}).ofDay() {
				if at := day.Add(time.Duration(minute) * time.Minute); at.After(installed) {
					found[at] = true
				}
			}
		})
	}
	return inHorizon(found)
}

// readTask includes times before the installation, since Windows makes up for them.
func readTask(t *testing.T, text string) []time.Time {
	var task struct {
		Triggers struct {
			All []struct {
				XMLName       xml.Name
				StartBoundary string
				Repetition    struct{ Interval, Duration string }
				Text          string `xml:",innerxml"`
			} `xml:",any"`
		}
	}
	decode(t, text, &task)
	minutes := func(text string) time.Duration {
		n, _ := strconv.Atoi(strings.Trim(text, "PTM"))
		return time.Duration(n) * time.Minute
	}
	found := map[time.Time]bool{}
	for _, trigger := range task.Triggers.All {
		boundary, err := time.Parse("2006-01-02T15:04:05", trigger.StartBoundary)
		if err != nil {
			t.Fatal(err)
		}
		eachDay(func(day time.Time) {
			first := day.Add(boundary.Sub(boundary.Truncate(24 * time.Hour)))
			for list, element := range map[string]string{"<Months>": day.Format("<January/>"), "<DaysOfWeek>": day.Format("<Monday/>"), "<DaysOfMonth>": day.Format("<Day>2</Day>")} {
				if strings.Contains(trigger.Text, list) && !strings.Contains(trigger.Text, element) {
					return
				}
			}
			if first.Before(boundary) || trigger.XMLName.Local == "TimeTrigger" && first.After(boundary) {
				return
			}
			for d := time.Duration(0); d <= minutes(trigger.Repetition.Duration); d += max(minutes(trigger.Repetition.Interval), time.Minute) {
				found[first.Add(d)] = true
			}
		})
	}
	return inHorizon(found)
}

// systemd takes the words of a command as they are.
func TestUnitLine(t *testing.T) {
	got := unitLine([]string{"/opt/holdfast", "--exec", "echo \"$HOLDFAST_NEWS_TEXT\" 100%\n\\"})
	if want := `"/opt/holdfast" "--exec" "echo \"$$HOLDFAST_NEWS_TEXT\" 100%%\n\\"`; got != want {
		t.Errorf("%s", got)
	}
}

// cron gets a line that does what the service would.
func TestCronLine(t *testing.T) {
	for every, want := range map[time.Duration]string{15 * time.Minute: "7,22,37,52", 45 * time.Minute: "15,45", 48 * time.Hour: "37"} {
		files, err := Cron.Files(Timer{Name: "w", Dir: "100% it's", Every: every, Args: []string{"/opt/holdfast", "--exec", `wall "$TEXT" 100%`}})
		if err != nil || files[0].Text != `exec /opt/holdfast --exec 'wall "$TEXT" 100%' -qq`+"\n" ||
			files[1].Text != want+` * * * * /bin/sh '100\% it'\''s`+string(os.PathSeparator)+"w.sh' # w\n" {
			t.Errorf("%s: %q, %v", every, files, err)
		}
	}
}

func TestBatchWords(t *testing.T) {
	got := batchWords([]string{`C:\a b\holdfast.exe`, `D:\`, "a&b", `msg "a & b\" >x`})
	if want := `"C:\a b\holdfast.exe" "D:\\" "a&b" ^"msg \^"a ^& b\\\^" ^>x^"`; got != want {
		t.Error(got)
	}
}
