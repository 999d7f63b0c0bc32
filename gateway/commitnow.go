package gateway

import (
	"context"

	"holdfast/gateway/bucketvault"
)

// commitWrites commits what is uncommitted. A gateway that stands by has nothing.
func commitWrites() Task[struct{}, struct{}] {
	return Task[struct{}, struct{}]{Name: "commit", Run: func(ctx context.Context, s *bucketvault.Store, none struct{}, _ Streams) (struct{}, error) {
		if s.Stats().Standby {
			return none, nil
		}
		if err := awaitWritable(ctx, s); err != nil {
			return none, err
		}
		s.Losses.Flush(ctx)
		if now := s.Stats(); now.Writable && now.Uncommitted == 0 {
			return none, nil
		}
		_, err := s.Commit(ctx)
		return none, err
	}}
}

// AskToCommit has the gateway that writes on this machine commit every write that it has acknowledged. Without
// such a gateway it does nothing.
func AskToCommit(ctx context.Context, c Config) error {
	c.Options = c.Options.WithDefaults()
	running := c.running(ctx)
	if running == nil {
		return nil
	}
	_, err := commitWrites().Do(ctx, &Client{cfg: c, running: running}, struct{}{}, Streams{})
	return err
}
