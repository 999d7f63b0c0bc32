package index

import (
	"encoding/binary"
	"testing"

	"holdfast/internal/ident"
)

// An older program's list of objects may hold only a thief's claim, so the lane is looked through again.
func TestListOfAnOlderProgramDoesNotCount(t *testing.T) {
	lane := ident.PublicKey{1}
	x := Mem(lane)
	p := append(binary.LittleEndian.AppendUint64(nil, 7), ident.SumDagCBOR([]byte("entry")).Bytes()...)
	p = binary.LittleEndian.AppendUint64(p, 1)
	if err := x.update(func(t tx) error { return put(t, tableState, "listed/"+string(lane[:]), p) }); err != nil {
		t.Fatal(err)
	}
	if at, err := x.Listed(lane); err != nil || at != (Listed{}) {
		t.Errorf("looked through up to %+v, %v", at, err)
	}
}
