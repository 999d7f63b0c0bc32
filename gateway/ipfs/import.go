package ipfs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/ipfs/go-cid"

	"holdfast/bucket/table"
	"holdfast/gateway/ipfs/dag"
)

// Imported is the result of Import.
type Imported struct {
	Read, Added Size  // the blocks in the CAR, and those of them that were new
	Pins        []Pin // of the complete roots
}

// Import stores the blocks of a CAR, and pins its roots under a name. A faulty CAR gives no pin. Each incomplete
// root gives an error that wraps a dag.MissingError; its blocks stay for a while, so another CAR can complete it.
func Import(ctx context.Context, s table.Store, car io.Reader, name string, limits dag.Limits) (Imported, error) {
	return (&writer{store: s}).importCAR(ctx, car, name, limits)
}

// Repair is Import, but also stores the blocks again that the table has, since their content may be lost.
func Repair(ctx context.Context, s table.Store, car io.Reader, name string, limits dag.Limits) (Imported, error) {
	return (&writer{store: s, again: true}).importCAR(ctx, car, name, limits)
}

func (w *writer) importCAR(ctx context.Context, car io.Reader, name string, limits dag.Limits) (Imported, error) {
	var result Imported
	roots, err := dag.ReadCAR(car, limits, func(b dag.Block) error {
		result.Read.add(b)
		return cmp.Or(ctx.Err(), w.add(ctx, b))
	})
	if err == nil {
		err = w.flush(ctx)
	}
	if err = cmp.Or(err, w.wait()); err != nil {
		return result, err
	}
	result.Added = w.added
	var errs []error
	for _, root := range roots {
		if p, err := PinStored(ctx, w.store, root, name, limits); err != nil {
			errs = append(errs, fmt.Errorf("%s is not pinned: %w", root, err))
		} else {
			result.Pins = append(result.Pins, p)
		}
	}
	return result, errors.Join(errs...)
}

// PinStored pins a root whose blocks are all in the table. If it is pinned under that name, it returns that pin.
func PinStored(ctx context.Context, s table.Store, root cid.Cid, name string, limits dag.Limits) (Pin, error) {
	p := Pin{Root: root, Name: name, Status: Pinned}
	var same string
	for old, err := range Pins(ctx, s) {
		if err != nil {
			return Pin{}, err
		}
		if old.Root == root && old.Name == name && old.Status == Pinned && !old.Replaced() {
			same = old.ID
		}
	}
	err := keep(ctx, s, func() error {
		size, err := Measure(ctx, newFetcher(s, nil, nil, nil), root, limits, nil)
		p.Blocks, p.Bytes = size.Blocks, size.Bytes
		return err
	}, func(e editor) error {
		old, err := findRequest(e.Bucket, same)
		if !errors.Is(err, ErrNoPin) {
			p = old
			return err
		}
		if err := e.numberPin(&p); err != nil {
			return err
		}
		return e.putPin(p)
	})
	if err != nil {
		return Pin{}, err
	}
	return p, nil
}
