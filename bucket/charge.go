package bucket

import (
	"strings"

	"holdfast/bucket/table"
)

// Charge says for what a row's bytes count in a Usage.
type Charge struct {
	Bucket string
	Key    string   // of a version or an unfinished upload; a part does not name it
	Upload UploadID // of an unfinished upload or a part

	row []byte
}

// ChargeOf reads the key of a row. Only versions, unfinished uploads and parts have a Charge.
func ChargeOf(rowKey []byte) (c Charge, ok bool) {
	name, rest, _ := strings.Cut(string(rowKey), "\x00")
	if c.Bucket, ok = strings.CutPrefix(name, allBuckets); !ok || rest == "" {
		return c, false
	}
	c.row = rowKey
	switch kind, rest := rest[0], rest[1:]; {
	case kind == currentRow:
		c.Key = rest
	case kind == historyRow:
		c.Key = unescape(rest)
	case kind == uploadRow && len(rest) > uploadIDSize:
		c.Key = unescape(rest)
		c.Upload = UploadID(rest[len(rest)-uploadIDSize:])
	case kind == partRow && len(rest) > uploadIDSize:
		c.Upload = UploadID(rest[:uploadIDSize])
	default:
		return c, false
	}
	return c, true
}

// IsPart reports whether the row is that of a part.
func (c Charge) IsPart() bool { return c.Key == "" }

// Size returns the bytes that the row stands for in a view, those of its parts included, and how many rows it has found.
// A version that cannot be decoded counts as empty, so that it stops no rewind.
func (c Charge) Size(v table.View) (size int64, found int, _ error) {
	row, exists, err := v.Get(c.row)
	switch {
	case err != nil || !exists:
		return 0, 0, err
	case c.IsPart():
		return sizeOf(row.Chunks), 1, nil
	case c.Upload == "":
		if o, err := VersionIn(row); err == nil {
			size = o.Size
		}
		return size, 1, nil
	}
	for part, err := range rows(v, append(PartsPrefix(c.Bucket), c.Upload...)) {
		if err != nil {
			return 0, 0, err
		}
		size += sizeOf(part.Chunks)
		found++
	}
	return size, found + 1, nil
}

// ChargedBelow returns the beginnings of the keys of the versions and unfinished uploads below a prefix, in ascending order.
func ChargedBelow(name, prefix string) [][]byte {
	current, history, _, uploads := (&Bucket{Name: name}).below(prefix)
	return [][]byte{current, history, uploads}
}

// HasBelow reports whether any version or unfinished upload has a prefix.
func (b *Bucket) HasBelow(prefix string) (bool, error) {
	for _, from := range ChargedBelow(b.Name, prefix) {
		if _, found, err := first(rows(b.view, from)); found || err != nil {
			return found, err
		}
	}
	return false, nil
}

// TopPrefix returns a key up to and with its first slash. It is empty if the key has none.
func TopPrefix(key string) string { return key[:strings.IndexByte(key, '/')+1] }
