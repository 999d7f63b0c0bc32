package restorer

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/hex"
	"io"
	"math"
	"slices"
	"strings"

	"holdfast/snapshot"
)

// This file holds the one exception to comparing bytes. Even `git status` writes the index again, with the dates and
// inode numbers of the files that it has found. Without the exception, one look at a mirror would stop its updates.
//
// SPEC: Two indexes of git have the same content if they stage the same files.

const (
	largestGitIndex = 32 << 20 // about 300,000 files
	mostGitNames    = 64 << 20 // in bytes; version 4 compresses them
	gitIndexHead    = 12       // signature, version, number of entries
	gitStatSize     = 40       // begins an entry
	gitModeAt       = 24       // in those bytes
	gitMoreFlags    = 0x4000   // says that a second word of flags follows
)

// gitIndex is an index without its checksum, and without all that git can find out again.
type gitIndex struct {
	entries    []gitEntry
	extensions string
	link       []byte // of a split index: the hash of the shared index, and two bitmaps
	checksum   []byte
}

type gitEntry struct {
	name   string // empty if it replaces an entry of the shared index
	staged string // mode, hash and flags
}

// stagesSame reports whether an item and a node are indexes of git that differ only in their caches.
func stagesSame(ctx context.Context, item existingItem, src snapshot.Source, n *snapshot.Node) bool {
	if item.name != "index" || max(n.Size, item.info.Size()) > largestGitIndex {
		return false
	}
	// A shared index is named by its hash, so the one in the target also serves for the snapshot's index.
	read := func(name string) []byte {
		f, err := item.in.OpenSource(name)
		if err != nil {
			return nil
		}
		defer f.Close()
		content, err := io.ReadAll(io.NewSectionReader(f.File(), 0, largestGitIndex+1))
		if err != nil || len(content) > largestGitIndex {
			return nil
		}
		return content
	}
	found := stagedIn(read(item.name), read)
	if found == nil {
		return false
	}
	content := make([]byte, n.Size)
	err := snapshot.PlaceContent(ctx, src, n, func(at int64, p []byte) error {
		copy(content[min(at, n.Size):], p)
		return nil
	})
	return err == nil && found.equals(stagedIn(content, read))
}

func (x *gitIndex) equals(other *gitIndex) bool {
	return other != nil && x.extensions == other.extensions && slices.Equal(x.entries, other.entries)
}

// stagedIn returns an index with the entries of its shared index, which it gets from read. It is nil for other files.
func stagedIn(content []byte, read func(name string) []byte) *gitIndex {
	for _, hashSize := range []int{20, 32} { // the index does not say whether it uses SHA-1 or SHA-256
		index := parseGitIndex(content, hashSize)
		if index == nil {
			continue
		}
		if len(index.link) == 0 {
			return index
		}
		hash := index.link[:min(hashSize, len(index.link))]
		shared := parseGitIndex(read("sharedindex."+hex.EncodeToString(hash)), hashSize)
		if shared != nil && bytes.Equal(shared.checksum, hash) && index.merge(shared.entries, index.link[hashSize:]) {
			return index
		}
	}
	return nil
}

func parseGitIndex(content []byte, hashSize int) *gitIndex {
	end := len(content) - hashSize
	if end < gitIndexHead || string(content[:4]) != "DIRC" {
		return nil
	}
	version, entries := binary.BigEndian.Uint32(content[4:]), binary.BigEndian.Uint32(content[8:])
	if version < 2 || version > 4 {
		return nil
	}
	index, rest := &gitIndex{checksum: content[end:]}, content[gitIndexHead:end]
	previous, names := "", 0
	for range entries {
		entry, size := parseGitEntry(rest, version, hashSize, previous)
		names += len(entry.name)
		if size == 0 || names > mostGitNames {
			return nil
		}
		index.entries = append(index.entries, entry)
		rest, previous = rest[size:], entry.name
	}
	var extensions []byte
	for len(rest) > 0 { // a name, a length and data
		if len(rest) < 8 {
			return nil
		}
		size := 8 + int64(binary.BigEndian.Uint32(rest[4:]))
		if size > int64(len(rest)) {
			return nil
		}
		if name := string(rest[:4]); name == "link" {
			index.link = rest[8:size]
		} else if !isGitCache(name) {
			extensions = append(extensions, rest[:size]...)
		}
		rest = rest[size:]
	}
	index.extensions = string(extensions)
	return index
}

