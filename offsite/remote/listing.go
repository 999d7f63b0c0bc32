package remote

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
)

// This file holds the rule of how a bucket is listed.
//
// SPEC: A listing without versions is used only where the provider has no other, and the bucket shows no sign of locks.

func (b *bucket) Page(ctx context.Context, folder, next string) (Page, error) {
	if next != "" {
		query, err := url.ParseQuery(next)
		if err != nil {
			return Page{}, err
		}
		return b.page(ctx, folder, query)
	}
	if b.unversioned.Load() {
		return b.page(ctx, folder, withoutVersions())
	}
	page, err := b.page(ctx, folder, url.Values{"versions": {""}})
	if isAny(err, errNotImplemented, errUnversioned) {
		return b.fallBack(ctx, folder)
	}
	return page, err
}

func withoutVersions() url.Values { return url.Values{"list-type": {"2"}} }

func (b *bucket) page(ctx context.Context, folder string, query url.Values) (Page, error) {
	query.Set("prefix", b.at.prefix+folder)
	query.Set("encoding-type", "url") // XML cannot hold every name
	q := request{method: http.MethodGet, query: query}
	answer, err := b.send(ctx, q)
	if err != nil {
		return Page{}, err
	}
	p, err := readAnswer(answer)
	if err != nil {
		return Page{}, err
	}
	page, err := parsePage(p, pageRequest{root: b.at.prefix, folder: folder, versions: query.Has("versions")})
	if err == nil {
		return page, nil
	}
	if late := refusalIn(answer, p); late.Code != "" {
		return Page{}, late.explain(b.at, q)
	}
	return Page{}, fmt.Errorf("%w, at %s", err, answer.Request.URL.Host)
}

// fallBack returns the first page of a listing without versions. In a locked bucket, that would show an intruder's
// junk in the place of the locked versions, and nothing of what his delete markers cover.
func (b *bucket) fallBack(ctx context.Context, folder string) (Page, error) {
	if b.locked {
		return Page{}, ErrNoVersions
	}
	page, err := b.page(ctx, folder, withoutVersions())
	if err == nil {
		err = b.checkLockingIsOff(ctx)
	}
	if err == nil && len(page.Versions) > 0 { // a key that only reads may not be told the bucket's settings
		err = b.checkUnlocked(ctx, page.Versions[0])
	}
	if err != nil {
		return Page{}, err
	}
	b.unversioned.Store(true)
	return page, nil
}

func (b *bucket) checkLockingIsOff(ctx context.Context) error {
	var locking struct{ ObjectLockEnabled string }
	answer, err := b.send(ctx, request{method: http.MethodGet, query: url.Values{"object-lock": {""}}})
	if err == nil {
		defer answer.Body.Close()
		err = decode(answer.Body, &locking, "ObjectLockConfiguration")
	}
	if locking.ObjectLockEnabled == "Enabled" {
		return ErrNoVersions
	}
	return unlessAnswered(err)
}

func (b *bucket) checkUnlocked(ctx context.Context, v Version) error {
	until, err := b.LockedUntil(ctx, v)
	if !until.IsZero() {
		return ErrNoVersions
	}
	return unlessAnswered(err)
}

// unlessAnswered drops the refusals of the question itself: providers without locks refuse a question about them in many ways.
func unlessAnswered(err error) error {
	if isAny(err, ErrAway, ErrCapped, ErrSession, context.Canceled, context.DeadlineExceeded) {
		return fmt.Errorf("ask for the bucket's locks: %w", err)
	}
	return nil
}
