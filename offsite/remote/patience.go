package remote

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/prose"
)

// This file holds the rule of how long a provider is waited for.
//
// SPEC: A request that meets throttling, a server error or a broken line is repeated for five minutes.

const (
	fullPatience = 5 * time.Minute
	// firstPatience holds while no connection has been made, as with a mistyped host or on a machine without a network.
	firstPatience = 30 * time.Second

	firstDelay   = 100 * time.Millisecond
	longestDelay = 10 * time.Second

	noticeable = time.Second // a shorter wait is not told
	sayEvery   = time.Minute
)

// Contact is how far a request has come.
type Contact int

// The degrees of contact.
const (
	Unconnected Contact = iota
	Connected           // but the line broke, or what answered may not be the provider
	Answered            // by the provider
)

// Setback is a failure that may pass by itself. It is ErrAway.
type Setback struct {
	Reason  string
	Contact Contact
	Pause   time.Duration // that the provider has asked for; 0 for none

	otherMachine   bool // it is ErrOtherMachine too
	mayBeDamage    bool // a server that cannot read an object fails in this way too
	saysUnreadable bool // the server itself says that it cannot read the object
	isAlone        bool // another object has just been served, so the provider is neither away nor busy
}

func (s Setback) Error() string { return ErrAway.Error() + ": " + s.Reason }

func (s Setback) Unwrap() error { return ErrAway }

// Is matches ErrOtherMachine.
func (s Setback) Is(target error) bool { return s.otherMachine && target == ErrOtherMachine }

// Clock measures the waits for a provider.
type Clock interface {
	Now() time.Time
	// Sleep returns early when ctx ends.
	Sleep(ctx context.Context, d time.Duration)
}

type systemClock struct{}

func (systemClock) Now() time.Time { return time.Now() }

func (systemClock) Sleep(ctx context.Context, d time.Duration) {
	bg.Sleep(ctx, d)
}

// patience is what all requests to one provider have in common.
type patience struct {
	clock   Clock
	untried bool
	say     func(string)
	whom    string // is waited for
	window  *window

	mu       sync.Mutex
	contact  Contact   // the best so far
	answered time.Time // when a request last had an answer
	resume   time.Time // no request is sent before it
	said     time.Time
	habit    string // see asksAgain
	away     error  // why a request has given up, if none has had an answer since; the others then try only once
}

func newPatience(o Options) *patience {
	p := &patience{clock: o.Clock, untried: o.Untried, say: o.Say, whom: "the provider", window: newWindow()}
	if p.clock == nil {
		p.clock = systemClock{}
	}
	return p
}

// streak is the setbacks of one request in a row.
type streak struct {
	since time.Time
	delay time.Duration // after the last one; 0 before the first

	oddAnswers int
}

// insist keeps its place in the window while it waits, so a provider that throttles gets fewer requests.
func (p *patience) insist(ctx context.Context, request func() error) error {
	if err := p.window.enter(ctx); err != nil {
		return err
	}
	defer p.window.leave()
	for s := new(streak); ; {
		if err := p.awaitResume(ctx); err != nil {
			return err
		}
		err := request()
		if p.asksAgain(ctx, s, err) {
			continue
		}
		if !errors.As(err, new(Setback)) {
			p.noteAnswer()
			return err
		}
		if err := p.endure(ctx, s, err); err != nil {
			return err
		}
	}
}

func (p *patience) awaitResume(ctx context.Context) error {
	for ctx.Err() == nil {
		p.mu.Lock()
		left, away := p.resume.Sub(p.clock.Now()), p.away
		p.mu.Unlock()
		switch {
		case left <= 0:
			return nil
		case away != nil:
			return away
		}
		p.clock.Sleep(ctx, min(left, longestDelay))
	}
	return ctx.Err()
}

func (p *patience) noteAnswer() {
	p.window.widen()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.contact, p.answered = Answered, p.clock.Now()
	if !p.resume.After(p.answered) {
		p.away = nil
	}
}

// endure waits after a failure, and returns nil if the request is to be repeated.
func (p *patience) endure(ctx context.Context, s *streak, failure error) error {
	var setback Setback
	if !errors.As(failure, &setback) {
		return failure
	}
	s.delay = min(max(2*s.delay, firstDelay), longestDelay)
	if setback.isAlone {
		if s.delay == longestDelay {
			p.sayAlone(setback)
		}
		return p.rest(ctx, s.delay)
	}
	if s.since.IsZero() {
		s.since = p.clock.Now()
		p.window.narrow()
	}
	notice, err := p.weigh(*s, setback)
	if err != nil {
		return err
	}
	if notice != "" && p.say != nil {
		p.say(notice)
	}
	return p.rest(ctx, s.delay)
}

// sayAlone tells the user of a long wait for one object.
func (p *patience) sayAlone(setback Setback) {
	p.mu.Lock()
	now := p.clock.Now()
	isDue := now.Sub(p.said) >= sayEvery
	if isDue {
		p.said = now
	}
	p.mu.Unlock()
	if isDue && p.say != nil {
		p.say("waiting some minutes for an object that fails while others are served: " + setback.Reason)
	}
}

// rest waits for a random time up to a limit, so that requests do not come back together.
func (p *patience) rest(ctx context.Context, limit time.Duration) error {
	p.clock.Sleep(ctx, limit/2+rand.N(limit/2))
	return ctx.Err()
}

// weigh returns an error if the provider counts as away. Otherwise it may return a notice for the user.
func (p *patience) weigh(s streak, setback Setback) (notice string, _ error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := p.clock.Now()
	if asked := now.Add(setback.Pause); asked.After(p.resume) {
		p.resume = asked
	}
	p.contact = max(p.contact, setback.Contact)
	// A provider that throttles may refuse one request each time, while it answers the others. It is not away.
	waited, limit := min(now.Sub(s.since), now.Sub(p.answered)), p.limit()
	switch {
	case p.away != nil:
	case limit == 0:
		return "", setback
	case setback.Pause > limit:
		p.away = fmt.Errorf("%w; it asks for a pause of %s", setback, prose.FormatSpan(setback.Pause.Round(time.Second)))
	case waited >= limit:
		p.away = fmt.Errorf("%w; tried for %s", setback, prose.FormatSpan(limit))
	case waited+max(s.delay, setback.Pause) >= noticeable && now.Sub(p.said) >= sayEvery:
		p.said = now
		notice = fmt.Sprintf("waiting up to %s for %s: %s", prose.FormatSpan((limit - waited).Round(time.Second)), p.whom, setback.Reason)
	}
	return notice, p.away
}

func (p *patience) limit() time.Duration {
	switch {
	case p.untried && p.contact < Answered:
		return 0
	case p.contact == Unconnected:
		return firstPatience
	}
	return fullPatience
}
