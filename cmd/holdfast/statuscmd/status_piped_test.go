//go:build slow

package statuscmd

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"holdfast/cmd/holdfast/clitest"
	"holdfast/cmd/holdfast/exit"
	"holdfast/health"
	"holdfast/health/healthtest"
)

var localTime = regexp.MustCompile(`\d{4}-\d\d-\d\d( \d\d:\d\d:\d\d[-+]\d\d:\d\d)?`)

// piped returns all that a script sees of a status: its output, its warnings, its metrics and both exit codes.
func piped(t *testing.T, f health.Facts) (lines []string) {
	t.Helper()
	a, out, errs := clitest.New()
	v, path := viewOf(f), filepath.Join(t.TempDir(), "status.prom")
	printLong(a, v, false)
	warnSources(a, f.Sources, f.Status.Asked)
	a.PrintEvidence(f.Evidence)
	if err := writeStatusMetrics(path, v); err != nil {
		t.Fatal(err)
	}
	metrics, _ := os.ReadFile(path)
	code := func(err error) int {
		if err == nil {
			return 0
		}
		return exit.Explain(err).Exit.Code
	}
	text := fmt.Sprintf("%s%s%sexit %d, or %d with --exit-code\n", out, errs, metrics, code(v.end(false)), code(v.end(true)))
	for line := range strings.Lines(localTime.ReplaceAllString(text, "TIME")) {
		if !strings.HasPrefix(line, "#") {
			lines = append(lines, strings.ReplaceAll(line, strings.Repeat("/long", 30), "/long"))
		}
	}
	return lines
}

// Scripts read these lines. The file has those of a sound vault, and for each kind of concern those that differ.
func TestPipedStatusStaysAsItIs(t *testing.T) {
	const file = "testdata/piped.txt"
	sound := piped(t, healthtest.Healthy())
	got := strings.Join(sound, "")
	for _, flaw := range healthtest.Flaws() {
		changed := slices.DeleteFunc(piped(t, flaw.Facts()), func(line string) bool { return slices.Contains(sound, line) })
		got += fmt.Sprintf("\n== %s\n%s", flaw.Kind, strings.Join(changed, ""))
	}
	if os.Getenv("HOLDFAST_WRITE_DOCS") == "1" {
		if err := os.WriteFile(file, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if got != string(want) {
		t.Errorf("the output has changed; rewrite %s with HOLDFAST_WRITE_DOCS=1, and read the difference", file)
	}
}
