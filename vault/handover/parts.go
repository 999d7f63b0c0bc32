package handover

import (
	"crypto/sha256"
	"encoding/binary"
	"path"
	"slices"
	"strings"

	"holdfast/snapshot/loss"
)

// sampleSize is how many files of a part are looked for in the first backup.
const sampleSize = 256

// MostParts is up to how many paths of a backup each is a Part.
const MostParts = 16

// Part describes one path of a Backup to a vault that lacks its snapshot.
type Part struct {
	Path   []byte     `cbor:"path,omitempty"` // empty for all paths together
	Size   loss.Tally `cbor:"size"`
	Sample []byte     `cbor:"sample,omitempty"` // fingerprints of 8 bytes
}

// Fingerprint stands for a file in any vault and under any folder. The hashes of its content differ between vaults.
func Fingerprint(file string, size int64) uint64 {
	sum := sha256.Sum256(binary.BigEndian.AppendUint64([]byte(path.Base(file)), uint64(size)))
	return binary.BigEndian.Uint64(sum[:])
}

// Fingerprints returns the sample.
func (p Part) Fingerprints() (all loss.Contents) {
	for entry := range slices.Chunk(p.Sample[:len(p.Sample)/8*8], 8) {
		all = append(all, binary.BigEndian.Uint64(entry))
	}
	return all
}

// Counter makes a Part from its files. The sample is the lowest fingerprints.
type Counter struct {
	size   loss.Tally
	lowest []uint64
}

// Add takes in one file.
func (c *Counter) Add(file string, size int64) {
	c.size.Items++
	c.size.Bytes += size
	if loss.IsRefilled(strings.TrimPrefix(file, "/")) {
		return
	}
	mark := Fingerprint(file, size)
	if i, known := slices.BinarySearch(c.lowest, mark); !known && i < sampleSize {
		c.lowest = slices.Insert(c.lowest[:min(len(c.lowest), sampleSize-1)], i, mark)
	}
}

// Part returns what was added, as the part of a path.
func (c *Counter) Part(path []byte) Part {
	p := Part{Path: path, Size: c.size}
	for _, mark := range c.lowest {
		p.Sample = binary.BigEndian.AppendUint64(p.Sample, mark)
	}
	return p
}
