package friendrpc

import (
	"context"
	"errors"
	"time"
)

const (
	opReport operation = "report"

	maxPatience = 10 * 365 * 24 * 3600 // seconds
)

// Report is what the write key tells the friend's machine in each run.
type Report struct {
	Cards    [][]byte      // with the addresses of the owner's machine; see package announce
	Wants    int64         // the bytes that the space would use with the newest snapshot; 0 if that has fitted
	Patience time.Duration // how long the two machines may be out of touch
}

// Report returns the cards of the friend's machine. A friend who does not know the request has none.
func (c *Client) Report(ctx context.Context, r Report) (cards [][]byte, _ error) {
	patience := min(int64(r.Patience/time.Second), maxPatience)
	a, err := c.ask(ctx, request{Op: opReport, Cards: r.Cards, Wants: r.Wants, Patience: patience}, maxMessage)
	if errors.Is(err, ErrRequest) {
		return nil, nil
	}
	return a.Cards, err
}

func (r request) checkReport() error {
	if r.Wants < 0 || !areWithin(maxPatience, r.Patience) {
		return ErrRequest
	}
	return nil
}

func (x exchange) hear() (answer, error) {
	if x.server.config.Hear == nil {
		return answer{}, ErrRequest
	}
	cards, err := x.server.config.Hear(x.space, Report{x.Cards, x.Wants, time.Duration(x.Patience) * time.Second})
	return answer{Cards: cards}, err
}
