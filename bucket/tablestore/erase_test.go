package tablestore_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/bucket/tablestore/memvault"
	"holdfast/internal/ident"
)

func (g *gateway) erase(t *testing.T) (tablestore.Erasure, error) {
	plan, err := g.PlanErasure(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return plan, g.Erase(t.Context(), plan)
}

// segmentOf commits, and returns where a key's content is.
func (g *gateway) segmentOf(t *testing.T, key string) ident.CID {
	state, err := g.StateOf(t.Context(), g.commit().Entry)
	if err != nil {
		t.Fatal(err)
	}
	defer state.Close()
	row, _, err := tablestore.Paged(t.Context(), state).Get([]byte(key))
	if err != nil {
		t.Fatal(err)
	}
	segment, _ := state.Segment(row.Chunks[0].Log)
	return segment
}

func TestAfterAnErasureTheNewestCommitKeepsNoDeletedContent(t *testing.T) {
	for seed := range uint64(4) {
		inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
			g, o := start(t, v, 1), objects{}
			random := rand.New(rand.NewPCG(seed, 0))
			var spoiled []ident.CID
			for range 25 {
				key := fmt.Sprint(random.IntN(15))
				if o[key] != nil {
					spoiled = append(spoiled, g.segmentOf(t, key))
				}
				o.put(g, key, 1<<random.IntN(21))
			}
			if _, err := g.erase(t); err != nil {
				t.Fatal(err)
			}
			entries := v.Entries()
			for _, segment := range entries[len(entries)-1].Segments() {
				if slices.Contains(spoiled, segment) {
					t.Fatalf("seed %d: the newest commit keeps overwritten content", seed)
				}
			}
			keepOnlyNewest(v)
			o.areInVault(t, v)
			for range 3 { // each replaces runs
				o.put(g, "later", 0)
				if again, err := g.PlanErasure(t.Context()); err != nil || again.Copied > 64<<10 {
					t.Fatalf("seed %d: a finished erasure plans %d bytes again: %v", seed, again.Copied, err)
				}
			}
		})
	}
}

func TestAnErasureLeavesCleanLogsAndIsNotDeceivedByCopies(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g, o := start(t, v, 1), objects{}
		for i := range 100 { // so many that their run stays
			o.put(g, fmt.Sprint(i), 10)
		}
		o.put(g, "large", 700<<10)
		if plan, err := g.erase(t); err != nil || plan.Logs != 0 {
			t.Fatalf("with nothing deleted: %+v, %v", plan, err)
		}
		err := g.Update(t.Context(), func(tx table.Tx) error {
			row, _, err := tx.Get([]byte("1"))
			tx.Put(table.Row{Key: []byte("2"), Chunks: row.Chunks})
			return err
		})
		if plan, failure := g.erase(t); errors.Join(err, failure) != nil || plan.Copied < 700<<10 {
			t.Fatalf("after a copy has replaced an object: %+v, %v, %v", plan, err, failure)
		}
	})
}

func TestAnErasureWaitsForAnUploadOrFails(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g, o := start(t, v, 1), objects{"slow": noise(100)}
		u := g.NewUpload()
		if err := errors.Join(u.Add(t.Context(), o["slow"]), g.tryPut("gone", noise(100)), g.tryDelete("gone")); err != nil {
			t.Fatal(err)
		}
		if _, err := g.erase(t); !errors.Is(err, tablestore.ErrNotErased) {
			t.Fatalf("while an upload keeps the log: %v", err)
		}
		time.AfterFunc(time.Minute, func() {
			defer u.Close()
			if err := g.name("slow", u); err != nil {
				t.Error(err)
			}
		})
		if _, err := g.erase(t); err != nil {
			t.Fatal(err)
		}
		keepOnlyNewest(v)
		o.areInVault(t, v)
	})
}
