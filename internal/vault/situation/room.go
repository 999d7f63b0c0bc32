package situation

import (
	"strings"

	"holdfast/internal/system/shell"
	"holdfast/internal/vault/seating"
)

// AddDisk ends the advice for a full store, as long as one more disk would help.
const AddDisk = "add one: holdfast store add DIR"

// MakeRoom returns the next step for this store when it is full.
func (s Store) MakeRoom() string { return s.WithLargerDisks(MakeRoom) }

// WithLargerDisks returns some advice with the disks to replace in the place of AddDisk, if one more disk would give no room.
func (s Store) WithLargerDisks(advice string) string {
	if !strings.Contains(advice, AddDisk) {
		return advice
	}
	if larger := LargerDisks(seating.Measure(s.layout)); larger != "" {
		return strings.Replace(advice, AddDisk, larger, 1)
	}
	return advice
}

// Cramped returns the folders that need larger disks; nil if one more disk would give room.
func (s Store) Cramped() (paths []string) {
	for _, f := range seating.Measure(s.layout).Cramped() {
		paths = append(paths, f.Path)
	}
	return paths
}

// LargerDisks names the replacements that a store needs for more room; empty if one more disk would do.
func LargerDisks(s seating.Store) string {
	var commands []string
	for _, f := range s.Cramped() {
		commands = append(commands, "holdfast store replace "+shell.Quote(f.Path)+" NEW")
	}
	if len(commands) == 0 {
		return ""
	}
	return "move to larger disks, since one more would not help: " + strings.Join(commands, "; then: ")
}
