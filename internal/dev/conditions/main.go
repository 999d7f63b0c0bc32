// Conditions rejects two forms of condition that must be read twice: && mixed with || in one expression, and an if
// that assigns what it does not test. It reads a diff without context, and looks only at the lines that this adds.
//
//	git diff -U0 COMMIT -- '*.go' | go run ./internal/dev/conditions
package main

import (
	"io"
	"log"
	"maps"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

func main() {
	log.SetFlags(0)
	diff, err := io.ReadAll(os.Stdin)
	if err != nil {
		log.Fatal(err)
	}
	added, rejected := addedLines(string(diff)), 0
	for _, path := range slices.Sorted(maps.Keys(added)) {
		source, err := os.ReadFile(path)
		if err != nil {
			log.Fatal(err)
		}
		found, err := check(source)
		if err != nil {
			log.Fatalf("%s: %v", path, err)
		}
		for _, f := range found {
			if slices.ContainsFunc(added[path], f.overlaps) {
				log.Printf("%s:%d: %s", path, f.first, f.advice)
				rejected++
			}
		}
	}
	if rejected > 0 {
		log.Fatalf("conditions to rewrite: %d", rejected)
	}
}

// lines is a range of lines, with both ends.
type lines struct{ first, last int }

func (l lines) overlaps(other lines) bool { return l.first <= other.last && other.first <= l.last }

var hunkHeader = regexp.MustCompile(`^@@ \S+ \+(\d+)(?:,(\d+))? @@`)

// addedLines returns the lines that a diff adds, by file.
func addedLines(diff string) map[string][]lines {
	added, path := map[string][]lines{}, ""
	for line := range strings.Lines(diff) {
		if name, ok := strings.CutPrefix(line, "+++ b/"); ok {
			path = strings.TrimSpace(name)
		}
		hunk := hunkHeader.FindStringSubmatch(line)
		if hunk == nil || hunk[2] == "0" {
			continue
		}
		first, _ := strconv.Atoi(hunk[1])
		count, _ := strconv.Atoi(hunk[2]) // it is left out for one line
		added[path] = append(added[path], lines{first, first + max(count, 1) - 1})
	}
	return added
}
