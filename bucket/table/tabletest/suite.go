package tabletest

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"

	"holdfast/bucket/table"
)

// Run checks the contract of table.Store. Open returns an empty, writable store for each subtest.
func Run(t *testing.T, open func(*testing.T) table.Store) {
	for _, c := range []struct {
		name  string
		check func(*testing.T, table.Store)
	}{
		{"RowsAreSorted", rowsAreSorted},
		{"TransactionSeesItself", transactionSeesItself},
		{"ErrorChangesNothing", errorChangesNothing},
		{"Limits", limits},
		{"Content", content},
		{"Serial", serial},
	} {
		t.Run(c.name, func(t *testing.T) { c.check(t, open(t)) })
	}
}

func row(key, value string) table.Row { return table.Row{Key: []byte(key), Value: []byte(value)} }

func update(t *testing.T, s table.Store, change func(table.Tx)) {
	t.Helper()
	if err := s.Update(t.Context(), func(tx table.Tx) error { change(tx); return nil }); err != nil {
		t.Fatal(err)
	}
}

func view(t *testing.T, s table.Store, read func(table.View)) {
	t.Helper()
	if err := s.View(t.Context(), func(v table.View) error { read(v); return nil }); err != nil {
		t.Fatal(err)
	}
}

// agree compares a view, from a key on, with a model. It may run on any goroutine.
func agree(t *testing.T, v table.View, model map[string]string, from string) {
	t.Helper()
	var got, want []string
	for _, key := range slices.Sorted(maps.Keys(model)) {
		if key >= from {
			want = append(want, key+"="+model[key])
		}
	}
	for r, err := range v.Scan([]byte(from)) {
		if err != nil {
			t.Error(err)
		}
		got = append(got, string(r.Key)+"="+string(r.Value))
	}
	if !slices.Equal(got, want) {
		t.Errorf("rows from %q are %q, want %q", from, got, want)
	}
	value, has := model[from]
	if r, found, err := v.Get([]byte(from)); err != nil || found != has || string(r.Value) != value {
		t.Errorf("row %q is %q, %v, %v; want %q, %v", from, r.Value, found, err, value, has)
	}
}

func rowsAreSorted(t *testing.T, s table.Store) {
	if state := s.State(); !state.Writable || state.Stale {
		t.Errorf("a fresh store is %+v", state)
	}
	random := rand.New(rand.NewPCG(1, 2))
	key := func() string {
		k := []byte{"a\xff"[random.IntN(2)]}
		for range random.IntN(4) {
			k = append(k, "\x00a\xff"[random.IntN(3)])
		}
		return string(k)
	}
	model := map[string]string{}
	for round := range 12 {
		update(t, s, func(tx table.Tx) {
			for range 12 {
				if k := key(); random.IntN(3) == 0 {
					tx.Delete([]byte(k))
					delete(model, k)
				} else {
					model[k] = strings.Repeat("v", round) // the empty value is a value
					tx.Put(row(k, model[k]))
				}
				agree(t, tx, model, key())
			}
		})
		view(t, s, func(v table.View) {
			agree(t, v, model, "\x01")
			agree(t, v, model, key())
		})
	}
}

func transactionSeesItself(t *testing.T, s table.Store) {
	update(t, s, func(tx table.Tx) { tx.Put(row("a", "1")); tx.Put(row("c", "3")) })
	var kept table.Row
	view(t, s, func(v table.View) { kept, _, _ = v.Get([]byte("c")) })
	update(t, s, func(tx table.Tx) {
		tx.Put(row("d", "4"))
		seen := ""
		for r := range tx.Scan([]byte("a")) {
			seen += string(r.Key)
			tx.Put(row("b", "2"))
			tx.Delete([]byte("c"))
			tx.Delete([]byte("d"))
		}
		if seen != "acd" {
			t.Errorf("a scan that had begun saw %q, want acd", seen)
		}
		agree(t, tx, map[string]string{"a": "1", "b": "2"}, "a")
	})
	if string(kept.Key) != "c" || string(kept.Value) != "3" {
		t.Errorf("a row that was read has become %q=%q", kept.Key, kept.Value)
	}
}

func errorChangesNothing(t *testing.T, s table.Store) {
	update(t, s, func(tx table.Tx) { tx.Put(row("a", "1")) })
	refusal := errors.New("refused")
	err := s.Update(t.Context(), func(tx table.Tx) error {
		tx.Delete([]byte("a"))
		tx.Put(row("b", "2"))
		return refusal
	})
	if !errors.Is(err, refusal) {
		t.Errorf("Update returned %v", err)
	}
	update(t, s, func(tx table.Tx) { agree(t, tx, map[string]string{"a": "1"}, "a") })
	view(t, s, func(v table.View) { agree(t, v, map[string]string{"a": "1"}, "a") })
}

