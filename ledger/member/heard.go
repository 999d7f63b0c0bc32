package member

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// maxHeard is how many receipts are remembered that one member counts and this one does not
// yet. What it tells beyond that is forgotten.
const maxHeard = 1 << 17

// hear notes that a member of a charter counts a receipt, and reports whether so many do that
// one of them is honest.
func (x index) hear(receipt ident.CID, from ident.PublicKey, ch ledger.Charter) (enough bool, err error) {
	if _, member := ch.Member(from); !member {
		return false, fmt.Errorf("%w: %s", ledger.ErrNotMember, from)
	}
	key := append(receipt.Bytes(), from.Bytes()...)
	if n := x.heardOf(from); x.get(heardBucket, key) == nil && n < maxHeard {
		if err := x.put(heardBucket, key, []byte{1}); err != nil {
			return false, err
		}
		if err := x.put(heardBucket, from.Bytes(), number(n+1)); err != nil {
			return false, err
		}
	}
	tellers := 0
	for _, m := range ch.Members {
		if m.Operator == from || x.get(heardBucket, append(receipt.Bytes(), m.Operator.Bytes()...)) != nil {
			tellers++
		}
	}
	return tellers > ch.Faults(), nil
}

// lastWith returns the newest charter that names an operator as a member; the one in force if none
// does. Whom a successor has left out counts among those with whom he was a member.
func (v *vault) lastWith(operator ident.PublicKey) ledger.Charter {
	for _, ch := range slices.Backward(v.chartersSince(v.id)) {
		if _, member := ch.Member(operator); member {
			return ch
		}
	}
	return v.inForce()
}

// heardOf returns how many receipts of a member's are remembered.
func (x index) heardOf(member ident.PublicKey) int64 {
	if p := x.get(heardBucket, member.Bytes()); len(p) == 8 {
		return int64(binary.BigEndian.Uint64(p))
	}
	return 0
}

// unhear forgets who has told a receipt that counts now.
func (x index) unhear(receipt ident.CID) error {
	var tellers []ident.PublicKey
	prefix := receipt.Bytes()
	c := x.bucket(heardBucket).Cursor()
	for k, _ := c.Seek(prefix); bytes.HasPrefix(k, prefix); k, _ = c.Next() {
		from, err := ident.PublicKeyFromBytes(k[len(prefix):])
		if err != nil {
			return fmt.Errorf("read teller of receipt %s: %w", receipt, ErrCorrupt)
		}
		tellers = append(tellers, from)
	}
	for _, from := range tellers {
		if err := x.bucket(heardBucket).Delete(append(receipt.Bytes(), from.Bytes()...)); err != nil {
			return err
		}
		var err error
		if left := x.heardOf(from) - 1; left > 0 {
			err = x.put(heardBucket, from.Bytes(), number(left))
		} else {
			err = x.bucket(heardBucket).Delete(from.Bytes())
		}
		if err != nil {
			return err
		}
	}
	return nil
}
