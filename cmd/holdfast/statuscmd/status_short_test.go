//go:build slow

package statuscmd

import (
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/clitest"
	"holdfast/health"
	"holdfast/health/healthtest"
	"holdfast/health/situation"
	"holdfast/internal/concern"
	"holdfast/internal/prose"
	"holdfast/placement/holdings"
	"holdfast/vault/deletion/longpast"
)

func shortOf(t *testing.T, v statusView) (lines []string, flat string) {
	t.Helper()
	a, out, _ := clitest.New()
	printShort(a, v)
	lines = strings.Split(strings.TrimSuffix(out.String(), "\n"), "\n")
	for _, line := range lines {
		if prose.Columns(line) > cli.DefaultWidth && !strings.Contains(line, "holdfast ") && !strings.Contains(line, "/long") {
			t.Errorf("too wide: %q", line)
		}
	}
	return lines, strings.Join(strings.Fields(out.String()), " ")
}

func TestHealthyStatusIsShort(t *testing.T) {
	all := healthtest.Healthy()
	for _, flaw := range append([]healthtest.Flaw{{Text: "is whole", Spoil: func(*health.Facts) {}}}, healthtest.Notes()...) {
		flaw.Spoil(&all)
		for _, v := range []statusView{viewOf(flaw.Facts()), viewOf(all)} {
			lines, flat := shortOf(t, v)
			wide := slices.ContainsFunc(lines, func(line string) bool { return prose.Columns(line) > cli.DefaultWidth })
			calm := strings.HasPrefix(flat, "safe: ") && clitest.Jargon(flat) == nil && v.end(true) == nil
			required := len(v.concerns) + 3    // the verdict, the last backup and the hint
			if len(v.Status.Sites.Zones) > 0 { // the verdict on sites takes a second line
				required++
			}
			text := flaw.Text
			if flaw.Kind == health.KitLacksPlace && v.KitHere {
				text = "the newest kit"
			}
			if wide || len(lines) > max(shortLines, required) || !calm || !strings.Contains(flat, text) {
				t.Errorf("with %q it ends with %v:\n%s", flaw.Text, v.end(true), strings.Join(lines, "\n"))
			}
		}
	}
}

func TestNotesDoNotHideTheLastBackup(t *testing.T) {
	facts := healthtest.Healthy()
	for _, flaw := range healthtest.Notes() {
		flaw.Spoil(&facts)
	}
	lines, flat := shortOf(t, viewOf(facts))
	if len(lines) <= shortLines || !strings.Contains(flat, " backup: ") {
		t.Errorf("the status with all notes is:\n%s", strings.Join(lines, "\n"))
	}
}

// The terminal, JSON and the metrics have every kind, and the exit code follows the table of package health.
func TestStatusHidesNoConcern(t *testing.T) {
	a, _, _ := clitest.New()
	for _, flaw := range healthtest.Flaws() {
		v := viewOf(flaw.Facts())
		c := v.concerns[slices.IndexFunc(v.concerns, func(c concern.Concern) bool { return c.Kind == flaw.Kind })]
		lines, flat := shortOf(t, v)
		first := strings.HasPrefix(flat, "ATTENTION: ") || strings.HasPrefix(flat, "not ")
		if !strings.Contains(flat, flaw.Text) || first != (c.NeedsPerson() && c.Kind != health.OperatorAway) ||
			strings.Count(flat, " next: ") < strings.Count(flat, "ATTENTION: ") {
			t.Errorf("%s on a terminal:\n%s", c.Kind, strings.Join(lines, "\n"))
		}
		gauge := func(line string) bool {
			return strings.HasPrefix(line, "holdfast_status_concerns{") && strings.Contains(line, `kind="`+string(c.Kind)+`"`)
		}
		if !slices.ContainsFunc(piped(t, v.Facts), gauge) || !health.Has(v.concernsFor(a), c.Kind) {
			t.Errorf("%s is missing in the metrics or in JSON", c.Kind)
		}
		if err := v.end(true); (err == nil) != (health.ExitCode.Omits(c) != "") {
			t.Errorf("%s ends with %v", c.Kind, err)
		}
	}
}

func TestPlacesThatTheKitLacksAreJoinedWithAnd(t *testing.T) {
	f := healthtest.Healthy()
	f.NotOnPaper, f.Copies = []string{"/mnt/b", "friend:key@host"}, []holdings.Copy{{Name: "ben", Address: "friend:key@host"}}
	if _, flat := shortOf(t, viewOf(f)); !strings.Contains(flat, "lacks /mnt/b and the address of ben; write them there") {
		t.Error(flat)
	}
}

func TestLongPastIsShownAsBackupsThatAreSetAside(t *testing.T) {
	since, next := time.Date(2026, 3, 4, 0, 0, 0, 0, time.UTC), time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	for want, cover := range map[string]longpast.Cover{
		"monthly: backups kept since 2026-03-04; the next is set aside on 2027-01-01": {Since: since, Next: next},
		"yearly: no backup has been set aside yet":                                    {Next: next, IsYearly: true},
	} {
		f := healthtest.Healthy()
		f.LongPast = cover
		if _, flat := shortOf(t, viewOf(f)); !strings.Contains(flat, want) {
			t.Errorf("no %q in %s", want, flat)
		}
	}
}

func TestAdviceForADiskEndsWithItsFault(t *testing.T) {
	for fault, want := range map[situation.Fault]string{
		situation.Missing: "no disk; a hook failed; try the cable", "": "no disk; a hook failed; the store's disks work again",
	} {
		f := healthtest.Healthy()
		f.Store = situation.Store{Alone: true, Folders: []situation.Folder{{Path: "/mnt/b", Fault: fault}}}
		f.Jobs[0].Error, f.Jobs[0].DiskAdvice = "no disk; a hook failed; try the cable", "; try the cable"
		if _, flat := shortOf(t, viewOf(f)); !strings.Contains(flat, want) {
			t.Errorf("no %q in %s", want, flat)
		}
	}
}

func TestAKitThatIsNotPrintedLacksNoPlace(t *testing.T) {
	f := healthtest.Healthy()
	f.KitHere, f.NotOnPaper = true, []string{"/mnt/b"}
	if _, flat := shortOf(t, viewOf(f)); strings.Count(flat, "holdfast vault paper") != 1 || !strings.Contains(flat, "the newest kit") {
		t.Error(flat)
	}
}
