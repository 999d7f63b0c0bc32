//go:build slow

package content

import (
	"bytes"
	"os"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/seal"
)

func TestKeptSegmentsAreBounded(t *testing.T) {
	dir, s := t.TempDir(), func(i int) ident.CID { return ident.SumDagCBOR([]byte{byte(i)}) }
	open := func(released ident.CID) *keptSegments {
		return &keptSegments{Tally: new(Tally), dir: dir, room: 8 * keptLeast, released: func(segment ident.CID) bool { return segment == released }}
	}
	k := open(ident.CID{})
	for i := range 8 {
		k.Save(s(i), []byte{byte(i)})
		if long := time.Unix(int64(1e9+i), 0); os.Chtimes(k.path(s(i)), long, long) != nil {
			t.Fatalf("segment %d was not saved", i)
		}
	}
	if p := []byte{9}; !k.Load(s(0), p) || p[0] != 0 || k.Load(s(1), make([]byte, 2)) {
		t.Error("a copy is loaded if, and only if, it is long enough")
	}
	k.Save(s(8), []byte{8})
	open(s(7)).Save(s(9), []byte{9})
	for i, want := range []bool{true, false, false, false, true, true, true, false, true, true} {
		if k.Has(s(i)) != want {
			t.Errorf("segment %d is kept: %t", i, !want)
		}
	}
}

func TestKeptKeysOpenOnlyWithTheIdentities(t *testing.T) {
	dir, segment, other := t.TempDir(), ident.SumDagCBOR([]byte{1}), ident.SumDagCBOR([]byte{2})
	open := func(seed byte) *keptSegments {
		id, err := seal.NewIdentity([32]byte{seed})
		if err != nil {
			t.Fatal(err)
		}
		return &keptSegments{Tally: new(Tally), dir: dir, room: keptRoom, released: func(ident.CID) bool { return false }, keys: keyCipher([]seal.Identity{id})}
	}
	k, key := open(1), seal.FileKey([]byte("a secret file key"))
	if k.SaveKey(segment, 3, key); k.Has(segment) {
		t.Fatal("a key is kept without its segment")
	}
	k.Save(segment, []byte("abc"))
	k.SaveKey(segment, 3, key)
	if got, ok := open(1).Key(segment, 3); !ok || got != key {
		t.Error("the key does not come back")
	}
	if p := make([]byte, 3); !k.Load(segment, p) || string(p) != "abc" {
		t.Errorf("the segment has become %q", p)
	}
	file, err := os.ReadFile(k.path(segment))
	if err != nil || bytes.Contains(file, key[:]) {
		t.Errorf("the key is on the disk in the clear (%v)", err)
	}
	if _, ok := open(2).Key(segment, 3); ok {
		t.Error("another identity reads the key")
	}
	k.Save(other, file)
	if _, ok := k.Key(other, 3); ok {
		t.Error("the key is taken for another segment's")
	}
}
