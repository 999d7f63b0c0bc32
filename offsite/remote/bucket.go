package remote

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"
)

const (
	lockModeHeader = "X-Amz-Object-Lock-Mode"
	compliance     = "COMPLIANCE"
)

// bucket is a Provider that speaks S3.
type bucket struct {
	at       Address
	key      Credentials
	locked   bool // see Options.Locked
	line     *line
	throttle throttle

	// What the provider's answers have shown.
	route       atomic.Pointer[route]
	unversioned atomic.Bool // it lists no versions, and has no locks
	listsIDs    atomic.Pointer[bool]
}

func openBucket(a Address, c Credentials, o Options) (*bucket, error) {
	if !c.IsComplete() {
		return nil, ErrNoCredentials
	}
	b := &bucket{at: a, key: c, locked: o.Locked, line: newLine(c.Authority.roots(), o), throttle: newThrottle(o.Upload)}
	first := newRoute(a, c.Region)
	b.route.Store(&first)
	return b, nil
}

func (b *bucket) Close() error {
	b.line.transport.CloseIdleConnections()
	return nil
}

// about returns a request for one version.
func (b *bucket) about(method string, v Version) request {
	q := request{method: method, key: b.at.prefix + v.Name, query: url.Values{}, header: http.Header{}}
	if v.ID != "" {
		q.query.Set("versionId", v.ID)
	}
	return q
}

// change sends a request of whose answer only the header counts.
func (b *bucket) change(ctx context.Context, q request) (http.Header, error) {
	answer, err := b.send(ctx, q)
	if err != nil {
		return nil, err
	}
	p, err := readAnswer(answer)
	if late := refusalIn(answer, p); late.Code != "" {
		return nil, late.explain(b.at, q)
	}
	return answer.Header, err
}

func (b *bucket) Put(ctx context.Context, name string, content []byte, lockUntil time.Time) (Version, error) {
	q := b.about(http.MethodPut, Version{Name: name})
	q.body = content
	q.header.Set("Content-Type", "application/octet-stream")
	if !lockUntil.IsZero() {
		if err := b.checkClock(ctx); err != nil {
			return Version{}, err
		}
		q.header.Set(lockModeHeader, compliance)
		q.header.Set("X-Amz-Object-Lock-Retain-Until-Date", lockUntil.UTC().Format(time.RFC3339))
	}
	h, err := b.change(ctx, q)
	if err != nil {
		return Version{}, err
	}
	v := Version{Name: name, ID: versionID(h.Get("X-Amz-Version-Id")), Size: int64(len(content)), ETag: strings.Trim(h.Get("ETag"), `"`)}
	if v.ID == "" || b.locked || !lockUntil.IsZero() {
		return v, nil
	}
	return b.asListed(ctx, v)
}

// asListed drops the ID of an upload without a lock if listings show none. R2 and Garage give out IDs, and keep no versions.
func (b *bucket) asListed(ctx context.Context, v Version) (Version, error) {
	if b.listsIDs.Load() == nil {
		page, err := b.Page(ctx, v.Name, "")
		if err != nil {
			return Version{}, err
		}
		for _, listed := range page.Versions {
			if hasID := listed.ID != ""; listed.Name == v.Name && (hasID || b.listsIDs.Load() == nil) {
				b.listsIDs.Store(&hasID)
			}
		}
	}
	if lists := b.listsIDs.Load(); b.unversioned.Load() || lists != nil && !*lists {
		v.ID = ""
	}
	return v, nil
}

// versionID returns "" for the version that a bucket without versioning shows in its listings.
func versionID(id string) string {
	if id == "null" {
		return ""
	}
	return id
}

// checkClock compares the clocks before a date is fixed for good.
func (b *bucket) checkClock(ctx context.Context) error {
	if b.line.now != nil && !b.line.answered.Load() {
		_, err := b.change(ctx, request{method: http.MethodHead}) // any answer has the provider's time
		if !b.line.answered.Load() {
			return err
		}
	}
	if skew := time.Duration(b.line.skew.Load()).Abs(); skew > MaxSkew {
		return fmt.Errorf("%w by %s", ErrClock, skew.Round(time.Minute))
	}
	return nil
}

