package gateway

import (
	"context"
	"errors"
	"strings"
	"time"

	"holdfast/internal/bucket/tablestore"
	"holdfast/internal/gateway/bucketpast"
	"holdfast/internal/gateway/bucketvault"
)

// ErrTooEarly stands for a *tablestore.TooEarlyError, whose type does not pass the control channel.
var ErrTooEarly = errors.New("that time is before the earliest commit")

// Rewinding is what a command can ask of bucketpast.Rewinding.
type Rewinding struct {
	// Bucket is NAME, or NAME/PREFIX. An older gateway refuses the second, while it would ignore another field and rewind everything.
	Bucket                 string
	To                     time.Time
	DropLocked, Incomplete bool
}

// Rewind brings a bucket back to a time.
func Rewind() Task[Rewinding, bucketpast.Plan] { return rewinding("rewind", true) }

// PlanRewind says what Rewind would change.
func PlanRewind() Task[Rewinding, bucketpast.Plan] { return rewinding("plan-rewind", false) }

func rewinding(name string, writes bool) Task[Rewinding, bucketpast.Plan] {
	run := func(ctx context.Context, s *bucketvault.Store, r Rewinding, _ Streams) (bucketpast.Plan, error) {
		name, prefix, _ := strings.Cut(r.Bucket, "/")
		p, err := bucketpast.Of(s).Rewind(ctx, bucketpast.Rewinding{
			Bucket: name, Prefix: prefix, To: r.To, DryRun: !writes, DropLocked: r.DropLocked, Incomplete: r.Incomplete,
		})
		return p, markTooEarly(err)
	}
	return Task[Rewinding, bucketpast.Plan]{Name: name, Writes: writes, Run: run}
}

func markTooEarly(err error) error {
	if errors.As(err, new(*tablestore.TooEarlyError)) {
		return &relayed{err.Error(), []error{err, ErrTooEarly}}
	}
	return err
}
