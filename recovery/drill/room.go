package drill

import (
	"context"
	"fmt"
	"sync/atomic"

	"holdfast/internal/system/diskspace"
	"holdfast/snapshot"
	"holdfast/vault/object"
)

// sparingView stops a restore into the scratch folder before that takes the last room of its disk.
type sparingView struct {
	view
	target string
	stop   context.CancelCauseFunc
	taken  atomic.Int64
}

// Chunks implements snapshot.Source.
func (s *sparingView) Chunks(ctx context.Context, rows []byte, f func(i int, plain []byte) error) error {
	return s.view.Chunks(ctx, rows, func(i int, plain []byte) error {
		buffered := min(s.taken.Add(int64(len(plain))), object.MostSpoolBuffered)
		if err := diskspace.Allow(s.target, buffered); err != nil {
			s.stop(fmt.Errorf("%w: %w", snapshot.ErrFull, err))
			return context.Canceled
		}
		return f(i, plain)
	})
}
