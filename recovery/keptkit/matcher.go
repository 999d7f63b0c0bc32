package keptkit

import (
	"bytes"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/bucket/accesskeys"
	"holdfast/internal/ident"
	"holdfast/internal/typed"
	"holdfast/node/identity"
	"holdfast/seal"
	"holdfast/snapshot/archiver"
	"holdfast/vault/local"
)

// This file tells a vault's kit, and the other secret files that holdfast writes, from the files that a backup stores.

const (
	smallestSecret = 40 // bytes: one access key with the shortest fields
	// mostPhrases limits the keys that are derived for one file. A list of words has a phrase every 256 words.
	mostPhrases = 64
)

// Matcher recognises the kit, the page and the words of one vault, and any saved node keys, pair file or file of access
// keys. It is an archiver.SecretJudge.
type Matcher struct {
	vault ident.CID
	owner ident.PublicKey
	title string          // of the kit's page
	names map[string]bool // of the files at Paths
	sizes map[int64]bool  // of the noted files, and of those in Dir
}

// NewMatcher reads only in the home. A kit may lie on a mount that does not answer.
func NewMatcher(h local.Home, p local.Profile) *Matcher {
	first, _ := p.FirstCharter() // no vault opens without it
	m := &Matcher{vault: p.Vault, owner: first.Owner, title: "holdfast " + p.Name, names: map[string]bool{}, sizes: map[int64]bool{}}
	for _, f := range append(readRecord(h), describeDir(h)...) {
		m.sizes[f.size] = true
	}
	for _, path := range Paths(h) {
		m.names[filepath.Base(path)] = true
	}
	return m
}

// Suspects reports whether a file is worth a look even if it has not changed. The usual names and the known sizes
// cover a secret whose place was never noted.
func (m *Matcher) Suspects(name string, size int64) bool {
	if size < smallestSecret || size > fileLimit {
		return false
	}
	usual := []string{"kit.txt", "kit.html", ".keys", "pair.txt", "keys.toml", "tokens.toml", m.title + ".pdf"}
	isUsual := slices.ContainsFunc(usual, func(end string) bool { return strings.HasSuffix(name, end) })
	return isUsual || m.names[name] || m.sizes[size]
}

// Matches reports whether a file is one that no backup stores.
func (m *Matcher) Matches(name string, file io.ReaderAt, size int64) bool {
	return m.Judge(name, file, size) == archiver.SecretKit
}

// HasKit is Matches, and also true of a longer text with the words.
func (m *Matcher) HasKit(name string, content []byte) bool {
	secret := m.Judge(name, bytes.NewReader(content), int64(len(content)))
	return secret == archiver.SecretKit || secret == archiver.SecretQuoted
}

// Judge says which secret a file holds.
//
// SPEC: A file with any node's saved keys is left out too, under any name.
func (m *Matcher) Judge(name string, file io.ReaderAt, size int64) archiver.Secret {
	if size < smallestSecret || size > identity.SavedLimit {
		return archiver.NoSecret
	}
	start := readStart(file, min(size, startSize))
	if identity.BeginsAsSaved(start) {
		return archiver.SecretKit
	}
	if size <= fileLimit && bytes.HasPrefix(start, []byte("%PDF-")) && m.isPrinted(readStart(file, size)) {
		return archiver.SecretKit
	}
	if size > fileLimit || isBinary(start) {
		return archiver.NoSecret
	}
	content := start
	if size > startSize {
		content = readStart(file, size)
	}
	content = narrowed(content)
	if other, hasWords := m.besideWords(name, content); hasWords && other <= mostOtherBytes {
		return archiver.SecretKit
	} else if hasWords {
		return archiver.SecretQuoted
	}
	if local.IsPairText(content) || accesskeys.IsFile(content) {
		return archiver.SecretKeys
	}
	return archiver.NoSecret
}

// isPrinted reports whether a browser has made a PDF of the kit's page. Only its title is plain text there.
func (m *Matcher) isPrinted(pdf []byte) bool {
	return bytes.Contains(pdf, []byte("/Title ("+m.title+")")) || bytes.Contains(pdf, []byte("/Title("+m.title+")"))
}

// startSize is what one call reads. Most files end within it, or show there that they are no text.
const startSize = 4 << 10

// readStart returns up to size bytes. To ask for more than a file has would take a second, watched call.
func readStart(file io.ReaderAt, size int64) []byte {
	buffer := make([]byte, size)
	n, _ := file.ReadAt(buffer, 0) // the backup meets an error too
	return buffer[:n]
}

func hasWideMark(start []byte) bool {
	return bytes.HasPrefix(start, []byte("\xff\xfe")) || bytes.HasPrefix(start, []byte("\xfe\xff"))
}

// narrowed turns UTF-16 into UTF-8.
func narrowed(content []byte) []byte {
	if hasWideMark(content) {
		return []byte(typed.Decode(content))
	}
	return content
}

func isBinary(start []byte) bool { return bytes.IndexByte(start, 0) >= 0 && !hasWideMark(start) }

// besideWords finds the vault's words in a text, and counts the bytes that are not the kit's. Under the name of a noted
// file, the words may be in any form that opens the vault.
//
// SPEC: A file with the 24 words and at most 500 bytes that are not the kit's is left out, and so is the kit's page as a PDF.
func (m *Matcher) besideWords(name string, content []byte) (other int, hasWords bool) {
	phrases := seal.PhrasesIn(content, mostPhrases)
	if len(phrases) == 0 && !m.names[name] {
		return 0, false
	}
	kit, err := local.ReadKit(bytes.NewReader(content))
	if err != nil || !m.opens(kit) { // added lines may confuse the reader
		own := slices.IndexFunc(phrases, m.isOwners)
		if own < 0 {
			return 0, false
		}
		kit = local.Kit{Entropy: phrases[own]}
	}
	return otherBytes(typed.Text(content), kit), true
}

func (m *Matcher) opens(kit local.Kit) bool { return kit.Vault == m.vault || m.isOwners(kit.Entropy) }

func (m *Matcher) isOwners(e seal.Entropy) bool { return e.OwnerKey().Public() == m.owner }
