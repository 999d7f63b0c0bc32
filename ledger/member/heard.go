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
// one of them is honest. They must agree on the holder's operator, which the receipt does not name:
// any operator can certify that node.
func (x index) hear(receipt ident.CID, operator, from ident.PublicKey, ch ledger.Charter) (enough bool, err error) {
	if _, member := ch.Member(from); !member {
		return false, fmt.Errorf("%w: %s", ledger.ErrNotMember, from)
	}
	key := append(receipt.Bytes(), from.Bytes()...)
	if n := x.heardOf(from); x.get(heardBucket, key) == nil && n < maxHeard {
		if err := x.put(heardBucket, key, operator.Bytes()); err != nil {
			return false, err
		}
		if err := x.put(heardBucket, from.Bytes(), number(n+1)); err != nil {
			return false, err
		}
	}
	tellers := 0
	for _, m := range ch.Members {
		told := x.get(heardBucket, append(receipt.Bytes(), m.Operator.Bytes()...))
		if m.Operator == from || bytes.Equal(told, operator.Bytes()) || len(told) == 1 { // such a row names no operator
			tellers++
		}
	}
	return tellers > ch.Faults(), nil
}

// witnessed reports whether the members of a charter can have counted a receipt in its time. Once
// removed they may all lie, and could claim so many shards of later segments that none is repaired.
//
// SPEC: Their word counts only for receipts and segments up to that charter.
func (x index) witnessed(r ledger.Receipt, chain ledger.Chain, ch ledger.Charter) (bool, error) {
	if ch.CID() == chain.Current().CID() {
		return true, nil
	}
	if under, _ := chain.At(r.Charter); under.Number > ch.Number {
		return false, nil
	}
	for _, s := range r.Shards {
		in, known, err := x.introduction(s.Segment)
		if err != nil || !known {
			return false, err
		}
		rec, known, err := x.certified(in.entry)
		if err != nil || !known || chain.Under(rec.Lane, rec.Height).Number > ch.Number {
			return false, err
		}
	}
	return true, nil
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
