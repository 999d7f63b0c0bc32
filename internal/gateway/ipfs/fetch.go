package ipfs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ipfs/go-cid"

	"holdfast/internal/bucket/table"
	"holdfast/internal/gateway/ipfs/dag"
)

// Origin is a peer or a gateway, for the time of one pin.
type Origin interface {
	// Fetch calls got with those of the wanted blocks that the origin has, and perhaps with others.
	// They need not be verified. After an error the origin is not asked again.
	Fetch(ctx context.Context, want []cid.Cid, got func(cid.Cid, []byte) error) error
}

var errTooLong = errors.New("the time for one pin has run out")

// Fetch completes a queued pin from the origins, which it asks in order, or marks it as failed. An error
// means that the pin was removed, or is still queued because ctx has ended or the table has failed.
func Fetch(ctx context.Context, s table.Store, p Pin, origins []Origin, limits FetchLimits) error {
	limit := cmp.Or(limits.Time, MaxPinTime)
	timed, cancel := context.WithTimeoutCause(ctx, limit, errTooLong)
	defer cancel()
	f := &fetcher{writer: writer{store: s}, origins: slices.Clone(origins)}
	finish := func(e editor) error {
		if now, err := findPin(e.Bucket, p.ID); err != nil || now.Status != Queued {
			return err
		}
		return e.putPin(p)
	}
	err := keep(ctx, s, func() error {
		size, err := Measure(timed, f, p.Root, limits.Limits, nil)
		p.Status, p.Blocks, p.Bytes = Pinned, size.Blocks, size.Bytes
		return err
	}, finish)
	var missing *dag.MissingError
	switch {
	case err == nil:
		return nil
	case context.Cause(timed) == errTooLong:
		p.Why = fmt.Sprintf("the DAG was not complete after %s, the limit for one pin", limit)
	case errors.As(err, &missing):
		if len(origins) == 0 {
			f.faults = []string{"the request names no TCP origin, and no gateway is configured"}
		}
		p.Why = strings.Join(slices.Insert(f.faults, 0, err.Error()), "; ")
	case errors.Is(err, dag.ErrInvalid), errors.Is(err, dag.ErrUnsupported), errors.Is(err, dag.ErrLimit):
		p.Why = err.Error()
	default:
		return err
	}
	p.Status, p.Blocks, p.Bytes = Failed, 0, 0
	return update(ctx, s, finish)
}

// MaxPinTime is the longest time for one pin. Collect spares a block that has arrived for longer.
const MaxPinTime = MinKeep / 2

// FetchLimits bound one pin.
type FetchLimits struct {
	dag.Limits
	Time time.Duration // zero means MaxPinTime; it begins anew after a restart
}

// fetcher is a dag.Source that stores the blocks that the table lacks, and answers only from the table.
type fetcher struct {
	writer
	origins []Origin // nil once it has failed
	faults  []string
}

func (f *fetcher) Get(ctx context.Context, cids []cid.Cid, linksOnly bool) ([]dag.Block, error) {
	for i := 0; ; i++ {
		blocks, err := Blocks(f.store).Get(ctx, cids, linksOnly)
		var want []cid.Cid
		for _, b := range blocks {
			if b.Absent {
				want = append(want, b.CID)
			}
		}
		for i < len(f.origins) && f.origins[i] == nil {
			i++
		}
		if len(want) == 0 || i == len(f.origins) {
			return blocks, err
		}
		cids = cids[:len(blocks)]
		fault := f.origins[i].Fetch(ctx, want, func(c cid.Cid, data []byte) error {
			if err := dag.Verify(c, data); err != nil {
				return err
			}
			return f.add(ctx, dag.Block{CID: c, Data: data, Size: int64(len(data))})
		})
		if err := cmp.Or(f.flush(ctx), ctx.Err()); err != nil {
			return nil, err
		}
		if fault != nil {
			f.origins[i], f.faults = nil, append(f.faults, fmt.Sprintf("%.500s", fault.Error()))
		}
	}
}
