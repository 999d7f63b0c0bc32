package keptkit

import (
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"holdfast/internal/system/stall"
	"holdfast/vault/local"
	"holdfast/vault/replica"
)

// LeftOutName is the file in a vault's cache with the paths that backups have left out for their secrets. Zero bytes separate them.
const LeftOutName = "keys-left-out"

// UnsavedText returns those of these files that have other text beside the words now. No backup has that text.
func UnsavedText(rep *replica.Replica) []string {
	list := filepath.Join(rep.History.Dir, LeftOutName)
	paths, _ := local.ReadLimited(list, fileLimit) // the next backup writes it anew
	m := NewMatcher(rep.Home, rep.Profile)
	// A file on a mount that does not answer is named later.
	found, _ := stall.Within("", list, stall.Glance, func() ([]string, error) {
		return slices.DeleteFunc(strings.Split(string(paths), "\x00"), func(path string) bool { return !m.withholdsText(path) }), nil
	})
	return found
}

// withholdsText takes a path as a snapshot has it.
func (m *Matcher) withholdsText(path string) bool {
	if runtime.GOOS == "windows" { // the drive is the first folder
		path = strings.Replace(strings.TrimPrefix(path, "/"), "/", ":/", 1)
	}
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return false
	}
	content, _ := local.ReadLimited(path, fileLimit) // it then has no words
	other, _ := m.besideWords(filepath.Base(path), narrowed(content))
	return other > 0 && other <= mostOtherBytes
}
