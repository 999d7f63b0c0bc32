package bucketcopy

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/internal/ident"
)

// carriedPrefix, followed by the CID of a source's commit, is the key of the row that says what has become of that state.
const carriedPrefix = "cl"

// carried is the held copy of a state.
type carried struct {
	entry   ident.CID // undefined if there is none
	lacking int64     // rows whose content could not be read
}

func carriedKey(state ident.CID) []byte { return append([]byte(carriedPrefix), state.Bytes()...) }

func (c carried) row(s tablestore.State) table.Row {
	return table.Row{Key: carriedKey(s.Entry), Value: binary.BigEndian.AppendUint64(c.entry.Bytes(), uint64(c.lacking))}
}

func parseCarried(row table.Row) carried {
	if len(row.Value) != ident.CIDSize+8 {
		return carried{}
	}
	entry, _ := ident.CIDFromBytes(row.Value[:ident.CIDSize]) // an undefined one is carried again
	return carried{entry, int64(binary.BigEndian.Uint64(row.Value[ident.CIDSize:]))}
}

// HasWholeCopy reports whether a held state of another vault was carried into these buckets, and was read back whole.
func (s *Source) HasWholeCopy(ctx context.Context, state ident.CID) (bool, error) {
	row, _, err := tablestore.Paged(ctx, s).Get(carriedKey(state))
	c := parseCarried(row)
	return c.entry.Defined() && c.lacking == 0, err
}

// CarriedStates is what a copy has done for the held states.
type CarriedStates struct {
	Sent int64 // bytes of content
	Read ReadBack
}

// stateCopy takes the destination through the held states of a source, so that each costs only its differences.
type stateCopy struct {
	CarriedStates
	Options
	from   *Source
	store  *tablestore.Store
	ledger tablestore.Ledger // of store
}

func copyStates(ctx context.Context, from *Source, store *tablestore.Store, l tablestore.Ledger, o Options) (CarriedStates, error) {
	c := stateCopy{Options: o, from: from, store: store, ledger: l}
	for _, s := range o.States {
		if err := c.carry(ctx, s); err != nil {
			return c.CarriedStates, fmt.Errorf("carry the held state %.8s: %w", s.Entry.Hex(), err)
		}
	}
	return c.CarriedStates, nil
}

// carry tries again if an earlier copy of the state lacks content, and so names each loss in every run.
func (c *stateCopy) carry(ctx context.Context, s tablestore.State) error {
	row, _, err := tablestore.Paged(ctx, c.store).Get(carriedKey(s.Entry))
	if err != nil {
		return err
	}
	best := parseCarried(row)
	if !best.entry.Defined() || best.lacking > 0 {
		if best, err = c.improve(ctx, s, best); err != nil || !best.entry.Defined() {
			return err
		}
		if err := c.store.Update(ctx, func(tx table.Tx) error { tx.Put(best.row(s)); return nil }); err != nil {
			return err
		}
	}
	return c.ledger.Hold(ctx, best.entry, s.HeldUntil, false)
}

// improve returns a copy of the state that was read back, or the earlier one if a new one would be no better.
func (c *stateCopy) improve(ctx context.Context, s tablestore.State, earlier carried) (carried, error) {
	lost := func(l Loss) {
		l.State = s.Entry
		c.Lost(l)
	}
	snap, err := c.from.openState(ctx, s.Entry)
	if err != nil {
		lost(Loss{Bucket: "*", Key: "*", Version: bucket.Null, Err: err})
		return earlier, ctx.Err()
	}
	defer snap.Close() // it removes a cache
	then := *c.from
	then.Reader, then.Number, then.MayGoBack = snap, snap.Number(), true
	done, err := mirrorAll(ctx, &then, c.store, c.store, Options{Choice: c.Choice, Lost: lost})
	var lacking int64
	for _, b := range done {
		c.Sent += b.Bytes
		lacking += b.lacking
		err = cmp.Or(err, b.Refused)
	}
	if err != nil || earlier.entry.Defined() && lacking >= earlier.lacking {
		return earlier, err
	}
	made, err := c.store.CommitLabelled(ctx, s.Date())
	if err != nil {
		return earlier, err
	}
	return carried{made.Entry, lacking}, c.readBack(ctx, &then, made.Entry, done)
}

// readBack opens a copy from the nodes, and compares all its rows and the content that is new in it.
func (c *stateCopy) readBack(ctx context.Context, original *Source, entry ident.CID, done []Outcome) error {
	copied, err := c.store.StateOf(ctx, entry)
	if err != nil {
		return err
	}
	defer copied.Close() // it removes a cache
	compare := newComparison(copied, original.Keys, c.Read.NextLog)
	for _, b := range done {
		if err := compare.bucket(ctx, wanted{original, c.Choice}, b); err != nil {
			return fmt.Errorf("read bucket %s back: %w", b.Name, err)
		}
	}
	c.Read = ReadBack{Bytes: c.Read.Bytes + compare.Bytes, NextLog: compare.NextLog}
	return nil
}
