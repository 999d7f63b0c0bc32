package trustless

import (
	"context"
	"net/http"

	"github.com/ipfs/go-cid"

	"holdfast/gateway/ipfs/dag"
	"holdfast/gateway/spool"
)

// spooled is the source and the response of a request without a direct turn. It reads one block in each turn, and
// sends it from a spool after that turn, so no other request waits for its client.
type spooled struct {
	http.ResponseWriter
	handler *Handler
	spool   spool.Spool
	inTurn  bool
}

func (s *spooled) Get(ctx context.Context, cids []cid.Cid, linksOnly bool) ([]dag.Block, error) {
	if err := s.flush(); err != nil {
		return nil, err
	}
	if err := s.handler.spooled.Acquire(ctx, 1); err != nil {
		return nil, err
	}
	s.inTurn = true
	return s.handler.source.Get(ctx, cids[:1], linksOnly)
}

func (s *spooled) Write(p []byte) (int, error) { return len(p), s.spool.Hold(s.ResponseWriter, p) }

func (s *spooled) endTurn() {
	if s.inTurn {
		s.inTurn = false
		s.handler.spooled.Release(1)
	}
}

func (s *spooled) flush() error {
	s.endTurn()
	_, err := s.spool.WriteTo(s.ResponseWriter)
	return err
}
