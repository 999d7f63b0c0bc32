package pinning

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"holdfast/internal/bucket/table"
	"holdfast/internal/gateway/ipfs"
	"holdfast/internal/gateway/keys"
)

const (
	pinsAtOnce = 4
	retryAfter = 30 * time.Second // a failure of the table
)

// Config is what a Service needs.
type Config struct {
	Store  table.Store
	Tokens func() *keys.Set // is called for each request
	// Origins returns where to fetch a pin's blocks, and a function to call when they are no longer needed.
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
	wake   chan struct{}

	mu      sync.Mutex
	running map[string]context.CancelFunc // by the pin's ID
}

// New returns a service.
func New(c Config) *Service {
	s := &Service{config: c, wake: make(chan struct{}, 1), running: map[string]context.CancelFunc{}}
	s.mux = s.routes()
	return s
}

// Run completes queued pins, also those of an earlier process, until ctx ends.
func (s *Service) Run(ctx context.Context) {
	var jobs sync.WaitGroup
	defer jobs.Wait()
	turns := make(chan struct{}, pinsAtOnce)
	for {
		for _, id := range s.waiting(ctx) {
			select {
			case turns <- struct{}{}:
			case <-ctx.Done():
				return
			}
			job, cancel := context.WithCancel(ctx)
			s.mu.Lock()
			s.running[id] = cancel
			s.mu.Unlock()
			jobs.Go(func() {
				s.report(job, s.complete(job, id))
				s.stop(id)
				<-turns
			})
		}
		select {
		case <-s.wake:
		case <-time.After(retryAfter):
		case <-ctx.Done():
			return
		}
	}
}

// waiting returns the queued pins that are not running, the oldest first.
func (s *Service) waiting(ctx context.Context) (ids []string) {
	if !s.config.Store.State().Writable {
		return nil
	}
	for p, err := range ipfs.Pins(ctx, s.config.Store) {
		if s.report(ctx, err); err == nil && s.status(p) == string(ipfs.Queued) {
			ids = append(ids, p.ID)
		}
	}
	slices.Reverse(ids)
	return ids
}

func (s *Service) complete(ctx context.Context, id string) error {
	p, err := ipfs.GetPin(ctx, s.config.Store, id)
	if err != nil || p.Status != ipfs.Queued {
		return err
	}
	origins, done := s.config.Origins(p)
	defer done()
	if err := ipfs.Fetch(ctx, s.config.Store, p, origins, s.config.Limits); err != nil {
		return fmt.Errorf("pin %s: %w", p.Root, err)
	}
	if p, err = ipfs.GetPin(ctx, s.config.Store, id); err == nil && s.config.Finished != nil {
		s.config.Finished(p)
	}
	return err
}

func (s *Service) stop(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if cancel := s.running[id]; cancel != nil {
		cancel()
		delete(s.running, id)
	}
}

// status returns a pin's status as the API names it.
func (s *Service) status(p ipfs.Pin) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if p.Status == ipfs.Queued && s.running[p.ID] != nil {
		return pinning
	}
	return string(p.Status)
}

func (s *Service) report(ctx context.Context, err error) {
	if err != nil && ctx.Err() == nil && !errors.Is(err, ipfs.ErrNoPin) && s.config.Report != nil {
		s.config.Report(err)
	}
}
