package main

import (
	"os"
	"regexp"
	"strings"

	"github.com/rogpeppe/go-internal/testscript"
)

// fromEverydayPage returns the first group of a pattern in docs/guides/backup.md. Paths move into the
// script's folder, and the snapshot ID becomes the one in its file "first".
func fromEverydayPage(ts *testscript.TestScript, pattern string) string {
	page, err := os.ReadFile("../../docs/guides/backup.md")
	ts.Check(err)
	found := regexp.MustCompile(pattern).FindStringSubmatch(string(page))
	if found == nil {
		ts.Fatalf("the page has nothing like %s", pattern)
	}
	text := regexp.MustCompile(`/(srv|tmp|mnt)/`).ReplaceAllStringFunc(found[1], func(dir string) string { return ts.MkAbs(".") + dir })
	return regexp.MustCompile(`9e07c1aa`).ReplaceAllStringFunc(text, func(string) string {
		return regexp.MustCompile(`\b[0-9a-f]{8}\b`).FindString(ts.ReadFile("first"))
	})
}

// runExample runs the line in a shell. A script named after the verb, such as mount.sh, gets it as arguments.
func runExample(ts *testscript.TestScript, _ bool, verb []string) {
	line := fromEverydayPage(ts, `(?m)^    (?:\$ )?(holdfast `+strings.Join(verb, " ")+`\b.*)`)
	if _, err := os.Stat(ts.MkAbs(verb[0] + ".sh")); err == nil {
		line = "sh " + verb[0] + ".sh " + line
	}
	ts.Check(ts.Exec("sh", "-c", line))
}

func writeExampleConfig(ts *testscript.TestScript, _ bool, _ []string) {
	text := fromEverydayPage(ts, "(?s)```toml\n(.*?)```")
	ts.Check(os.WriteFile(ts.MkAbs("home/holdfast.toml"), []byte(text), 0o600))
}