func (b *bucket) Get(ctx context.Context, v Version, offset, length int64) (io.ReadCloser, error) {
	q := b.about(http.MethodGet, v)
	switch {
	case length != ToEnd:
		q.header.Set("Range", fmt.Sprintf("bytes=%d-%d", offset, offset+length-1))
	case offset > 0:
		q.header.Set("Range", fmt.Sprintf("bytes=%d-", offset))
	}
	answer, err := b.send(ctx, q)
	if errors.Is(err, errBadRange) {
		return http.NoBody, nil // as a file that is cut short
	}
	if err != nil {
		return nil, err
	}
	if !isObject(answer, v) {
		refused, err := readRefusal(answer)
		return nil, cmp.Or(err, refused.explain(b.at, q))
	}
	return rangeOf(ctx, answer, offset, length)
}

// isObject does not take an error under status 200 for a damaged object.
func isObject(answer *http.Response, v Version) bool {
	if answer.Header.Get("ETag") != "" || answer.StatusCode == http.StatusPartialContent {
		return true
	}
	hasOtherSize := v.Size > 0 && answer.ContentLength >= 0 && answer.ContentLength != v.Size
	isWhole := answer.Header.Get("Content-Range") == ""
	isOther := isWhole && hasOtherSize
	return !isOther && !strings.Contains(answer.Header.Get("Content-Type"), "xml")
}

type onlyRangesKey struct{}

// OnlyRanges returns a context whose reads fail with ErrNoRanges where they would download all that precedes their range.
func OnlyRanges(ctx context.Context) context.Context {
	return context.WithValue(ctx, onlyRangesKey{}, true)
}

// rangeOf also copes with a server that ignores the range.
func rangeOf(ctx context.Context, answer *http.Response, offset, length int64) (io.ReadCloser, error) {
	if answer.StatusCode != http.StatusPartialContent && answer.Header.Get("Content-Range") == "" {
		if offset > 0 && ctx.Value(onlyRangesKey{}) != nil {
			answer.Body.Close()
			return nil, ErrNoRanges
		}
		if _, err := io.CopyN(io.Discard, answer.Body, offset); err != nil && err != io.EOF {
			answer.Body.Close()
			return nil, err
		}
	}
	if length == ToEnd {
		return answer.Body, nil
	}
	return struct {
		io.Reader
		io.Closer
	}{io.LimitReader(answer.Body, length), answer.Body}, nil
}

func (b *bucket) LockedUntil(ctx context.Context, v Version) (time.Time, error) {
	var retention struct {
		Mode            string
		RetainUntilDate time.Time
	}
	q := b.about(http.MethodGet, v)
	q.query.Set("retention", "")
	answer, err := b.send(ctx, q)
	if errors.Is(err, ErrNoLocks) {
		return time.Time{}, nil
	}
	if err == nil {
		defer answer.Body.Close()
		err = decode(answer.Body, &retention, "Retention", "ObjectLockRetention")
	}
	if err != nil || retention.Mode != compliance { // a key can lift a lock in governance mode
		return time.Time{}, err
	}
	return retention.RetainUntilDate, nil
}

func (b *bucket) Lock(ctx context.Context, v Version, until time.Time) error {
	if err := b.checkClock(ctx); err != nil {
		return err
	}
	q := b.about(http.MethodPut, v)
	q.query.Set("retention", "")
	q.body = fmt.Appendf(nil, "<Retention><Mode>%s</Mode><RetainUntilDate>%s</RetainUntilDate></Retention>", compliance, until.UTC().Format(time.RFC3339))
	_, err := b.change(ctx, q)
	return err
}

func (b *bucket) Delete(ctx context.Context, v Version) error {
	if _, err := b.change(ctx, b.about(http.MethodDelete, v)); !errors.Is(err, ErrNotFound) {
		return err
	}
	return nil
}
