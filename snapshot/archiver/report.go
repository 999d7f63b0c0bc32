package archiver

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"holdfast/snapshot"
)

// unreadList collects what could not be read: it counts all and names the first. What is
// missing comes before what only lacks attributes, however many of those there are.
type unreadList struct {
	mu      sync.Mutex
	missing firstUnread
	partly  firstUnread // stored without some attributes
}

// firstUnread counts sources and keeps the first ones.
type firstUnread struct {
	n     int64
	size  int
	items []snapshot.Unread
}

func (f *firstUnread) add(u snapshot.Unread) {
	f.n++
	if len(f.items) < snapshot.MaxUnread && f.size+len(u.Path) <= snapshot.MaxUnreads {
		f.size += len(u.Path)
		f.items = append(f.items, u)
	}
}

func (u *unreadList) add(path string, err error, attributes bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	item := snapshot.Unread{Path: []byte(path), Error: shortText(err.Error()), Attributes: attributes}
	if attributes {
		u.partly.add(item)
	} else {
		u.missing.add(item)
	}
}

// has reports whether a path is among the first ones that are missing.
func (u *unreadList) has(path string) bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	return slices.ContainsFunc(u.missing.items, func(item snapshot.Unread) bool { return string(item.Path) == path })
}

// count returns how many sources are listed, and how many of them only lack attributes.
func (u *unreadList) count() (all, attributes int64) {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.missing.n + u.partly.n, u.partly.n
}

// list returns the first ones: what is missing by path, then the others by path.
func (u *unreadList) list() []snapshot.Unread {
	u.mu.Lock()
	defer u.mu.Unlock()
	byPath := func(a, b snapshot.Unread) int { return bytes.Compare(a.Path, b.Path) }
	var all firstUnread
	for _, part := range []firstUnread{u.missing, u.partly} {
		for _, item := range slices.SortedStableFunc(slices.Values(part.items), byPath) {
			all.add(item)
		}
	}
	return all.items
}

// noSource says why nothing was stored. Unread holds the first of all failures.
func noSource(unread []snapshot.Unread, all int64) error {
	const most = 3
	why := snapshot.ErrNoSource
	for i, u := range unread {
		if i == most {
			return fmt.Errorf("%w; and %d more", why, all-most)
		}
		why = fmt.Errorf("%w; %s: %s", why, u.Path, u.Error)
	}
	return why
}

// shortText makes a message fit for a structure: UTF-8 and not long.
func shortText(s string) string {
	s = s[:min(len(s), 200)]
	if utf8.ValidString(s) {
		return s
	}
	return strings.ToValidUTF8(s, "?")
}
