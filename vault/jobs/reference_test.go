package jobs

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestKeysAreAsDocumented(t *testing.T) {
	// The row "notify." leads to the table of the alarms' page, which also has one key that only nodes take.
	job, alarms := []string{"notify."}, []string{"mail-guardians"}
	for _, k := range keys() {
		if name, ok := strings.CutPrefix(k.name, "notify."); ok {
			alarms = append(alarms, name)
		} else {
			job = append(job, k.name)
		}
	}
	for page, want := range map[string][]string{"guides/jobs.md": job, "guides/alarms.md": alarms} {
		slices.Sort(want)
		if got := documentedKeys(t, page, "Keys"); !slices.Equal(got, slices.Compact(want)) {
			t.Errorf("docs/%s has the keys\n%v\nand the program\n%v", page, got, want)
		}
	}
}

// documentedKeys returns the keys in the first column of a section's tables, sorted.
func documentedKeys(t *testing.T, page, heading string) (names []string) {
	t.Helper()
	text, err := os.ReadFile("../../docs/" + page)
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(text), "\n## "+heading)
	section, _, _ = strings.Cut(section, "\n## ")
	code := regexp.MustCompile("`\\[*([\\w.-]+)\\]*`")
	for _, cell := range regexp.MustCompile(`(?m)^\|[^|]*`).FindAllString(section, -1) {
		for _, m := range code.FindAllStringSubmatch(cell, -1) {
			names = append(names, m[1])
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
