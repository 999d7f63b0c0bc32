// Package parity knows the parity file of an off-site copy, which finds and rebuilds the bad blocks of one shard
// file. It does not know what a shard holds: the caller verifies what was rebuilt. It stands on the standard library.
package parity

import (
	"bytes"
	"crypto/subtle"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"strconv"

	"holdfast/internal/ident"
)

const (
	// BlockSize is the unit in which damage is found and rebuilt.
	BlockSize = 4 << 10
	// MaxLength bounds what is read of a parity file where the size of its shard is unknown.
	MaxLength = 256 << 20
	// Folder holds the parity files of a copy, in a folder for each vault.
	Folder = "spare/parity/"

	magic    = "hfprty1\x00"
	headSize = len(magic) + 8 + 4
	sumSize  = 4
	maxFile  = 2 << 30
)

// ErrFormat says that a file is no parity file, or that its head or its length is damaged.
var ErrFormat = errors.New("not a parity file")

// Name returns the name of a shard's parity file below a copy's address. No reader of volumes takes it for a shard's.
func Name(vault, segment ident.CID, index int) string {
	return Folder + vault.Hex() + "/" + segment.Hex()[:2] + "/" + segment.Hex() + "-" + strconv.Itoa(index)
}

// Blocks returns how many blocks a file of some size has.
func Blocks(size int64) int64 { return (size + BlockSize - 1) / BlockSize }

// Limit returns the length of the longest parity file for a file of some size.
func Limit(size int64) int64 { return Length(size, Blocks(size)) }

// Length returns the length of the parity file that Make returns for a file of some size.
func Length(size, width int64) int64 {
	return int64(headSize) + sumSize*Blocks(size) + min(size, width*BlockSize) + sumSize
}

// Make returns the parity of a file that is not empty. It can rebuild any run of width blocks, so with Blocks it
// stands for the whole file.
func Make(file []byte, width int64) []byte {
	size := int64(len(file))
	width = min(width, Blocks(size))
	p := append(make([]byte, 0, Length(size, width)), magic...)
	p = binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint64(p, uint64(size)), uint32(width))
	for at := 0; at < len(file); at += BlockSize {
		p = binary.LittleEndian.AppendUint32(p, crc32.ChecksumIEEE(file[at:min(at+BlockSize, len(file))]))
	}
	p = p[:cap(p)-sumSize]
	columns := p[int64(headSize)+sumSize*Blocks(size):]
	for at := 0; at < len(file); at += len(columns) {
		subtle.XORBytes(columns, columns, file[at:])
	}
	return binary.LittleEndian.AppendUint32(p, crc32.ChecksumIEEE(p))
}

// File is a parity file that was read. Its checksums and columns may be damaged.
type File struct {
	Size int64 // of the file that it protects

	width         int64
	sums, columns []byte
}

// Parse checks only the head and the length: a file that is damaged elsewhere can still rebuild some blocks.
func Parse(p []byte) (File, error) {
	if len(p) < headSize || !bytes.HasPrefix(p, []byte(magic)) {
		return File{}, ErrFormat
	}
	size, width := int64(binary.LittleEndian.Uint64(p[len(magic):])), int64(binary.LittleEndian.Uint32(p[len(magic)+8:]))
	if size < 1 || size > maxFile || width < 1 || width > Blocks(size) || int64(len(p)) != Length(size, width) {
		return File{}, ErrFormat
	}
	columnsAt := int64(headSize) + sumSize*Blocks(size)
	return File{size, width, p[headSize:columnsAt], p[columnsAt : len(p)-sumSize]}, nil
}

// IsIntact reports whether a parity file is undamaged. That does not prove which file it belongs to.
func IsIntact(p []byte) bool {
	_, err := Parse(p)
	return err == nil && crc32.ChecksumIEEE(p[:len(p)-sumSize]) == binary.LittleEndian.Uint32(p[len(p)-sumSize:])
}

// Rebuild reads a file once, and returns by their numbers the bad blocks that are alone in their columns.
// It ignores read errors, since the checksums decide which blocks are bad.
func (f File) Rebuild(file io.ReaderAt) map[int64][]byte {
	columns, buffer := bytes.Clone(f.columns), make([]byte, BlockSize)
	column := func(number int64) []byte { return columns[number%f.width*BlockSize:][:f.blockLength(number)] }
	var bad []int64
	for number := range Blocks(f.Size) {
		block := buffer[:f.blockLength(number)]
		clear(block)
		_, _ = file.ReadAt(block, number*BlockSize)
		if f.matches(number, block) {
			subtle.XORBytes(column(number), column(number), block)
		} else {
			bad = append(bad, number)
		}
	}
	rebuilt := map[int64][]byte{}
	for _, number := range bad {
		if f.matches(number, column(number)) {
			rebuilt[number] = column(number)
		}
	}
	return rebuilt
}

func (f File) blockLength(number int64) int64 { return min(BlockSize, f.Size-number*BlockSize) }

func (f File) matches(number int64, block []byte) bool {
	return crc32.ChecksumIEEE(block) == binary.LittleEndian.Uint32(f.sums[number*sumSize:])
}

// Mend returns a file with the blocks that its parity can rebuild. It changes neither argument.
func Mend(file, parity []byte) []byte {
	f, err := Parse(parity)
	if err != nil || f.Size > int64(len(file)+len(f.columns)) {
		return file
	}
	mended := make([]byte, f.Size)
	copy(mended, file)
	for number, block := range f.Rebuild(bytes.NewReader(file)) {
		copy(mended[number*BlockSize:], block)
	}
	return mended
}