// parseGitEntry returns the entry at the start of p and its size; 0 if there is none.
func parseGitEntry(p []byte, version uint32, hashSize int, previous string) (gitEntry, int) {
	flags := gitStatSize + hashSize
	name := flags + 2
	if len(p) < name+2 {
		return gitEntry{}, 0
	}
	staged := slices.Concat(p[gitModeAt:gitModeAt+4], p[gitStatSize:flags], []byte{p[flags] >> 4}) // the rest is the name's length
	if binary.BigEndian.Uint16(p[flags:])&gitMoreFlags != 0 {
		staged = append(staged, p[name:name+2]...)
		name += 2
	}
	dropped := len(previous)
	if version == 4 { // a number says how much of the previous name is dropped
		dropped = -1
		for more := true; more; name++ {
			if name == len(p) || dropped > len(previous) {
				return gitEntry{}, 0
			}
			dropped = (dropped+1)<<7 | int(p[name]&0x7f)
			more = p[name]&0x80 != 0
		}
	}
	length := bytes.IndexByte(p[name:], 0)
	size := name + length + 1
	if version < 4 {
		size = (size + 7) &^ 7
	}
	if length < 0 || size > len(p) || dropped > len(previous) {
		return gitEntry{}, 0
	}
	return gitEntry{previous[:len(previous)-dropped] + string(p[name:name+length]), string(staged)}, size
}

// merge makes a split index whole. Its bitmaps say which of the shared entries are deleted, and which are replaced by
// its own first ones.
func (x *gitIndex) merge(shared []gitEntry, bitmaps []byte) bool {
	deleted, rest := parseGitBitmap(bitmaps, len(shared))
	replaced, _ := parseGitBitmap(rest, len(shared))
	if deleted == nil || replaced == nil {
		return false
	}
	var all []gitEntry
	for i, entry := range shared {
		if replaced[i] {
			if len(x.entries) == 0 {
				return false
			}
			entry.staged, x.entries = x.entries[0].staged, x.entries[1:]
		}
		if !deleted[i] {
			all = append(all, entry)
		}
	}
	x.entries = append(all, x.entries...)
	slices.SortStableFunc(x.entries, func(a, b gitEntry) int { return strings.Compare(a.name, b.name) })
	return true
}

// parseGitBitmap returns the first bits of the EWAH bitmap at the start of p, and what follows it; nil if there is none.
// Each marker word has a bit, the number of words that repeat it, and the number of literal words after those.
func parseGitBitmap(p []byte, count int) (bits []bool, rest []byte) {
	if len(p) < 12 {
		return nil, nil
	}
	end := 8 + 8*int64(binary.BigEndian.Uint32(p[4:]))
	if end+4 > int64(len(p)) {
		return nil, nil
	}
	var literals uint64
	for word := range slices.Chunk(p[8:end], 8) {
		value := binary.BigEndian.Uint64(word)
		if literals > 0 {
			literals--
			for i := 0; i < 64 && len(bits) < count; i++ {
				bits = append(bits, value>>i&1 != 0)
			}
			continue
		}
		run := min(64*(value>>1&math.MaxUint32), uint64(count-len(bits)))
		bits = append(bits, slices.Repeat([]bool{value&1 != 0}, int(run))...)
		literals = value >> 33
	}
	return append(bits, make([]bool, count+1-len(bits))...), p[end+4:] // one more, so that it is never nil
}

func isGitCache(extension string) bool {
	return slices.Contains([]string{"TREE", "UNTR", "FSMN", "EOIE", "IEOT"}, extension)
}
