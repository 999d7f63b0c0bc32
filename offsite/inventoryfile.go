package offsite

import (
	"bufio"
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"encoding/gob"
	"errors"
	"io"
	"os"
	"slices"

	"holdfast/internal/ident"
	"holdfast/offsite/layout"
)

// This file holds the form of an inventory's file, which is never in memory as a whole.
//
// Layout: file = head (gob) || families || SHA-256 of both
// Layout: family = kind (1) || digest, or zeros (32) || length (4) || members

const (
	inventoryVersion = 2
	// gobInventory is the version that releases up to 1.3 write. They rebuild any other.
	gobInventory = 1

	inventoryLimit = 4 << 30
	fileBuffer     = 256 << 10
)

var errInventory = errors.New("the inventory is damaged")

type familyHead [1 + ident.HashSize + 4]byte

func (inv *inventory) write(to io.Writer) error {
	sum := sha256.New()
	w := bufio.NewWriterSize(io.MultiWriter(to, sum), fileBuffer)
	if err := gob.NewEncoder(w).Encode(inv.inventoryHead); err != nil {
		return err
	}
	var head familyHead
	for key, family := range inv.eachFamily {
		digest := key.id.Hash()
		head[0] = byte(key.kind)
		copy(head[1:], digest[:])
		binary.LittleEndian.PutUint32(head[1+ident.HashSize:], uint32(len(family)))
		w.Write(head[:]) // Flush returns the first error
		w.WriteString(family)
	}
	if err := w.Flush(); err != nil {
		return err
	}
	_, err := to.Write(sum.Sum(nil))
	return err
}

// loadInventory returns an empty inventory if the file cannot be read. A run then rebuilds it.
func loadInventory(path string, vault ident.CID) *inventory {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() || info.Size() > inventoryLimit {
		return newInventory(vault)
	}
	file, err := os.Open(path)
	if err != nil {
		return newInventory(vault)
	}
	defer file.Close()
	size, _ := file.Seek(0, io.SeekEnd) // a run may have replaced it meanwhile
	return readInventory(file, size, vault)
}

// readInventory returns an empty inventory for a file that is damaged, or is another vault's.
func readInventory(file io.ReaderAt, size int64, vault ident.CID) *inventory {
	inv, end := newInventory(vault), size-sha256.Size
	if end < 0 || !hasChecksum(file, end) {
		return inv
	}
	r := bufio.NewReaderSize(io.NewSectionReader(file, 0, end), fileBuffer)
	d := gob.NewDecoder(r)
	var head inventoryHead
	if d.Decode(&head) != nil || head.Vault != vault.Hex() {
		return inv
	}
	err := errInventory
	switch head.V {
	case inventoryVersion:
		err = inv.readFamilies(r, end)
	case gobInventory:
		err = inv.readGobRows(d)
	}
	if err != nil {
		return newInventory(vault)
	}
	inv.inventoryHead, inv.V = head, inventoryVersion
	return inv
}

func hasChecksum(file io.ReaderAt, end int64) bool {
	sum, stated := sha256.New(), make([]byte, sha256.Size)
	_, unsummed := io.CopyBuffer(sum, io.NewSectionReader(file, 0, end), make([]byte, fileBuffer))
	_, unread := io.ReadFull(io.NewSectionReader(file, end, sha256.Size), stated)
	return cmp.Or(unsummed, unread) == nil && bytes.Equal(sum.Sum(nil), stated)
}

func (inv *inventory) readFamilies(r io.Reader, size int64) error {
	var head familyHead
	var family []byte
	for {
		_, err := io.ReadFull(r, head[:])
		if err == io.EOF {
			return nil
		}
		length := int64(binary.LittleEndian.Uint32(head[1+ident.HashSize:]))
		if err != nil || length > size {
			return errInventory
		}
		family = slices.Grow(family[:0], int(length))[:length]
		if _, err := io.ReadFull(r, family); err != nil {
			return errInventory
		}
		inv.store(familyKey{layout.Kind(head[0]), idOf(head[1 : 1+ident.HashSize])}, family)
	}
}

// idOf returns the zero CID for a charter, which has no digest.
func idOf(digest []byte) ident.CID {
	if len(digest) != ident.HashSize || [ident.HashSize]byte(digest) == [ident.HashSize]byte{} {
		return ident.CID{}
	}
	return ident.NewCID(ident.DagCBOR, [ident.HashSize]byte(digest))
}

// gobRow is an object with its spare, in a file of version gobInventory.
type gobRow struct {
	Kind   layout.Kind
	Digest []byte
	Number int
	Item   item
	Spare  *item
}

func (inv *inventory) readGobRows(d *gob.Decoder) error {
	for {
		var row gobRow
		switch err := d.Decode(&row); {
		case err == io.EOF:
			return nil
		case err != nil:
			return err
		}
		o := layout.Object{Kind: row.Kind, ID: idOf(row.Digest), Number: row.Number}
		inv.put(o, &row.Item)
		if row.Spare != nil {
			inv.put(o.AsSpare(), row.Spare)
		}
	}
}
