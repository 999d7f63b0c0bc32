package verify

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/iotest"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/store"
	"holdfast/store/disk"
)

// shardOf returns a shard file with a random payload, and where that begins.
func shardOf(t testing.TB, size int) (key store.Key, file []byte, start int64) {
	payload := make([]byte, size)
	rand.NewChaCha8([32]byte{}).Read(payload)
	d := erasure.Descriptor{V: 1, K: 1, N: 2, Size: uint64(size), Shards: []ident.CID{ident.SumRaw(payload), ident.SumRaw(payload)}}
	key = store.Key{Vault: ident.SumDagCBOR([]byte("vault")), Segment: d.CID()}
	file, err := disk.EncodeShard(nil, key, d.Encode(), payload)
	if err != nil {
		t.Fatal(err)
	}
	shared := append(make([]byte, 0, len(file)), payload...)
	if again, err := disk.EncodeShard(shared, key, d.Encode(), shared); err != nil || !bytes.Equal(again, file) || &again[0] != &shared[0] {
		t.Fatalf("the file differs when it is made in the payload's memory: %v", err)
	}
	payload[0] ^= 1
	if _, err := disk.EncodeShard(nil, key, d.Encode(), payload); !errors.Is(err, store.ErrMismatch) {
		t.Fatalf("another payload: %v", err)
	}
	return key, file, disk.PayloadOffset(d.Encode())
}

func TestEachGroupIsVerifiedAlone(t *testing.T) {
	const groups = 21
	key, file, start := shardOf(t, groups*store.GroupSize-5)
	if !Shard(key, file) {
		t.Fatal("an intact shard is refused")
	}
	file[start+17*store.GroupSize] ^= 1
	for group := int64(All); group < groups; group++ {
		ok, err := ShardPart(key, int64(len(file)), InMemory(file), group)
		if err != nil || ok == (group == 17 || group == All) {
			t.Errorf("group %d: %t, %v", group, ok, err)
		}
	}
}

func TestBrokenLineIsNoDamage(t *testing.T) {
	key, file, start := shardOf(t, 3*store.GroupSize)
	broken := errors.New("the line broke")
	_, err := ShardPart(key, int64(len(file)), func(offset, n int64) (io.ReadCloser, error) {
		if offset == start {
			return io.NopCloser(iotest.ErrReader(broken)), nil
		}
		return InMemory(file)(offset, n)
	}, All)
	if !errors.Is(err, broken) {
		t.Error(err)
	}
}

func FuzzShard(f *testing.F) {
	key, file, _ := shardOf(f, store.GroupSize+1)
	f.Add(file)
	f.Add(file[:len(file)-1])
	f.Add(file[:10])
	f.Fuzz(func(t *testing.T, other []byte) {
		if Shard(key, other) != slices.Equal(other, file) {
			t.Error("the verdict is wrong")
		}
	})
}
