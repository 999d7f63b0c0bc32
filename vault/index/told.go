package index

import (
	"encoding/binary"
	"fmt"
	"slices"

	"holdfast/internal/ident"
)

// MaxTold is how many receipts are remembered that one member counts and too few others do.
const MaxTold = 1 << 17

const (
	keyTold   = "told/"   // and a receipt -> the members that count it, or toldAll
	keyToldBy = "toldby/" // and a member -> how many receipts are remembered for it
	toldAll   = "+"       // enough members count it
)

// Tell notes that a member counts receipts, and returns those that are counted by at least so
// many members. Which moves are taken in with AddMoves is the caller's to decide by it. A receipt
// beyond MaxTold is not in the map, and has to be told again.
func (x *Index) Tell(member ident.PublicKey, receipts []ident.CID, need int) (map[ident.CID]bool, error) {
	counted := make(map[ident.CID]bool, len(receipts))
	write := func(t tx) error {
		room, freed := MaxTold-toldBy(t, member), map[ident.PublicKey]int{}
		for _, r := range receipts {
			key := keyTold + string(r.Bytes())
			p, _ := get(t, tableState, key)
			told := string(p)
			if told != toldAll && !slices.Contains(tellers(told), member) {
				earlier := tellers(told)
				told += string(member[:])
				if len(earlier)+1 >= need {
					for _, m := range earlier {
						freed[m]++
					}
					told = toldAll
				} else if room--; room < 0 {
					continue
				}
				if err := put(t, tableState, key, []byte(told)); err != nil {
					return err
				}
			}
			counted[r] = told == toldAll || len(tellers(told)) >= need
		}
		for m, n := range freed {
			if err := putToldBy(t, m, toldBy(t, m)-n); err != nil {
				return err
			}
		}
		return putToldBy(t, member, MaxTold-room)
	}
	if err := again(func() error { return x.update(write) }); err != nil {
		return nil, fmt.Errorf("save the sources of shard moves: %w", err)
	}
	return counted, nil
}

func toldBy(t tx, member ident.PublicKey) int {
	return min(getCount(t, keyToldBy+string(member[:])), MaxTold)
}

func putToldBy(t tx, member ident.PublicKey, n int) error {
	return putCount(t, keyToldBy+string(member[:]), n)
}

func getCount(t tx, key string) int {
	if p, ok := get(t, tableState, key); ok && len(p) == 8 {
		return int(min(binary.LittleEndian.Uint64(p), 1<<30))
	}
	return 0
}

func putCount(t tx, key string, n int) error {
	return put(t, tableState, key, binary.LittleEndian.AppendUint64(nil, uint64(max(n, 0))))
}

// tellers reads the members that count a receipt.
func tellers(told string) (all []ident.PublicKey) {
	for ; len(told) >= len(ident.PublicKey{}); told = told[len(ident.PublicKey{}):] {
		all = append(all, ident.PublicKey([]byte(told[:len(ident.PublicKey{})])))
	}
	return all
}
