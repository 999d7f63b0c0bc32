package gateway

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"strings"
	"time"

	"holdfast/bucket/changes"
	"holdfast/bucket/tablestore"
	"holdfast/gateway/bucketpast"
	"holdfast/gateway/bucketvault"
)

// ErrTooEarly stands for a *tablestore.TooEarlyError, whose type does not pass the control channel.
var ErrTooEarly = errors.New("that time is before the earliest commit")

// Rewinding is what a command can ask of bucketpast.Rewinding.
type Rewinding struct {
	Bucket                 string // NAME, or NAME/PREFIX
	To                     time.Time
	DropLocked, Incomplete bool

	Prefixes []string        `json:",omitempty"`
	Undo     *changes.Choice `json:",omitempty"`
	Missing  bool            `json:",omitempty"`
	List     bool            `json:",omitempty"` // Output gets every bucketpast.Item as JSON, and not only the conflicts

	Reopen, Expose bool
	MissingAt      time.Time
}

// Place returns the part of the bucket that the request is about.
func (r Rewinding) Place() changes.Place {
	name, prefix, _ := strings.Cut(r.Bucket, "/")
	if len(r.Prefixes) > 0 {
		return changes.Place{Bucket: name, Prefixes: r.Prefixes}
	}
	return changes.Below(name, prefix)
}

// Rewind brings a bucket back to a time. A gateway whose rewind would reopen buckets does not know the task's name, and refuses it.
func Rewind() Task[Rewinding, bucketpast.Plan] { return rewinding("guarded-rewind", true) }

// PlanRewind says what Rewind would change.
func PlanRewind() Task[Rewinding, bucketpast.Plan] { return rewinding("plan-guarded-rewind", false) }

func rewinding(name string, writes bool) Task[Rewinding, bucketpast.Plan] {
	run := func(ctx context.Context, s *bucketvault.Store, r Rewinding, streams Streams) (bucketpast.Plan, error) {
		name, prefix, _ := strings.Cut(r.Bucket, "/")
		out := bufio.NewWriter(streams.Output)
		lines := json.NewEncoder(out)
		p, err := bucketpast.Of(s).Rewind(ctx, bucketpast.Rewinding{
			Bucket: name, Prefix: prefix, To: r.To, DryRun: !writes, DropLocked: r.DropLocked, Incomplete: r.Incomplete,
			Prefixes: r.Prefixes, Undo: r.Undo, Missing: r.Missing, Reopen: r.Reopen, MissingAt: r.MissingAt, Expose: r.Expose,
			Each: func(item bucketpast.Item) error {
				if !r.List && item.Conflict == "" {
					return nil
				}
				return lines.Encode(item)
			},
		})
		return p, cmp.Or(markTooEarly(err), out.Flush())
	}
	return Task[Rewinding, bucketpast.Plan]{Name: name, Writes: writes, Run: run}
}

func markTooEarly(err error) error {
	if errors.As(err, new(*tablestore.TooEarlyError)) {
		return &relayed{err.Error(), []error{err, ErrTooEarly}}
	}
	return err
}
