package bucketcopy

import (
	"bytes"
	"encoding/binary"
	"errors"

	"github.com/zeebo/blake3"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/internal/ident"
)

// This file holds the rule of which buckets of the destination a copy may change.

// Why a bucket is not copied. The destination's bucket stays as it is.
var (
	ErrTaken   = errors.New("the destination has a bucket of that name which does not come from this vault")
	ErrChanged = errors.New("the bucket was changed in the destination since the last copy")
	ErrRemoves = errors.New("its copy would remove or overwrite data in the destination; holdfast copy --buckets --to VAULT does that")
	ErrOlder   = errors.New("the nodes that answer show an older state than the one that was copied before")
)

// originPrefix, followed by a bucket's name, is the key of the row that says where the bucket comes from.
const originPrefix = "cb"

// digest is the exclusive or of the hashes of some rows. It shows an accidental change, and is no signature.
type digest [32]byte

// toggle adds a row, or takes it out again.
func (d *digest) toggle(row table.Row) {
	h := blake3.New()
	_, _ = h.Write(binary.AppendUvarint(nil, uint64(len(row.Key)))) // a hash never fails
	_, _ = h.Write(row.Key)
	_, _ = h.Write(row.Value)
	for i, b := range h.Sum(nil) {
		d[i] ^= b
	}
}

// origin is what a copy has last written to a bucket.
type origin struct {
	vault  ident.CID
	number uint64 // of the source's last transaction
	rows   digest
}

func (o origin) row(name string) table.Row {
	value := binary.BigEndian.AppendUint64(o.vault.Bytes(), o.number)
	return table.Row{Key: []byte(originPrefix + name), Value: append(value, o.rows[:]...)}
}

// parseOrigin returns the zero origin for a row that is missing or has another form.
func parseOrigin(row table.Row) origin {
	if len(row.Value) != ident.CIDSize+8+len(digest{}) {
		return origin{}
	}
	vault, _ := ident.CIDFromBytes(row.Value[:ident.CIDSize]) // an undefined one is no vault's
	return origin{vault, binary.BigEndian.Uint64(row.Value[ident.CIDSize:]), digest(row.Value[ident.CIDSize+8:])}
}

// copiedFrom lists the buckets that a table has received from a vault.
func copiedFrom(v table.View, vault ident.CID) (names []string, err error) {
	for row, err := range rowsOf(v, []byte(originPrefix)) {
		if err != nil {
			return nil, err
		}
		if parseOrigin(row).vault == vault {
			names = append(names, string(bytes.TrimPrefix(row.Key, []byte(originPrefix))))
		}
	}
	return names, nil
}

// admit returns why a bucket of the destination must not be changed, and whether it has no rows.
//
// SPEC: A copy changes a bucket of the destination only if it has no rows, or exactly those that the last copy from
// the same vault has left.
func admit(to table.View, from *Source, name string) (empty bool, refusal, err error) {
	var rows digest
	for row, err := range rowsOf(to, bucket.Prefix(name)) {
		if err != nil {
			return false, nil, err
		}
		rows.toggle(row)
	}
	noted, _, err := to.Get([]byte(originPrefix + name))
	switch last := parseOrigin(noted); {
	case err != nil || rows == digest{}:
	case last.vault != from.Vault:
		refusal = ErrTaken
	case last.rows != rows:
		refusal = ErrChanged
	case from.Number < last.number && !from.MayGoBack:
		refusal = ErrOlder
	}
	return rows == digest{}, refusal, err
}
