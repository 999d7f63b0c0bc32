// Package version says which release this code is. It depends on nothing else in the module.
package version

import (
	"runtime/debug"
	"strings"
)

// Number is that of the newest release in CHANGELOG.md.
const Number = "1.7.0"

const (
	module       = "holdfast"
	commitDigits = 8
)

// String returns Number, with the commit where the build knows it: 1.0.0+f9276782.
// Uncommitted changes add ".dirty".
func String() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return Number
	}
	return ofBuild(info)
}

// WithoutCommit returns the release's number in a result of String.
func WithoutCommit(version string) string {
	number, _, _ := strings.Cut(version, "+")
	return number
}

func ofBuild(info *debug.BuildInfo) string {
	commit := setting(info, "vcs.revision")
	isOurs := info.Main.Path == module // a program that imports holdfast records its own commit
	if !isOurs || len(commit) < commitDigits {
		return Number
	}
	version := Number + "+" + commit[:commitDigits]
	if setting(info, "vcs.modified") == "true" {
		version += ".dirty"
	}
	return version
}

func setting(info *debug.BuildInfo, key string) string {
	for _, s := range info.Settings {
		if s.Key == key {
			return s.Value
		}
	}
	return ""
}
