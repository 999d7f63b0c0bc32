package keptstore

import (
	"crypto/md5"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"hash/crc32"
	"strconv"
	"time"

	"holdfast/internal/system/mapped"
	"holdfast/offsite/remote"
	"holdfast/store/backupdir"
)

// The database has one row for each file, under its path, and one of totals. Each ends with a checksum of its key and itself.

// row is what is known of a version. Times are nanoseconds of Unix time.
type row struct {
	Size, Arrived int64
	Locked        int64          // 0 if it never had a lock
	Sum           [md5.Size]byte // zero if it is not known
}

// totals is a Usage as it is stored.
type totals struct {
	Bytes, Versions, Probes, Arrived, Rebuilt int64
	Complete                                  bool // false until the first walk of the files has ended
}

func (r row) version(file string) remote.Version {
	name, number := backupdir.SplitKeptPath(file)
	v := remote.Version{Name: name, ID: strconv.Itoa(number), Size: r.Size, Uploaded: timeOf(r.Arrived)}
	if r.Sum != [md5.Size]byte{} {
		v.ETag = hex.EncodeToString(r.Sum[:])
	}
	return v
}

func encode[T row | totals | scrubbing](key []byte, value T) []byte {
	p, _ := binary.Append(nil, binary.BigEndian, value) // all have a fixed size
	return binary.BigEndian.AppendUint32(p, checksum(key, p))
}

func decode[T row | totals | scrubbing](key, p []byte) (value T, _ error) {
	n, err := binary.Decode(p, binary.BigEndian, &value)
	if err != nil || len(p) != n+crc32.Size || binary.BigEndian.Uint32(p[n:]) != checksum(key, p[:n]) {
		return value, fmt.Errorf("%w: a row fails its checksum", mapped.ErrDamaged)
	}
	return value, nil
}

func checksum(key, value []byte) uint32 {
	return crc32.Update(crc32.ChecksumIEEE(key), crc32.IEEETable, value)
}

// nanosOf returns 0 only for the zero time, and 1 for any other before 1970.
func nanosOf(t time.Time) int64 {
	switch {
	case t.IsZero():
		return 0
	case t.Unix() <= 0:
		return 1
	}
	return t.UnixNano()
}

func timeOf(nanos int64) time.Time {
	if nanos == 0 {
		return time.Time{}
	}
	return time.Unix(0, nanos)
}
