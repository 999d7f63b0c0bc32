package remote

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"holdfast/internal/syncmap"
)

// This file tells one bad object from an outage. A server whose disk has rotted cuts the download, or answers as if it
// were down. So after each failure another object of the same kind is read, as a control. An outage of one of a
// provider's machines passes that test too, so the object is still waited for, unless the server shows that it has rotted.
//
// SPEC: An object counts as damaged if five minutes and eight attempts bring no new byte of it, while another object is served after each attempt.

const (
	strikes = 8 // with the delays between them, they take about ten seconds
	// laterStrikes holds for the other parts of an object that is known to be damaged.
	laterStrikes = 2
	// controlSize is several packets, so that a line which drops large ones fails the control too.
	controlSize = 16 << 10
)

type hasteKey struct{}

// InHaste returns a context whose reads do not wait out a partial outage. It is for a caller that has a spare, or that
// confirms ErrUnreadable in another way.
func InHaste(ctx context.Context) context.Context { return context.WithValue(ctx, hasteKey{}, true) }

// controls is what the reads from one provider have in common.
type controls struct {
	once    Provider
	clock   Clock
	damaged syncmap.Map // of Versions with only Name and ID

	mu        sync.Mutex
	byFolder  map[string][]Version // the one to use comes first
	outlasted time.Time            // see hasLasted
}

// suspect is a read that has brought no new byte yet.
type suspect struct {
	*controls
	version Version
	offset  int64
	strikes int
	since   time.Time // of the first strike
}

// judge takes the result of an attempt. It returns ErrUnreadable, a Setback of this object alone, or the result as it is.
func (s *suspect) judge(ctx context.Context, result error) error {
	var setback Setback
	switch {
	case isOdd(result):
		setback.Reason = result.Error()
	case !errors.As(result, &setback) || !setback.mayBeDamage:
		s.strikes = 0
		return result
	}
	for range 1 + s.strikes%2 { // otherwise a server that fails every second request would pass each control
		if !s.servesAnother(ctx, s.version.Name) {
			s.strikes = 0
			return result
		}
	}
	s.strikes++
	if s.strikes == 1 {
		s.since = s.clock.Now()
	}
	if !s.isDamaged(ctx, setback) {
		return Setback{Reason: setback.Reason, isAlone: true}
	}
	s.damaged.Store(s.key(), true)
	return fmt.Errorf("%w: %s", ErrUnreadable, setback.Reason)
}

func (s *suspect) key() Version { return Version{Name: s.version.Name, ID: s.version.ID} }

func (s *suspect) isDamaged(ctx context.Context, last Setback) bool {
	switch _, isKnown := s.damaged.Load(s.key()); {
	case isKnown:
		return s.strikes >= laterStrikes
	case s.strikes < strikes:
		return false
	case last.saysUnreadable, ctx.Value(hasteKey{}) != nil:
		return true
	case s.strikes == strikes && s.failsOnlyHere(ctx):
		return true
	}
	return s.hasLasted(s.since)
}

// failsOnlyHere reports whether one end of the object is served, while even a short read fails at the offset.
func (s *suspect) failsOnlyHere(ctx context.Context) bool {
	v := s.version
	servesAnEnd := s.serves(ctx, v, 0, 1) || s.serves(ctx, v, max(v.Size-1, 0), 1)
	return servesAnEnd && !s.serves(ctx, v, s.offset, min(max(v.Size-s.offset, 1), controlSize))
}

// hasLasted reports whether a failure has outlasted the patience. One that begins soon after such a failure counts as
// its continuation, so that a thousand bad objects are not waited for one by one.
func (c *controls) hasLasted(since time.Time) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := c.clock.Now()
	if now.Sub(since) < fullPatience && since.Sub(c.outlasted) > fullPatience {
		return false
	}
	c.outlasted = now
	return true
}

// serves asks once for a range.
func (c *controls) serves(ctx context.Context, v Version, offset, length int64) bool {
	r, err := c.once.Get(ctx, v, offset, length)
	if err != nil {
		return false
	}
	defer r.Close()
	_, err = io.CopyN(io.Discard, r, length)
	return err == nil
}

// servesAnother reads the start of another object in the same top folder. After a failure, the next call takes a third.
func (c *controls) servesAnother(ctx context.Context, name string) bool {
	folder := name[:strings.IndexByte(name, '/')+1]
	control, found := c.choose(ctx, folder, name)
	if !found {
		return false
	}
	isServed := c.serves(ctx, control, 0, min(control.Size, controlSize))
	if !isServed {
		c.putLast(folder, control)
	}
	return isServed
}

// choose takes its candidates from the first page of the folder's listing, the largest first.
func (c *controls) choose(ctx context.Context, folder, except string) (_ Version, found bool) {
	c.mu.Lock()
	_, isListed := c.byFolder[folder]
	c.mu.Unlock()
	var page Page
	if !isListed {
		page, _ = c.once.Page(ctx, folder, "") // the next call lists again
		slices.SortStableFunc(page.Versions, func(a, b Version) int { return cmp.Compare(b.Size, a.Size) })
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(page.Versions) > 0 {
		c.byFolder[folder] = page.Versions
	}
	for _, v := range c.byFolder[folder] {
		if v.Name != except && v.Size > 0 {
			return v, true
		}
	}
	return Version{}, false
}

func (c *controls) putLast(folder string, failed Version) {
	c.mu.Lock()
	defer c.mu.Unlock()
	others := slices.DeleteFunc(c.byFolder[folder], func(v Version) bool { return v == failed })
	c.byFolder[folder] = append(others, failed)
}
