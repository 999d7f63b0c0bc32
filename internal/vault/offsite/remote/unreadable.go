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
)

// This file tells one bad object from an outage. A server whose disk has rotted cuts the download, or answers as if it
// were down. So after each failure another object of the same kind is read, as a control.
//
// SPEC: An object counts as damaged if eight attempts in a row bring no new byte of it, while another object is served after each.

const (
	strikes = 8 // with the delays between them, they take about ten seconds
	// laterStrikes holds for the other parts of an object that is known to be damaged.
	laterStrikes = 2
	// controlSize is several packets, so that a line which drops large ones fails the control too.
	controlSize = 16 << 10
)

// controls is what the reads from one provider have in common.
type controls struct {
	once    Provider
	damaged sync.Map // of Versions with only Name and ID

	mu       sync.Mutex
	byFolder map[string][]Version // the one to use comes first
}

// suspect is a read that has brought no new byte yet.
type suspect struct {
	*controls
	version Version
	strikes int
}

// judge takes the result of an attempt. It returns ErrUnreadable, a Setback of this object alone, or the result as it is.
func (s *suspect) judge(ctx context.Context, result error) error {
	var setback Setback
	switch {
	case isOdd(result):
		setback.Reason = result.Error()
	case !errors.As(result, &setback) || !setback.mayBeDamage:
		return result
	}
	for range 1 + s.strikes%2 { // otherwise a server that fails every second request would pass each control
		if !s.servesAnother(ctx, s.version.Name) {
			s.strikes = 0
			return result
		}
	}
	s.strikes++
	key, needed := Version{Name: s.version.Name, ID: s.version.ID}, strikes
	if _, isKnown := s.damaged.Load(key); isKnown {
		needed = laterStrikes
	}
	if s.strikes < needed {
		return Setback{Reason: setback.Reason, isAlone: true}
	}
	s.damaged.Store(key, true)
	return fmt.Errorf("%w: %s", ErrUnreadable, setback.Reason)
}

// servesAnother reads the start of another object in the same top folder. After a failure, the next call takes a third.
func (c *controls) servesAnother(ctx context.Context, name string) bool {
	folder := name[:strings.IndexByte(name, '/')+1]
	control, found := c.choose(ctx, folder, name)
	if !found {
		return false
	}
	size := min(control.Size, controlSize)
	r, err := c.once.Get(ctx, control, 0, size)
	if err == nil {
		defer r.Close()
		_, err = io.CopyN(io.Discard, r, size)
	}
	if err != nil {
		c.putLast(folder, control)
	}
	return err == nil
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
