package repair

import (
	"context"
	"errors"
	"time"

	"holdfast/erasure"
	"holdfast/internal/pace"
)

// This file holds the rule of how shards leave a removed holder. It may be dead although no audit has found that yet.
//
// SPEC: If a copy from a removed holder fails, or brings no byte for three seconds, the steward also rebuilds the shard. The first result counts.

// copyLook is how often a copy is checked for silence.
const copyLook = 250 * time.Millisecond

// copiedOrRebuilt is copied for a job that has Others.
func (c *Crew) copiedOrRebuilt(ctx context.Context, j Job, d erasure.Descriptor, rows [][]byte, todo []Place) (had []Place, err error) {
	racing, end := context.WithCancel(ctx)
	defer end()
	copying, meter := pace.StartDownload(racing, d.RowSize())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		if had, err = c.copied(copying, j, d, rows, todo); err == nil {
			end()
		}
	}()
	awaitSilence(meter, ended)

	made, from := make([][]byte, d.N), j
	defer func() { c.rows.put(made...) }()
	from.From, from.Sure = j.Others, len(j.Others)
	failed := racing.Err()
	if failed == nil {
		failed = c.rebuild(racing, from, d, made, rowsOf(todo))
	}
	if failed == nil {
		end()
	}
	<-ended
	if failed == nil {
		for _, to := range todo {
			rows[to.Row], made[to.Row] = made[to.Row], rows[to.Row]
		}
		return todo, nil
	}
	if err != nil {
		err = errors.Join(err, failed)
	}
	return had, err
}

// awaitSilence returns when a download has ended, or has fallen silent.
func awaitSilence(m *pace.Meter, ended <-chan struct{}) {
	look := time.NewTicker(copyLook)
	defer look.Stop()
	for !m.IsSilent() {
		select {
		case <-ended:
			return
		case <-look.C:
		}
	}
}
