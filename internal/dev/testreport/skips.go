package main

import (
	"fmt"
	"path"
	"slices"
	"strings"
)

// skip is a test that has skipped itself.
type skip struct {
	folder, test string
	said         string // the last line that it logged
}

func (s skip) String() string { return fmt.Sprintf("%s %s: %s", s.folder, s.test, s.said) }

// allowedSkip is a line of the list. Its test is a pattern of path.Match.
type allowedSkip struct{ folder, test string }

// allowedSkips are the tests that may skip.
type allowedSkips []allowedSkip

// parseSkips reads lines that have a package's folder, a test and a reason.
func parseSkips(text string) (allowedSkips, error) {
	var allowed allowedSkips
	for i, line := range strings.Split(text, "\n") {
		words := strings.Fields(line)
		if len(words) == 0 || strings.HasPrefix(line, "#") {
			continue
		}
		if len(words) < 3 {
			return nil, fmt.Errorf("line %d: want a package, a test and a reason", i+1)
		}
		if _, err := path.Match(words[1], ""); err != nil {
			return nil, fmt.Errorf("line %d: %s: %w", i+1, words[1], err)
		}
		allowed = append(allowed, allowedSkip{words[0], words[1]})
	}
	return allowed, nil
}

func (all allowedSkips) has(s skip) bool {
	return slices.ContainsFunc(all, func(a allowedSkip) bool {
		matches, _ := path.Match(a.test, s.test) // parseSkips has checked the pattern
		return matches && a.folder == s.folder
	})
}

func folderOf(pkg string) string {
	if _, folder, ok := strings.Cut(pkg, "/"); ok {
		return folder
	}
	return "."
}

// allow makes every other skip a reason to test a package again.
func (r *report) allow(skips allowedSkips) {
	r.allowed = skips
	r.checksSkips = true
}

func (r *report) hasUnlistedSkip(pkg string) bool {
	return r.checksSkips && slices.ContainsFunc(r.skipped, func(s skip) bool { return s.folder == folderOf(pkg) && !r.allowed.has(s) })
}

// noteSkip remembers a skipped test with its own reason.
func (r *report) noteSkip(end event) {
	s := skip{folder: folderOf(end.Package), test: end.Test}
	for _, e := range r.running[end.Package] {
		line := strings.TrimSpace(e.Output)
		if e.Test == end.Test && line != "" && !isFrame(line) {
			s.said = line
		}
	}
	r.skipped = append(r.skipped, s)
}

// checkSkips prints the skips that are allowed, and counts the others as failures.
func (r *report) checkSkips(allowed allowedSkips, list string) {
	for _, s := range r.skipped {
		if allowed.has(s) {
			fmt.Fprintf(r.out, "skipped: %s\n", s)
		} else {
			r.failed = append(r.failed, fmt.Sprintf("%s (skipped, and not listed in %s)", s, list))
		}
	}
}
