package restorer

import (
	"bytes"
	"context"
	"encoding/binary"
	"io"
	"slices"

	"holdfast/snapshot"
)

// This file holds the one exception to comparing bytes. Even `git status` writes the index again, with the dates and
// inode numbers of the files that it has found. Without the exception, one look at a mirror would stop its updates.
//
// SPEC: Two indexes of git have the same content if they stage the same files.

const (
	largestGitIndex = 32 << 20 // about 300,000 files
	gitIndexHead    = 12       // signature, version, number of entries
	gitStatSize     = 40       // begins an entry
	gitModeAt       = 24       // in those bytes
	gitMoreFlags    = 0x4000   // says that a second word of flags follows
)

// stagesSame reports whether an item and a node are indexes of git that differ only in their caches.
func stagesSame(ctx context.Context, item existingItem, src snapshot.Source, n *snapshot.Node) bool {
	if item.name != "index" || max(n.Size, item.info.Size()) > largestGitIndex {
		return false
	}
	f, err := item.in.OpenSource(item.name)
	if err != nil {
		return false
	}
	defer f.Close()
	found, err := io.ReadAll(io.NewSectionReader(f.File(), 0, largestGitIndex+1))
	if err != nil {
		return false
	}
	staged := stagedIn(found)
	if staged == nil {
		return false
	}
	stored := make([]byte, n.Size)
	err = snapshot.PlaceContent(ctx, src, n, func(at int64, p []byte) error {
		copy(stored[min(at, n.Size):], p)
		return nil
	})
	return err == nil && bytes.Equal(staged, stagedIn(stored))
}

// stagedIn returns an index without its checksum and without all that git can find out again. It is nil for other files.
func stagedIn(index []byte) []byte {
	if len(index) < gitIndexHead || string(index[:4]) != "DIRC" {
		return nil
	}
	for _, hashSize := range []int{20, 32} { // the index does not say whether it uses SHA-1 or SHA-256
		if staged := stagedWith(index, hashSize); staged != nil {
			return staged
		}
	}
	return nil
}

func stagedWith(index []byte, hashSize int) []byte {
	version, entries := binary.BigEndian.Uint32(index[4:]), binary.BigEndian.Uint32(index[8:])
	if version < 2 || version > 4 || len(index) < gitIndexHead+hashSize {
		return nil
	}
	staged, rest := slices.Clone(index[:gitIndexHead]), index[gitIndexHead:len(index)-hashSize]
	for range entries {
		size := gitEntrySize(rest, version, hashSize)
		if size == 0 {
			return nil
		}
		staged = append(staged, rest[gitModeAt:gitModeAt+4]...)
		staged = append(staged, rest[gitStatSize:size]...)
		rest = rest[size:]
	}
	for len(rest) > 0 { // extensions: a name, a length and data
		if len(rest) < 8 {
			return nil
		}
		size := 8 + int64(binary.BigEndian.Uint32(rest[4:]))
		if size > int64(len(rest)) {
			return nil
		}
		if !isGitCache(string(rest[:4])) {
			staged = append(staged, rest[:size]...)
		}
		rest = rest[size:]
	}
	return staged
}

// gitEntrySize returns the size of the entry at the start of p; 0 if there is none.
func gitEntrySize(p []byte, version uint32, hashSize int) int {
	name := gitStatSize + hashSize + 2
	if len(p) < name {
		return 0
	}
	if binary.BigEndian.Uint16(p[name-2:])&gitMoreFlags != 0 {
		name += 2
	}
	if version == 4 { // a number says how much of the previous name is dropped
		for name < len(p) && p[name]&0x80 != 0 {
			name++
		}
		name++
	}
	length := bytes.IndexByte(p[min(name, len(p)):], 0)
	if length < 0 {
		return 0
	}
	size := name + length + 1
	if version < 4 {
		size = (size + 7) &^ 7
	}
	if size > len(p) {
		return 0
	}
	return size
}

func isGitCache(extension string) bool {
	return slices.Contains([]string{"TREE", "UNTR", "FSMN", "EOIE", "IEOT"}, extension)
}
