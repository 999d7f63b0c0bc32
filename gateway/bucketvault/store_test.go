//go:build slow

package bucketvault_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"sync"
	"testing"

	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/gateway/bucketvault"
	"holdfast/ledger"
	"holdfast/testnet"
)

// running is a gateway's store, with what has been acknowledged in its vault.
type running struct {
	*bucketvault.Store
	t       *testing.T
	written map[string][]byte
	kill    func() // ends it without a last commit
}

func (m *machine) run(writes bool, c tablestore.Config, written map[string][]byte) *running {
	m.t.Helper()
	r := &running{Store: must(bucketvault.OpenStore(m.t.Context(), m.config(writes), c))(m.t), t: m.t, written: written}
	r.kill = sync.OnceFunc(func() {
		ended, cancel := context.WithCancel(context.Background())
		cancel()
		_ = r.Close(ended)
	})
	m.t.Cleanup(r.kill)
	return r
}

func (r *running) tryPut(key string, content []byte) error {
	u := r.NewUpload()
	defer u.Close()
	if err := u.Add(r.t.Context(), content); err != nil {
		return err
	}
	return r.Update(r.t.Context(), func(tx table.Tx) error {
		tx.Put(table.Row{Key: []byte(key), Chunks: tx.Chunks(u)})
		return nil
	})
}

// put tries again while nodes are too slow.
func (r *running) put(key string, size int) {
	r.t.Helper()
	content := make([]byte, size)
	rand.Read(content)
	var err error
	eventually(r.t, "a write", func() bool { err = r.tryPut(key, content); return !errors.Is(err, table.ErrUnavailable) })
	check(r.t, err)
	r.written[key] = content
}

// rows returns the rows of what was written.
func (r *running) rows() (rows []table.Row, err error) {
	err = r.View(r.t.Context(), func(v table.View) error {
		for key := range r.written {
			if row, found, err := v.Get([]byte(key)); err != nil {
				return err
			} else if found {
				rows = append(rows, row)
			}
		}
		return nil
	})
	return rows, err
}

// hasAll checks every write. Only a stale store may still lack some.
func (r *running) hasAll() {
	r.t.Helper()
	var rows []table.Row
	eventually(r.t, "all rows", func() bool {
		stale := r.State().Stale
		rows = must(r.rows())(r.t)
		return len(rows) == len(r.written) || !stale
	})
	if len(rows) != len(r.written) {
		r.t.Fatalf("%d of %d rows", len(rows), len(r.written))
	}
	for _, row := range rows {
		var got []byte
		check(r.t, r.Read(r.t.Context(), row.Chunks, func(_ int, plain []byte) error { got = append(got, plain...); return nil }))
		if !bytes.Equal(got, r.written[string(row.Key)]) {
			r.t.Errorf("%s has other bytes", row.Key)
		}
	}
}

func TestTableSurvivesKillAndTakeover(t *testing.T) {
	office, ctx, written := newWorld(t, 4, nil), t.Context(), map[string][]byte{}
	one, two := office.join("one", ledger.Gateway), office.join("two", ledger.Gateway)
	first := one.run(true, tablestore.Config{}, written)
	first.put("committed", 300_000)
	eventually(t, "a commit", func() bool { _, err := first.Commit(ctx); return err == nil })
	first.put("in an open log", 10_000)
	if _, err := bucketvault.OpenStore(ctx, one.config(true), tablestore.Config{}); !errors.Is(err, tablestore.ErrLocked) {
		t.Fatalf("a second process: %v", err)
	}
	if _, err := bucketvault.OpenStore(ctx, two.config(true), tablestore.Config{}); !errors.Is(err, tablestore.ErrOtherWriter) {
		t.Fatalf("a second device: %v", err)
	}
	first.kill()
	again := one.run(true, tablestore.Config{}, written)
	again.hasAll()
	again.put("after the restart", 10_000)
	office.join("reader", ledger.Read).run(false, tablestore.Config{}, written).hasAll()

	must(office.net.Break(ctx, testnet.Kill, office.net.Names()[3]))(t)
	again.put("without a node", 10_000)
	next := two.run(true, tablestore.Config{Owner: office.kit.Entropy.OwnerKey()}, written)
	next.hasAll()
	next.put("after the takeover", 10_000)
	if err := again.tryPut("too late", []byte("x")); err == nil {
		t.Error("the old writer still writes")
	}
	eventually(t, "a commit", func() bool { _, err := next.Commit(ctx); return err == nil })
	next.kill()
	office.run(false, tablestore.Config{}, written).hasAll()
}

func TestACommitSaysThatItWaitsForAnotherCommand(t *testing.T) {
	m := newWorld(t, 4, nil)
	r := m.run(true, tablestore.Config{}, map[string][]byte{})
	r.put("before", 100)
	unlock := sync.OnceFunc(must(m.home.Lock(t.Context(), "shop", m.options()))(t))
	defer unlock()
	waits := func() bool { return errors.Is(r.Stats().Trouble, tablestore.ErrWaits) }
	var committing sync.WaitGroup
	ctx, cancel := context.WithCancel(t.Context())
	committing.Go(func() {
		for ctx.Err() == nil {
			if _, err := r.Commit(ctx); err == nil {
				return
			}
		}
	})
	defer committing.Wait()
	defer cancel()
	eventually(t, "the commit to wait", waits)
	_ = r.tryPut("meanwhile", []byte("x")) // it returns, whether or not the nodes are quick enough
	unlock()
	eventually(t, "the commit's turn", func() bool { return !waits() })
}
