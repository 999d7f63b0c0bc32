package gateway

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/gateway/bucketvault"
)

// Measuring has the arguments of bucket.Bucket.Usage.
type Measuring struct {
	Bucket, Prefix string
	Depth          int
}

// MeasureBucket writes each bucket.Usage to Output as JSON, since there may be millions. It returns the table's state.
func MeasureBucket() Task[Measuring, table.State] {
	run := func(ctx context.Context, s *bucketvault.Store, m Measuring, streams Streams) (table.State, error) {
		state, out := s.State(), bufio.NewWriter(streams.Output)
		b, err := bucket.Open(tablestore.Paged(ctx, s), m.Bucket)
		if err != nil {
			return state, err
		}
		lines := json.NewEncoder(out)
		err = b.Usage(m.Prefix, m.Depth, func(u bucket.Usage) error { return lines.Encode(u) })
		return state, cmp.Or(err, out.Flush())
	}
	return Task[Measuring, table.State]{Name: "measure-bucket", Run: run}
}

// HasObjects reports whether anything is stored below a prefix. The error may be bucket.ErrNoBucket.
func HasObjects() Task[Measuring, bool] {
	run := func(ctx context.Context, s *bucketvault.Store, m Measuring, _ Streams) (bool, error) {
		b, err := bucket.Open(tablestore.Paged(ctx, s), m.Bucket)
		if err != nil {
			return false, err
		}
		return b.HasBelow(m.Prefix)
	}
	return Task[Measuring, bool]{Name: "has-objects", Run: run}
}
