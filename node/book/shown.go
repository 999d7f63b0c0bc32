package book

import (
	"cmp"
	"encoding/binary"
	"slices"

	"go.etcd.io/bbolt"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// ShownMember is a node, and the highest number of a shown charter that makes it a member.
type ShownMember struct {
	Node   ident.PublicKey
	Number uint16
}

const (
	shownSize       = len(ident.PublicKey{}) + 2
	maxShownMembers = ledger.MaxMembers + 64 // of one vault
)

// WithShown returns a list with the members of a charter, and whether it has changed. Several charters
// may have one number, since the owner can abandon a successor. Those of the oldest make room.
func WithShown(list []ShownMember, ch ledger.Charter) (longer []ShownMember, changed bool) {
	longer, number := slices.Clone(list), uint16(min(ch.Number, ledger.MaxCharters+1))
	for _, m := range ch.Members {
		if i := slices.IndexFunc(longer, func(s ShownMember) bool { return s.Node == m.Node }); i < 0 {
			longer = append(longer, ShownMember{m.Node, number})
		} else {
			longer[i].Number = max(longer[i].Number, number)
		}
	}
	slices.SortStableFunc(longer, func(a, b ShownMember) int { return cmp.Compare(b.Number, a.Number) })
	longer = longer[:min(len(longer), maxShownMembers)]
	return longer, !slices.Equal(longer, list)
}

// Shown returns what KeepShown has stored of a vault.
func (b *Book) Shown(vault ident.CID) (list []ShownMember, err error) {
	err = b.db.View(func(tx *bbolt.Tx) error {
		list = shownIn(tx, vault)
		return nil
	})
	return list, err
}

func shownIn(tx *bbolt.Tx, vault ident.CID) (list []ShownMember) {
	for p := tx.Bucket(bucketShown).Get(vault.Bytes()); len(p) >= shownSize; p = p[shownSize:] {
		list = append(list, ShownMember{ident.PublicKey(p[2:shownSize]), binary.BigEndian.Uint16(p)})
	}
	return list
}

// KeepShown remembers the members of a shown successor durably, for as long as the vault's first charter
// is kept. It writes only what is new.
func (b *Book) KeepShown(ch ledger.Charter) error {
	if ch.Number < 2 {
		return nil
	}
	vault := ch.ID()
	known, err := b.Shown(vault)
	if _, changed := WithShown(known, ch); err != nil || !changed {
		return err
	}
	return b.db.Update(func(tx *bbolt.Tx) error {
		if tx.Bucket(bucketCharters).Get(vault.Bytes()) == nil {
			return nil // nothing would drop it
		}
		list, _ := WithShown(shownIn(tx, vault), ch)
		var p []byte
		for _, s := range list {
			p = append(binary.BigEndian.AppendUint16(p, s.Number), s.Node[:]...)
		}
		return b.putWithinRoom(tx, bucketShown, vault, vault.Bytes(), p)
	})
}
