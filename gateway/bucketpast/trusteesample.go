package bucketpast

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/internal/ident"
	"holdfast/internal/typed"
	"holdfast/vault/deletion/longpast"
)

const (
	sampleRows = 1 << 14
	spotChunks = 16 // that are read of a held state
)

var errBehind = errors.New("this gateway has not seen the buckets since the month began")

// sample takes a new sample when one is due. The first of a month also finds the rows that have lasted into it.
//
// SPEC: The held state must have each sampled row that the trustee saw both before and after the start of the month.
func (t Trustee) sample(ctx context.Context, b *longpast.Book, now time.Time) error {
	month := longpast.Month(now)
	turned := b.Sampled.Before(month)
	if !turned && now.Sub(b.Sampled).Abs() < sampleEvery {
		return nil
	}
	if _, followed := t.Store.Followed(); turned && followed < month.Add(turnTime).UnixMilli() {
		return errBehind
	}
	b.Salt = cmp.Or(b.Salt, rand.Text())
	var sample []uint64
	lasting := map[uint64]bool{}
	err := eachRow(ctx, t.Store, b.Salt, func(_ table.Row, mark uint64) {
		if _, seen := slices.BinarySearch(b.Sample, mark); seen {
			lasting[mark] = true
		}
		if sample = append(sample, mark); len(sample) == 4*sampleRows {
			sample = lowest(sample)
		}
	})
	if err != nil {
		return err
	}
	if turned {
		b.Lasting, b.Sample = slices.Sorted(maps.Keys(lasting)), nil
	}
	if b.Sampled = now; longpast.Month(t.Vault.Now().Add(turnTime)).Equal(month) { // or it may have the next month's writes
		b.Sample = lowest(sample)
	}
	return nil
}

func lowest(marks []uint64) []uint64 {
	slices.Sort(marks)
	marks = slices.Compact(marks)
	return marks[:min(len(marks), sampleRows)]
}

// eachRow calls f with every row of the buckets and its fingerprint. That leaves out metadata, and the names and places of
// content, which a writer could change to empty the sample.
func eachRow(ctx context.Context, r table.Reader, salt string, f func(table.Row, uint64)) error {
	all := bucket.Prefix("")[:1]
	var p []byte
	for row, err := range tablestore.Paged(ctx, r).Scan(all) {
		if err != nil || !bytes.HasPrefix(row.Key, all) {
			return err
		}
		p = fmt.Appendf(p[:0], "%s %d", salt, len(row.Chunks))
		if len(row.Chunks) == 0 {
			p = fmt.Appendf(p, " %q", row.Key)
		}
		if o, _ := bucket.VersionIn(row); o != nil { // a malformed version so gets another fingerprint
			p = fmt.Appendf(p, " %d %t %t %q", o.Size, o.Marker, o.Current(), o.Upload())
		}
		for _, c := range row.Chunks {
			p = append(p, c.ID[:]...)
		}
		sum := sha256.Sum256(p)
		f(row, binary.BigEndian.Uint64(sum[:]))
	}
	return nil
}

// verify returns errLacks unless a state has the lasting rows, and its commit keeps all its logs. It reads some of those rows.
func (t Trustee) verify(ctx context.Context, s tablestore.State, b *longpast.Book) error {
	referred, err := t.Vault.Referred(ctx, s.Entry)
	if err != nil {
		return err
	}
	held, err := t.Store.StateOf(ctx, s.Entry)
	if err != nil {
		return err
	}
	defer held.Close() // it removes a cache
	found := map[uint64]bool{}
	logs := map[uint64]bool{}
	var spots []table.Chunk
	err = eachRow(ctx, held, b.Salt, func(row table.Row, mark uint64) {
		for _, c := range row.Chunks {
			logs[c.Log] = true
		}
		if rank, lasts := slices.BinarySearch(b.Lasting, mark); lasts && !found[mark] {
			if found[mark] = true; rank < spotChunks && len(row.Chunks) > 0 {
				spots = append(spots, row.Chunks[mark%uint64(len(row.Chunks))])
			}
		}
	})
	name := fmt.Sprintf("the held state %.8s of %s", s.Entry.Hex(), typed.FormatTime(s.At))
	switch missing := len(b.Lasting) - len(found); {
	case err != nil:
		return err
	case missing > 0:
		return fmt.Errorf("%s %w that this gateway saw then: %d of %d sampled items", name, errLacks, missing, len(b.Lasting))
	case !keepsAll(held, logs, referred):
		return fmt.Errorf("%s %w: its hold does not cover all of its content", name, errLacks)
	}
	return held.Read(ctx, spots, func(int, []byte) error { return nil })
}

// keepsAll reports whether some segments are all that a state needs for its rows, and for the content in some logs.
func keepsAll(held *tablestore.Snapshot, logs map[uint64]bool, referred map[ident.CID]bool) bool {
	needed := held.ManifestSegments()
	for log := range logs {
		segment, _ := held.Segment(log) // an unknown one is undefined
		needed = append(needed, segment)
	}
	return !slices.ContainsFunc(needed, func(segment ident.CID) bool { return !referred[segment] })
}
