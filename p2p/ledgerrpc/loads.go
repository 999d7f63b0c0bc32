package ledgerrpc

import (
	"context"

	"holdfast/p2p/rpc"
)

// This file holds the rule of who waits for the store. All vaults share its database and the processors,
// and a short request can cost as much as the largest entry. So whatever the verb, few requests of a subnet
// are at work, and others wait behind no more than these. An answer's length, and so the memory that
// it takes, is not known before it is read, so fewer still are read at once.
//
// SPEC: A member works on eight requests of one subnet at once; its others wait
//
// SPEC: A member reads four answers from its ledgers at once, and three for one subnet

const (
	workOfOne  = 8
	loads      = 4
	loadsOfOne = loads - 1
)

// loader gives out the turns to read. A subnet waits behind its own requests before it joins the queue of all.
type loader struct {
	own *rpc.Turns
	all chan struct{}
}

func newLoader() *loader {
	return &loader{own: rpc.NewTurns(loadsOfOne), all: make(chan struct{}, loads)}
}

// run calls f when it is the turn of a request.
func (l *loader) run(ctx context.Context, x *rpc.Exchange, f func() ([][]byte, error)) ([][]byte, error) {
	done, err := l.own.Take(ctx, x)
	if err != nil {
		return nil, err
	}
	defer done()
	select {
	case l.all <- struct{}{}:
		defer func() { <-l.all }()
		return f()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}
