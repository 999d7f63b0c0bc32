package loss

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"hash/crc32"
	"path"
	"slices"
	"strings"

	"holdfast/internal/lazy"
)

// home names a folder with all below it, by a hash for each level from the top. The zero value is the whole place.
// The files directly in a folder count as one more folder in it.
type home [homeLevels]uint16

const (
	homeLevels = 8
	ownFiles   = 1  // the level that stands for the files directly in a folder
	homeDigits = 16 // of a home's ID
)

var (
	date   = lazy.Regexp(`(^|\D)20\d\d[-/_.]?[01]\d[-/_.]?[0-3]\d([T_-]?\d\d[-:.]?\d\d([-:.]?\d\d)?)?(\D)`)
	hashed = lazy.Regexp(`^[[:xdigit:]]{32}`)
)

// homeOf returns the deepest home of a name. Every number and hash in a folder's name counts, since it may stand for a merchant.
//
// SPEC: Folders count as the same if they differ only in a date, or are named after the start of their files' hashes, as restic's are.
func homeOf(name string) home { return homeAfter(new(lastResult), name) }

func sameDate(dir string) string { return date().ReplaceAllString(dir, "${1}DATE${4}") }

func homeAfter(last *lastResult, name string) (h home) {
	dir, file := path.Split(name)
	folders := strings.Split(last.of(dir, sameDate), "/")
	folders = folders[:len(folders)-1]
	if inner := len(folders) - 1; inner >= 0 && strings.HasPrefix(file, folders[inner]) && hashed().MatchString(file) {
		folders = folders[:inner]
	}
	for depth := range min(homeLevels, len(folders)+1) {
		h[depth] = ownFiles
		if depth < len(folders) {
			h[depth] = max(ownFiles+1, uint16(crc32.ChecksumIEEE([]byte(folders[depth]))))
		}
	}
	return h
}

func (h home) depth() int {
	if unused := slices.Index(h[:], 0); unused >= 0 {
		return unused
	}
	return homeLevels
}

// upTo returns the home above this one that has so many levels.
func (h home) upTo(depth int) home {
	clear(h[depth:])
	return h
}

func (h home) compare(other home) int { return slices.Compare(h[:], other[:]) }

// id names the home in a loss and in a Lesson.
func (h home) id() string {
	levels, _ := binary.Append(nil, binary.BigEndian, h[:]) // their size is fixed
	sum := sha256.Sum256(levels)
	return hex.EncodeToString(sum[:homeDigits/2])
}