func limits(t *testing.T, s table.Store) {
	key, value := strings.Repeat("k", table.MaxKey), strings.Repeat("v", table.MaxValue)
	for name, rows := range map[string][]table.Row{
		"key":         {row(key+"k", "")},
		"empty key":   {row("", "")},
		"zero byte":   {row("\x00a", "")},
		"value":       {row("a", value+"v")},
		"transaction": {row("a", value), row("b", value), row("c", value)},
	} {
		err := s.Update(t.Context(), func(tx table.Tx) error {
			tx.Put(row("small", ""))
			for _, r := range rows {
				tx.Put(r)
			}
			return nil
		})
		if !errors.Is(err, table.ErrTooLarge) {
			t.Errorf("%s: Update returned %v", name, err)
		}
	}
	update(t, s, func(tx table.Tx) { tx.Put(row(key, value)) })
	view(t, s, func(v table.View) { agree(t, v, map[string]string{key: value}, "\x01") })
}

func content(t *testing.T, s table.Store) {
	noise := make([]byte, table.MaxChunk)
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise)
	plains := [][]byte{{7}, noise, make([]byte, 70_000), {7}, noise[:1000]}
	u := s.NewUpload()
	for _, plain := range plains {
		lent := bytes.Clone(plain)
		if err := u.Add(t.Context(), lent); err != nil {
			t.Fatal(err)
		}
		clear(lent)
	}
	update(t, s, func(tx table.Tx) { tx.Put(table.Row{Key: []byte("a"), Chunks: tx.Chunks(u)}) })
	u.Close()
	update(t, s, func(tx table.Tx) {
		r, _, _ := tx.Get([]byte("a"))
		tx.Put(table.Row{Key: []byte("copy"), Chunks: slices.Clone(r.Chunks)})
		tx.Delete([]byte("a"))
	})
	var copied table.Row
	view(t, s, func(v table.View) { copied, _, _ = v.Get([]byte("copy")) })
	next := 0
	err := s.Read(t.Context(), copied.Chunks, func(i int, plain []byte) error {
		if i != next || !bytes.Equal(plain, plains[i]) || int(copied.Chunks[i].Size) != len(plain) {
			return fmt.Errorf("chunk %d, in place %d, is not what was added", i, next)
		}
		next++
		return nil
	})
	if err != nil || next != len(plains) {
		t.Fatalf("read %d of %d chunks: %v", next, len(plains), err)
	}
	enough, calls := errors.New("enough"), 0
	err = s.Read(t.Context(), copied.Chunks, func(int, []byte) error { calls++; return enough })
	if !errors.Is(err, enough) || calls != 1 {
		t.Errorf("a read that was stopped returned %v after %d calls", err, calls)
	}
}

// serial lets writers lengthen two rows together. No step may be lost, and no view may show half of one.
func serial(t *testing.T, s table.Store) {
	const writers, steps = 8, 5
	var last uint64
	var wg sync.WaitGroup
	for range writers {
		wg.Go(func() {
			for range steps {
				var written string
				err := s.Update(t.Context(), func(tx table.Tx) error {
					if tx.Number() <= last || tx.Time().IsZero() {
						return fmt.Errorf("transaction %d at %v follows %d", tx.Number(), tx.Time(), last)
					}
					last = tx.Number()
					r, _, err := tx.Get([]byte("a"))
					written = string(r.Value) + "x"
					tx.Put(row("a", written))
					tx.Put(row("b", written))
					return err
				})
				if err := errors.Join(err, s.View(t.Context(), hasStep(len(written)))); err != nil {
					t.Error(err)
				}
			}
		})
	}
	wg.Wait()
	if err := s.View(t.Context(), hasStep(writers*steps)); err != nil {
		t.Error(err)
	}
}

func hasStep(step int) func(table.View) error {
	return func(v table.View) error {
		a, _, errA := v.Get([]byte("a"))
		b, _, errB := v.Get([]byte("b"))
		if len(a.Value) != len(b.Value) || len(a.Value) < step {
			return fmt.Errorf("after step %d a view shows steps %d and %d", step, len(a.Value), len(b.Value))
		}
		return errors.Join(errA, errB)
	}
}
