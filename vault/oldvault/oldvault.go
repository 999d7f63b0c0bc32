package oldvault

import (
	"regexp"
	"slices"

	"holdfast/vault/local"
)

// Suffix follows the stem in the name of an old vault. A number follows it if that name is taken.
const Suffix = "-old"

var pattern = regexp.MustCompile(`^(.+)` + Suffix + `(-[0-9]+)?$`)

// NewSuffix is the same for a new vault, until the switch.
const NewSuffix = "-new"

var newPattern = regexp.MustCompile(`^(.+)` + NewSuffix + `(-[0-9]+)?$`)

// Stem returns as much of a vault's name as leaves room for a suffix and a number.
func Stem(name string) string {
	const room = 54 // of 64 bytes
	return name[:min(len(name), room)]
}

// Is reports whether a name is that of a vault which a move has replaced.
func Is(h local.Home, name string) bool { return pattern.MatchString(name) && h.IsAside(name) }

// IsNewOf reports whether a name is that of a vault which a move has made to replace another, and has not switched to.
func IsNewOf(h local.Home, name, replaced string) bool {
	parts := newPattern.FindStringSubmatch(name)
	return parts != nil && parts[1] == Stem(replaced) && h.IsAside(name)
}

// replacedUnder returns the names of all vaults that were replaced under one of some names.
func replacedUnder(h local.Home, names []string) []string {
	all, _ := h.Names() // a folder that cannot be listed has none
	return slices.DeleteFunc(all, func(old string) bool {
		return !Is(h, old) || !slices.ContainsFunc(names, func(name string) bool { return Stem(name) == pattern.FindStringSubmatch(old)[1] })
	})
}
