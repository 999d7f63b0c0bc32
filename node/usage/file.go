package usage

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/system/owner"
)

// A month's file is a header, one record for each row, and the CRC-32 of these, all big-endian.
const (
	folderName    = "usage"
	damagedSuffix = ".damaged"
	magic         = "hfusage1"
	maxFile       = 4 << 20
	keptMonths    = 132
)

// ErrDamaged says that figures of a month are lost because its file was damaged.
var ErrDamaged = errors.New("the usage file is damaged")

type header struct {
	Magic        [len(magic)]byte
	Month, Until int64 // Until is in milliseconds since 1970
}

type record struct {
	Vault   [ident.CIDSize]byte // zero for others
	Figures figures
}

func (s *sheet) encode() ([]byte, error) {
	records := make([]record, len(s.rows))
	for i, vault := range slices.SortedFunc(maps.Keys(s.rows), ident.CID.Compare) {
		if records[i].Figures = s.rows[vault]; vault != others {
			copy(records[i].Vault[:], vault.Bytes())
		}
	}
	p, err := binary.Append(nil, binary.BigEndian, header{[len(magic)]byte([]byte(magic)), int64(s.month), s.until.UnixMilli()})
	if err == nil {
		p, err = binary.Append(p, binary.BigEndian, records)
	}
	return binary.BigEndian.AppendUint32(p, crc32.ChecksumIEEE(p)), err
}

func decode(m Month, p []byte) (*sheet, error) {
	end := len(p) - crc32.Size
	if end < 0 || crc32.ChecksumIEEE(p[:end]) != binary.BigEndian.Uint32(p[end:]) {
		return nil, ErrDamaged
	}
	var h header
	r, s := bytes.NewReader(p[:end]), newSheet(m)
	err := binary.Read(r, binary.BigEndian, &h)
	s.until = time.UnixMilli(h.Until).UTC()
	if err != nil || string(h.Magic[:]) != magic || h.Month != int64(m) || s.until.Before(m.start()) || s.until.After(m.end()) {
		return nil, ErrDamaged
	}
	for r.Len() > 0 {
		var one record
		vault, err := others, binary.Read(r, binary.BigEndian, &one)
		if err == nil && one.Vault != [ident.CIDSize]byte{} {
			vault, err = ident.CIDFromBytes(one.Vault[:])
		}
		if err != nil || len(s.rows) > maxRows {
			return nil, ErrDamaged
		}
		s.rows[vault] = one.Figures
	}
	return s, nil
}

// folder holds the files of one node.
type folder string

func folderIn(dir string) folder { return folder(filepath.Join(dir, folderName)) }

func (f folder) path(m Month) string { return filepath.Join(string(f), m.String()) }

// months lists those that have a file, also a damaged one, the oldest first.
func (f folder) months() (all []Month, err error) {
	entries, err := os.ReadDir(string(f))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for _, e := range entries {
		if m, err := ParseMonth(strings.TrimSuffix(e.Name(), damagedSuffix)); err == nil {
			all = append(all, m)
		}
	}
	slices.Sort(all)
	return slices.Compact(all), err
}

// read returns an empty sheet for a month without a file.
func (f folder) read(m Month) (*sheet, error) {
	file, err := os.Open(f.path(m))
	if errors.Is(err, fs.ErrNotExist) {
		return newSheet(m), nil
	}
	if err != nil {
		return nil, err
	}
	defer file.Close()
	p, err := io.ReadAll(io.LimitReader(file, maxFile))
	if err != nil {
		return nil, err
	}
	s, err := decode(m, p)
	if err != nil {
		return nil, fmt.Errorf("%w: %s", err, f.path(m))
	}
	return s, nil
}

// open is read for the writer. It sets a damaged file aside, where reports see that figures are missing.
func (f folder) open(m Month) (*sheet, error) {
	s, err := f.read(m)
	if errors.Is(err, ErrDamaged) {
		return newSheet(m), atomicfile.Rename(f.path(m), f.path(m)+damagedSuffix)
	}
	return s, err
}

// write replaces a month's file atomically. A month without rows has none.
func (f folder) write(s *sheet) error {
	if len(s.rows) == 0 {
		return nil
	}
	p, err := s.encode()
	if err == nil {
		err = f.create()
	}
	if err != nil {
		return err
	}
	return atomicfile.WriteOwned(f.path(s.month), p, 0o600)
}

// tidy removes what a crash has left, and the oldest months beyond keptMonths. It counts files and reads no
// date, so a clock that is years ahead removes no history.
func (f folder) tidy(keep Month) error {
	all, err := f.months()
	if len(all) == 0 {
		return err
	}
	for _, m := range all[:max(0, len(all)-keptMonths)] {
		if m != keep {
			err = errors.Join(err, linkguard.RemoveAll(f.path(m)), linkguard.RemoveAll(f.path(m)+damagedSuffix))
		}
	}
	return errors.Join(err, atomicfile.RemoveTemp(string(f)))
}

// create makes the folder, but not the node's folder above it, whose disk may be gone.
func (f folder) create() error {
	if err := owner.Mkdir(string(f), 0o700); !errors.Is(err, fs.ErrExist) {
		return err
	}
	return nil
}
