package keptstore

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
	"holdfast/store/backupdir"
)

// This file holds the rule of which names a store has. Each is safe as a relative path, and no two differ only in case.

const idleNotes = layout.Probes + "idle-"

var probeName = regexp.MustCompile(`^` + layout.Probes + `(holdfast-[A-Z2-7]{26}|idle-[0-9a-f]{64})$`)

func isName(name string) bool {
	_, _, ok := layout.Parse(name)
	return ok || probeName.MatchString(name)
}

func isProbe(name string) bool { return strings.HasPrefix(name, layout.Probes) }

// fileOf returns the path of a version's file below the folder.
func fileOf(v remote.Version) (string, error) {
	if !isName(v.Name) || v.ID == "" {
		return "", ErrName
	}
	number, _ := strconv.Atoi(v.ID) // 0 for no number
	if number < 1 || number > backupdir.MaxKeptVersions || strconv.Itoa(number) != v.ID {
		return "", fmt.Errorf("%s: %w", v.Name, ErrNotFound)
	}
	return backupdir.KeptPath(v.Name, number), nil
}
