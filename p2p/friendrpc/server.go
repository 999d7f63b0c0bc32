package friendrpc

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"sync"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/ident"
	"holdfast/internal/system/memory"
	"holdfast/internal/wire"
	"holdfast/p2p/direct"
)

// ServerConfig is what a Server needs.
type ServerConfig struct {
	Key     ident.PrivateKey
	Backend Backend
	Now     func() time.Time // the friend's clock; nil for the system's
	Log     *slog.Logger     // may be nil

	// Hear takes the report of a space's write key, and returns this machine's cards. Nil refuses reports.
	Hear func(SpaceID, Report) (cards [][]byte, err error)
}

// Server is the friend's end. Its limits hold for all listeners and calls together.
type Server struct {
	config    ServerConfig
	identity  *direct.Identity
	strangers strangers
	visits    visits
}

// NewServer returns a server that listens nowhere yet.
func NewServer(c ServerConfig) (*Server, error) {
	identity, err := direct.NewIdentity(c.Key)
	if err != nil {
		return nil, err
	}
	if c.Now == nil {
		c.Now = time.Now
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	return &Server{config: c, identity: identity, visits: visits{limit: memory.Pick(maxPerShare, maxConnections, maxConnections)}}, nil
}

// acceptPause follows a failure that may pass, such as a lack of file descriptors.
const acceptPause = 100 * time.Millisecond

// Serve answers the connections of a listener, and closes it when ctx ends. It returns nil then, once no request is running.
func (s *Server) Serve(ctx context.Context, l net.Listener) error {
	var running sync.WaitGroup
	defer running.Wait()
	serving, stop := context.WithCancel(ctx)
	defer stop()
	running.Go(func() {
		<-serving.Done()
		l.Close()
	})
	for {
		c, err := l.Accept()
		switch {
		case err == nil:
			unknown := s.strangers.add(c)
			running.Go(func() { s.serve(serving, unknown) })
		case ctx.Err() != nil:
			return nil
		case errors.Is(err, net.ErrClosed):
			return err
		default:
			bg.Sleep(ctx, acceptPause)
		}
	}
}

// serve runs one connection to its end.
func (s *Server) serve(ctx context.Context, c *stranger) {
	defer c.Close()
	defer s.strangers.remove(c)
	defer context.AfterFunc(ctx, func() { c.Close() })()
	c.SetDeadline(time.Now().Add(helloLimit))
	channel, err := s.identity.Server(ctx, c)
	if err != nil {
		return
	}
	v := &visit{server: s, channel: channel, progress: newProgress(), pages: make(chan struct{}, maxPages)}
	defer s.visits.remove(v)
	welcome, err := v.greet()
	if err != nil {
		s.config.Log.Debug("connection refused", "from", c.RemoteAddr().String(), "error", err)
		wire.Send(channel, answer{Refusal: refusalOf(err)})
		return
	}
	s.strangers.remove(c)
	c.trust()
	if wire.Send(channel, welcome) == nil && c.SetDeadline(time.Time{}) == nil {
		v.run(ctx)
	}
}
