package keptkit

import (
	"bytes"
	"io"
	"path/filepath"
	"strings"

	"holdfast/internal/ident"
	"holdfast/node/identity"
	"holdfast/vault/local"
)

// This file tells a vault's kit from other files, for a backup that must leave it out.

// The 24 words have three to eight letters each. The limits leave room for a line break.
const (
	fewestWordBytes = 24*4 - 1
	mostWordBytes   = 24*9 + 1
)

// Matcher recognises the kit, the page and the words of one vault, and any node's saved keys. It is an archiver.KitMatcher.
type Matcher struct {
	vault ident.CID
	owner ident.PublicKey
	names map[string]bool // of the files at Paths
	sizes map[int64]bool  // of the noted files, and of those in Dir
	sums  map[string]bool // likewise
}

// NewMatcher reads only in the home. A kit may lie on a mount that does not answer.
func NewMatcher(h local.Home, p local.Profile) *Matcher {
	first, _ := p.FirstCharter() // no vault opens without it
	m := &Matcher{vault: p.Vault, owner: first.Owner, names: map[string]bool{}, sizes: map[int64]bool{}, sums: map[string]bool{}}
	for _, f := range append(readRecord(h), describeDir(h)...) {
		m.sizes[f.size], m.sums[f.sum] = true, true
	}
	for _, path := range Paths(h) {
		m.names[filepath.Base(path)] = true
	}
	return m
}

// Suspects reports whether a file is worth a look even if it has not changed. The usual names and the known sizes
// cover a kit whose place was never noted.
func (m *Matcher) Suspects(name string, size int64) bool {
	if size < fewestWordBytes || size > fileLimit {
		return false
	}
	isUsual := strings.HasSuffix(name, "kit.txt") || strings.HasSuffix(name, "kit.html") || strings.HasSuffix(name, ".keys")
	return isUsual || m.names[name] || m.sizes[size]
}

// Matches reports whether a file is the vault's kit. Under the name of a noted file, any text that opens the vault is one.
// Under another name only an exact copy is, since a person's notes that quote the words have to be backed up.
//
// SPEC: A file with any node's saved keys is left out too, under any name.
func (m *Matcher) Matches(name string, file io.ReaderAt, size int64) bool {
	if size < fewestWordBytes || size > identity.SavedLimit {
		return false
	}
	start := startOf(file, size)
	if identity.BeginsAsSaved(start) {
		return true
	}
	if size > fileLimit {
		return false
	}
	if !m.names[name] && !m.sizes[size] && !beginsLikeKit(start, size) {
		return false
	}
	content, err := io.ReadAll(io.NewSectionReader(file, 0, size))
	if err != nil { // the backup meets that error too
		return false
	}
	isNoted := m.names[name] || m.sums[sumOf(content)]
	if !isNoted && !beginsLikeKit(start, size) {
		return false
	}
	kit, err := local.ReadKit(bytes.NewReader(content))
	if err != nil || !m.opens(kit) {
		return false
	}
	return isNoted || isAsWritten(string(content), kit)
}

func (m *Matcher) opens(kit local.Kit) bool {
	return kit.Vault == m.vault || kit.Entropy.OwnerKey().Public() == m.owner
}

const (
	textStart = "holdfast recovery kit"
	pageStart = "<!DOCTYPE html>"
	pageTitle = "<title>holdfast "
	pageEnd   = "</html>"
)

// startOf costs one small read, and spares nearly every file the parser.
func startOf(file io.ReaderAt, size int64) []byte {
	buffer := make([]byte, min(size, 512)) // to read past the end would take a second, watched call
	n, _ := file.ReadAt(buffer, 0)         // the backup meets an error too
	return buffer[:n]
}

func beginsLikeKit(start []byte, size int64) bool {
	switch {
	case size <= mostWordBytes:
		return bytes.Count(start, []byte(" ")) == 23
	case bytes.HasPrefix(start, []byte(pageStart)):
		return bytes.Contains(start, []byte(pageTitle))
	}
	return bytes.HasPrefix(start, []byte(textStart))
}

// isAsWritten reports whether a text is one of the three files that holdfast makes of a kit.
func isAsWritten(text string, kit local.Kit) bool {
	trimmed := strings.TrimSpace(text)
	isPage := strings.HasPrefix(text, pageStart) && strings.HasSuffix(trimmed, pageEnd)
	return isPage || trimmed == kit.Entropy.Phrase() || isUnedited(text, kit)
}
