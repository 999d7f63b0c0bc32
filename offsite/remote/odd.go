package remote

import (
	"context"
	"errors"
)

// This file holds the rule for answers that are not understood. Most are a proxy's, or follow bytes that the line has changed.
//
// A request whose answer is not understood is sent five times in all.

const oddAttempts = 5

// errUnsigned marks a refusal without an error code of S3, which need not be the provider's.
var errUnsigned = errors.New("no answer of an S3 server")

// isOdd is false for a friend's answers, which nothing on the way can change.
func isOdd(err error) bool {
	return isAny(err, ErrAnswer, errUnsigned) && !errors.As(err, new(*rewording))
}

// asksAgain waits, and reports whether a request is to be repeated after an odd answer. An answer that has outlasted all
// attempts is the provider's habit, and is not questioned for each further object.
func (p *patience) asksAgain(ctx context.Context, s *streak, answer error) bool {
	if !isOdd(answer) {
		return false
	}
	s.oddAnswers++
	p.mu.Lock()
	if s.oddAnswers >= oddAttempts {
		p.habit = answer.Error()
	}
	isHabit := p.habit == answer.Error()
	p.mu.Unlock()
	if !isHabit {
		p.clock.Sleep(ctx, firstDelay<<(s.oddAnswers-1))
	}
	return !isHabit
}
