//go:build slow

package offsite

import (
	"bytes"
	"crypto/sha256"
	"encoding/gob"
	"fmt"
	"math/rand/v2"
	"reflect"
	"runtime"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/offsite/layout"
)

func decodeInventory(file []byte, vault ident.CID) *inventory {
	return readInventory(bytes.NewReader(file), int64(len(file)), vault)
}

func (inv *inventory) encode() ([]byte, error) {
	var file bytes.Buffer
	err := inv.write(&file)
	return file.Bytes(), err
}

func (x *items) count() (n int) {
	for range x.all() {
		n++
	}
	return n
}

func withChecksum(file []byte) []byte {
	sum := sha256.Sum256(file)
	return append(bytes.Clone(file), sum[:]...)
}

func randomItem(random *rand.Rand) *item {
	someTime := func() time.Time {
		return []time.Time{{}, time.Unix(random.Int64N(1<<33)-1<<20, random.Int64N(1e9))}[random.IntN(2)]
	}
	someVersion := func() version {
		return version{
			ID: fmt.Sprintf("%0*d", random.IntN(300), random.Int()), ETag: fmt.Sprint(random.Int())[:random.IntN(2)],
			Size: random.Int64() - 1<<61, Marker: random.IntN(2) == 0, Bad: random.IntN(2) == 0,
		}
	}
	it := &item{Locked: someTime(), Held: someTime(), Released: someTime()}
	kept := someVersion()
	if random.IntN(3) > 0 {
		it.Kept = &kept
	}
	for range random.IntN(3) {
		it.Others = append(it.Others, someVersion())
	}
	return it
}

// The packed items are always those of a plain map, also after they were saved and read again.
func TestPackedItemsAreThoseOfAMap(t *testing.T) {
	random, vault := rand.New(rand.NewPCG(1, 2)), ident.SumDagCBOR(nil)
	inv, model := newInventory(vault), map[layout.Object]*item{}
	for round := range 3000 {
		o := layout.Object{Kind: layout.Charter, Number: random.IntN(3) * 100, Spare: random.IntN(2) == 0}
		if random.IntN(4) > 0 {
			o.Kind, o.ID = layout.Shard, ident.SumDagCBOR([]byte{byte(random.IntN(4))})
		}
		it := randomItem(random)
		inv.put(o, it)
		model[o] = it
		if it.Kept == nil && len(it.Others) == 0 {
			delete(model, o)
		}
		if round%7 == 0 {
			held := time.Unix(int64(round), 0)
			inv.changeAll(func(o layout.Object, it *item) { it.Held, model[o].Held = held, held })
			file, err := inv.encode()
			must(t, err)
			inv = decodeInventory(file, vault)
		}
		for o, want := range model {
			if got := inv.get(o); !reflect.DeepEqual(got, want) || inv.isKept(o) != want.isKept() || inv.hasKept(o) != (want.Kept != nil) {
				t.Fatalf("round %d: %+v, and not %+v", round, got, want)
			}
		}
		if inv.count() != len(model) {
			t.Fatalf("round %d: %d items, and not %d", round, inv.count(), len(model))
		}
	}
}

// An upgrade must neither list the copy again, nor begin the 60 days of released data anew.
func TestInventoryOfAnEarlierReleaseIsRead(t *testing.T) {
	vault, released := ident.SumDagCBOR(nil), time.Unix(1_800_000_000, 5)
	row := layout.Object{Kind: layout.Shard, ID: ident.SumDagCBOR([]byte("segment")), Number: 1}
	digest := row.ID.Hash()
	var file bytes.Buffer
	e := gob.NewEncoder(&file)
	must(t, e.Encode(inventoryHead{V: 1, Vault: vault.Hex(), Listed: true}))
	must(t, e.Encode(gobRow{Kind: layout.Charter, Number: 1, Item: item{Kept: &version{ID: "charter"}}}))
	must(t, e.Encode(gobRow{Kind: row.Kind, Digest: digest[:], Number: 1, Spare: &item{Kept: &version{ID: "parity"}, Released: released}}))
	again, err := decodeInventory(withChecksum(file.Bytes()), vault).encode()
	must(t, err)
	inv := decodeInventory(again, vault)
	if !inv.Listed || inv.count() != 2 || !inv.isKept(layout.Object{Kind: layout.Charter, Number: 1}) {
		t.Fatalf("%d items, %+v", inv.count(), inv.inventoryHead)
	}
	if spare := inv.getOrNew(row.AsSpare()); !spare.Released.Equal(released) || spare.Kept.ID != "parity" {
		t.Errorf("%+v", spare)
	}
}

func TestInventoryTakesLittleMemory(t *testing.T) {
	const segments, most = 20_000, 500 // bytes for the four objects of each
	heap := func() int64 {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int64(stats.HeapAlloc)
	}
	before, inv := heap(), newInventory(ident.CID{})
	for i := range segments {
		it := &item{Kept: &version{ID: fmt.Sprintf("%036d", i), ETag: fmt.Sprintf("%032d", i), Size: 16 << 20}, Locked: time.Unix(1_800_000_000, 0)}
		for _, o := range (segment{ID: ident.SumDagCBOR([]byte(it.Kept.ID)), Rows: 2}).shards() {
			inv.put(o, it)
			inv.put(o.AsSpare(), it)
		}
	}
	if each := (heap() - before) / segments; each > most || inv.count() != 4*segments {
		t.Errorf("%d bytes for each segment, and %d items", each, inv.count())
	}
}

// Whatever a file with a right checksum holds, its items can be read, and survive being saved.
func FuzzInventory(f *testing.F) {
	vault := ident.SumDagCBOR(nil)
	seed := newInventory(vault)
	seed.put(layout.Object{Kind: layout.Shard, ID: vault}, &item{Kept: &version{ID: "a"}, Others: []version{{Bad: true}}, Locked: time.Unix(1, 0)})
	file, _ := seed.encode()
	f.Add(file[:len(file)-sha256.Size])
	f.Fuzz(func(t *testing.T, content []byte) {
		inv := decodeInventory(withChecksum(content), vault)
		inv.changeAll(func(layout.Object, *item) {})
		saved, err := inv.encode()
		if again := decodeInventory(saved, vault); err == nil && again.count() != inv.count() {
			t.Errorf("%d items of %d", again.count(), inv.count())
		}
	})
}
