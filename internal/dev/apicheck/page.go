package main

import (
	"regexp"
	"slices"
	"strings"
)

var quoted = regexp.MustCompile("`([^`]+)`")

// listed returns the names in the first column of the tables in the section whose heading names the release.
func listed(page, release string) (names []string) {
	inside := false
	for line := range strings.Lines(page) {
		if strings.HasPrefix(line, "## ") {
			inside = strings.Contains(line, release)
		}
		if row, ok := strings.CutPrefix(line, "|"); ok && inside {
			first, _, _ := strings.Cut(row, "|")
			for _, name := range quoted.FindAllStringSubmatch(first, -1) {
				names = append(names, name[1])
			}
		}
	}
	return names
}

// judge returns where the changes and the listed names disagree.
func judge(changes []change, names []string) (faults []string) {
	for _, c := range changes {
		if !slices.Contains(names, c.name) {
			faults = append(faults, c.name+": "+c.what)
		}
	}
	for _, name := range names {
		if !slices.ContainsFunc(changes, func(c change) bool { return c.name == name }) {
			faults = append(faults, name+": compatible, so remove it from the page")
		}
	}
	slices.Sort(faults)
	return slices.Compact(faults)
}
