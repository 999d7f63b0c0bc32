package pinning

import (
	"context"
	"errors"
	"net/http"
	"sync"

	"holdfast/bucket/accesskeys"
	"holdfast/bucket/table"
	"holdfast/gateway/ipfs"
)

// Config is what a Service needs.
type Config struct {
	Store  table.Store
	Tokens func() *accesskeys.Set // is called for each request
	// Origins returns where one attempt fetches a pin's blocks, and a function to call when it has ended.
	Origins func(ipfs.Pin) (origins []ipfs.Origin, done func())
	Limits  ipfs.FetchLimits
	// Finished gets each pin that has been pinned or has failed, and Report each failure of the table.
	// Both are called concurrently, and may be nil.
	Finished func(ipfs.Pin)
	Report   func(error)
}

// Service is the http.Handler for /pins. Pins stay queued unless Run is running.
type Service struct {
	config Config
	mux    *http.ServeMux
	index  *ipfs.Index
	wake   chan struct{}
	turns  chan struct{}

	mu   sync.Mutex
	jobs map[string]*job // by the pin's ID
}

// New returns a service.
func New(c Config) *Service {
	s := &Service{
		config: c, index: ipfs.NewIndex(c.Store), jobs: map[string]*job{},
		wake: make(chan struct{}, 1), turns: make(chan struct{}, pinsAtOnce),
	}
	s.mux = s.routes()
	return s
}

func (s *Service) report(ctx context.Context, err error) {
	if err != nil && ctx.Err() == nil && !errors.Is(err, ipfs.ErrNoPin) && s.config.Report != nil {
		s.config.Report(err)
	}
}
