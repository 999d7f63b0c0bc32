package friendrpc

import (
	"context"
	"errors"
	"sync"

	"holdfast/internal/bg"
	"holdfast/p2p/direct"
)

// visit is one connection at the server. It reaches one space.
type visit struct {
	server  *Server
	channel *direct.Channel
	share
	progress *progress
	pages    chan struct{} // a slot for each listing that is being answered
}

// greet reads the hello, redeems its secret, and takes a place among the connections.
func (v *visit) greet() (answer, error) {
	h, err := readHello(exactly(v.channel))
	if err != nil {
		return answer{}, err
	}
	v.space = SpaceID(h.Space)
	if len(h.Secret) > 0 {
		if err := v.redeem(Secret(h.Secret)); err != nil {
			return answer{}, err
		}
	}
	space, right, err := v.open(MayRead)
	if err != nil {
		return answer{}, err
	}
	rights, err := space.Rights()
	if err != nil {
		return answer{}, err
	}
	v.right, v.hasReadingLine = right, rights.Reader == Holder(v.channel.Peer)
	return answer{Right: v.right, Clock: seconds(v.server.config.Now())}, v.server.visits.add(v)
}

// redeem tries the secret on a copy first, so that a stranger causes no write.
func (v *visit) redeem(secret Secret) error {
	space, err := v.server.config.Backend.Space(v.space)
	if err != nil {
		return err
	}
	change := func(r *Rights) error { return r.redeem(secret, v.channel.Peer, v.server.config.Now()) }
	rights, err := space.Rights()
	if err != nil {
		return err
	}
	if err := change(&rights); err != nil {
		return err
	}
	return space.ChangeRights(change)
}

// open returns the space if the key has a right there now.
func (v *visit) open(needed Right) (Space, Right, error) {
	space, err := v.server.config.Backend.Space(v.space)
	if err != nil {
		return nil, NoRight, err
	}
	right, err := rightOf(space, v.channel.Peer)
	if err == nil && right < needed {
		err = ErrReadOnly
	}
	return space, right, err
}

// run answers requests until the connection ends.
func (v *visit) run(ctx context.Context) {
	session, err := v.channel.Multiplex(streamLimit)
	if err != nil {
		return
	}
	var running sync.WaitGroup
	defer running.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	running.Go(func() {
		v.watch(ctx)
		session.Close()
	})
	// A stream that the client resets is gone at once, but its request may still be running.
	for slots := make(chan struct{}, maxRequests); ; {
		select {
		case slots <- struct{}{}:
		case <-session.Done():
			return
		}
		stream, err := session.Accept()
		if err != nil {
			return
		}
		running.Go(func() {
			defer func() { <-slots }()
			v.handle(ctx, &metered{Stream: stream, progress: v.progress})
		})
	}
}

// streamLimit is above maxRequests, since a client's next stream may overtake the end of its last.
const streamLimit = maxRequests + 4

// watch returns when the connection must end.
//
// SPEC: The server checks the right again for every request, before the last byte of an upload, and every two seconds.
func (v *visit) watch(ctx context.Context) {
	for ctx.Err() == nil && v.progress.silence() < serverSilence {
		bg.Sleep(ctx, recheckEvery)
		if _, _, err := v.open(MayRead); errors.Is(err, ErrDenied) || errors.Is(err, ErrGone) {
			return
		}
	}
}
