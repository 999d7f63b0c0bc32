package keptkit

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/internal/system/atomicfile"
	"holdfast/recovery/paper"
	"holdfast/vault/local"
)

// This file records where this machine has written or read a kit, its page or its words, of whichever vault.

// mostNoted bounds the record. The oldest entries go first.
const mostNoted = 200

// notedFile is a file as it was when it held a kit. The words are random, so their hash reveals nothing.
type notedFile struct {
	size int64
	sum  string // see sumOf
	path string
}

const notedLine = "%d %s %q\n"

func recordPath(h local.Home) string { return filepath.Join(h.Dir, "kit-paths") }

func sumOf(content []byte) string { return fmt.Sprintf("%x", sha256.Sum256(content)) }

func readRecord(h local.Home) (all []notedFile) {
	text, _ := local.ReadLimited(recordPath(h), fileLimit) // without it, a kit is still known by its content
	for line := range strings.Lines(string(text)) {
		var f notedFile
		if _, err := fmt.Sscanf(line, notedLine, &f.size, &f.sum, &f.path); err == nil {
			all = append(all, f)
		}
	}
	return all
}

// NoteFiles records that some files hold a kit. It follows links, and passes over pipes and what does not exist.
func NoteFiles(h local.Home, files ...string) error {
	before := readRecord(h)
	all := slices.Clone(before)
	for _, file := range files {
		if f, ok := describe(file); ok && !slices.Contains(all, f) {
			all = append(all, f)
		}
	}
	if len(all) == len(before) {
		return nil
	}
	var text []byte
	for _, f := range all[max(0, len(all)-mostNoted):] {
		text = fmt.Appendf(text, notedLine, f.size, f.sum, f.path)
	}
	return atomicfile.WriteOwned(recordPath(h), text, 0o600)
}

func describe(file string) (notedFile, bool) {
	if info, err := os.Stat(file); err != nil || !info.Mode().IsRegular() {
		return notedFile{}, false
	}
	path, err := filepath.Abs(file)
	if err != nil {
		return notedFile{}, false
	}
	path, err = filepath.EvalSymlinks(path)
	if err != nil {
		return notedFile{}, false
	}
	content, err := local.ReadLimited(path, fileLimit)
	return notedFile{int64(len(content)), sumOf(content), path}, err == nil
}

// describeDir describes the files in the default folder of kits.
func describeDir(h local.Home) (all []notedFile) {
	entries, _ := os.ReadDir(Dir(h)) // without the folder there is no kit
	for _, e := range entries {
		if f, ok := describe(filepath.Join(Dir(h), e.Name())); ok && e.Name() != NoteName {
			all = append(all, f)
		}
	}
	return all
}

// Paths returns every path at which this machine is known to have written or read a kit, and that of its page,
// sorted. It looks at none of them, so a file may have gone, or hold something else by now.
func Paths(h local.Home) []string {
	all := candidates(h)
	for _, f := range readRecord(h) {
		all = append(all, f.path)
		if !isPage(f.path) {
			all = append(all, paper.PagePath(f.path))
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// Present returns those of Paths that hold a vault's words now. Unlike Kept.Files, they are not holdfast's to remove.
func Present(h local.Home, p local.Profile) []string {
	m := NewMatcher(h, p)
	return slices.DeleteFunc(Paths(h), func(file string) bool {
		kit, _, err := read(file)
		return err != nil || !m.opens(kit)
	})
}
