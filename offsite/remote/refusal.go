package remote

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/xml"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"holdfast/internal/visible"
)

// This file turns a provider's failures into the refusals of a Store. Only the provider's own word makes an object absent.

// maxMessage is how much of a provider's message is shown.
const maxMessage = 200

// errNotImplemented is a provider's answer to a kind of request that it does not know.
var errNotImplemented = fmt.Errorf("%w: it does not know this request", ErrAnswer)

// errBadRange is the answer to a read beyond an object's end.
var errBadRange = fmt.Errorf("%w: it refuses the range", ErrAnswer)

// lineError explains a request or a transfer that has no complete answer.
func lineError(ctx context.Context, host string, err error) error {
	var certificate *tls.CertificateVerificationError
	var call *net.OpError
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case errors.As(err, &certificate):
		return fmt.Errorf("%w: %w, at %s", ErrCertificate, certificate.Err, host)
	case errors.As(err, &call) && (call.Op == "dial" || call.Op == "proxyconnect"), errors.As(err, new(tls.RecordHeaderError)):
		return Setback{Reason: shown(innermost(err).Error()) + ", at " + host, Contact: Unconnected}
	}
	return Setback{Reason: "the connection broke (" + shown(innermost(err).Error()) + "), at " + host, Contact: Connected, mayBeDamage: true}
}

// innermost leaves out the URL and the names of system calls.
func innermost(err error) error {
	for errors.Unwrap(err) != nil {
		err = errors.Unwrap(err)
	}
	return err
}

func shown(foreign string) string { return visible.Text(fmt.Sprintf("%.*s", maxMessage, foreign)) }

// isSuccess does not take a web page, such as a notice of maintenance, for an object or for a receipt.
func isSuccess(answer *http.Response) bool {
	isPage := strings.HasPrefix(answer.Header.Get("Content-Type"), "text/html") && answer.ContentLength != 0 && answer.Header.Get("ETag") == ""
	return answer.StatusCode/100 == 2 && !isPage
}

// refusal is an answer that is no success. The exported fields are those of its XML. A plain text is the Message.
type refusal struct {
	Code, Message    string
	Region, Endpoint string

	host   string // that was called
	status int
	header http.Header
	bare   bool // it has no body
}

func readRefusal(answer *http.Response) (refusal, error) {
	p, err := readAnswer(answer)
	return refusalIn(answer, p), err
}

// refusalIn also reads a successful answer, since S3 may fail after it has sent its status. The Code is empty if it has not.
func refusalIn(answer *http.Response, body []byte) refusal {
	r := parseRefusal(answer.StatusCode, answer.Header, body)
	r.host = answer.Request.URL.Host
	return r
}

func parseRefusal(status int, header http.Header, body []byte) (r refusal) {
	if xml.Unmarshal(body, &r) != nil {
		r = refusal{}
	}
	if !bytes.ContainsRune(body, '<') {
		r.Message = string(bytes.TrimSpace(body))
	}
	r.status, r.header, r.bare = status, header, len(body) == 0
	r.Region = cmp.Or(r.Region, header.Get("X-Amz-Bucket-Region"))
	return r
}

// mentions looks for words in the code and the message, whatever their case, spaces and underscores.
func (r refusal) mentions(words ...string) bool {
	text := strings.ToLower(strings.NewReplacer(" ", "", "_", "", "-", "").Replace(r.Code + r.Message))
	return slices.ContainsFunc(words, func(word string) bool { return strings.Contains(text, word) })
}

func (r refusal) isRedirect() bool { return r.status/100 == 3 }

func (r refusal) wantsVirtualHost() bool {
	return r.mentions("pathstyledomainforbidden", "secondleveldomainforbidden", "virtualhost", "virtualstyle")
}

func (r refusal) isNotImplemented() bool {
	return r.Code == "NotImplemented" || r.status == http.StatusNotImplemented
}

// isCap leaves a quota of requests a second to isPassing.
func (r refusal) isCap() bool {
	isQuota := r.mentions("quota", "storagelimit", "bandwidthlimit", "uploadlimit") && !r.isPassing()
	return isQuota || r.mentions("capexceeded") || r.status == http.StatusPaymentRequired || r.status == http.StatusInsufficientStorage
}

// isThrottling is false for MinIO's answer about a damaged object, which also asks the client to slow down.
func (r refusal) isThrottling() bool {
	isBusy := r.mentions("slowdown", "throttl", "requestlimitexceeded", "toomanyrequests", "requestrate")
	asksToWait := isBusy || r.status == http.StatusTooManyRequests || r.header.Get("Retry-After") != ""
	return asksToWait && !r.mentions("unreadable")
}

// isPassing reports throttling, a server's error, or an answer by something that stands in for the provider.
func (r refusal) isPassing() bool {
	codes := []string{"RequestTimeout", "OperationAborted", "IncompleteBody", "InternalError", "ServiceUnavailable"}
	isProviders := r.Code != "" || r.bare && r.header.Get("X-Amz-Request-Id") != ""
	isStandIn := !isProviders && (r.status == http.StatusNotFound || r.status < http.StatusBadRequest)
	isBusy := r.isThrottling() || r.status == http.StatusRequestTimeout
	isBroken := r.status >= http.StatusInternalServerError && !r.isNotImplemented()
	return isBusy || isBroken || isStandIn || slices.Contains(codes, r.Code)
}

// pause returns what Retry-After asks for, as seconds or as a date of the provider's clock.
func (r refusal) pause() time.Duration {
	text := strings.TrimSpace(r.header.Get("Retry-After"))
	if seconds, err := strconv.ParseUint(text, 10, 32); err == nil {
		return time.Duration(seconds) * time.Second
	}
	until, err := http.ParseTime(text)
	if err != nil {
		return 0
	}
	now, err := http.ParseTime(r.header.Get("Date"))
	if err != nil {
		now = time.Now()
	}
	return max(0, until.Sub(now))
}

// movedTo returns the address that a refusal points to, if it does.
func (r refusal) movedTo(at Address, q request) (to Address, ok bool) {
	target, err := url.Parse(r.header.Get("Location"))
	isOurs := err == nil && target.Host != "" && (r.Code != "" || strings.Contains(target.Host+target.Path, at.bucket))
	switch {
	case q.key == "" && r.Code == "NoSuchKey" && !at.inHost && bucketIn(at.host) != "": // our bucket's name was taken for an object's
		to = at.outOfHost()
	case r.isRedirect() && isOurs:
		to = at.at(target.Host)
		to.plain = at.plain && target.Scheme != "https"
	case r.isRedirect() && r.Endpoint != "":
		to = at.at(r.Endpoint)
	}
	to, err = ParseAddress(to.String())
	return to, err == nil && to.IsBucket() && to != at
}

// explain returns the error of a Store for the refusal of a request.
func (r refusal) explain(at Address, q request) error {
	if to, ok := r.movedTo(at, q); ok {
		return Moved{to}
	}
	said := shown(cmp.Or(r.Message, r.Code, http.StatusText(r.status)))
	switch {
	case r.isCap():
		return fmt.Errorf("%w (%s)", ErrCapped, said)
	case r.isPassing():
		return r.setback(said)
	}
	switch kind := r.kind(q); {
	case kind == nil:
		return fmt.Errorf("%w: status %d (%s), at %s", ErrAnswer, r.status, said, r.host)
	case errors.Is(kind, ErrRefused) && r.Code == "":
		return fmt.Errorf("%w (%s), or a proxy refuses the request: %w, at %s", kind, said, errUnsigned, r.host)
	default:
		return fmt.Errorf("%w (%s)", kind, said)
	}
}

func (r refusal) setback(said string) Setback {
	s := Setback{Reason: fmt.Sprintf("status %d (%s), at %s", r.status, said, r.host), Contact: Connected, mayBeDamage: !r.isThrottling()}
	s.saysUnreadable = r.mentions("unreadable")
	if r.isThrottling() {
		s.Pause = r.pause()
	}
	if r.Code != "" || r.status == http.StatusTooManyRequests || s.Pause > 0 {
		s.Contact = Answered
	} else {
		s.Reason = fmt.Sprintf("status %d, and %v, at %s", r.status, errUnsigned, r.host)
	}
	return s
}

// kind returns nil for an answer that no caller can act on. Providers differ in how they speak of locks.
func (r refusal) kind(q request) error {
	aboutLocks, isObject := r.mentions("objectlock", "worm"), q.key != ""
	readsLock := q.method == http.MethodGet && q.isAboutLocks()
	switch {
	case r.Code == "RequestTimeTooSkewed":
		return ErrClock
	case r.Code == "NoSuchBucket":
		return ErrNoBucket
	case r.Code == "InvalidObjectState":
		return ErrArchived
	case r.status == http.StatusRequestedRangeNotSatisfiable:
		return errBadRange
	case r.Code == "NoSuchObjectLockConfiguration" || r.Code == "ObjectLockConfigurationNotFoundError" || r.isNotImplemented() && q.isAboutLocks():
		return ErrNoLocks
	case r.isNotImplemented() || !isObject && r.status == http.StatusMethodNotAllowed:
		return errNotImplemented
	case aboutLocks && r.mentions("protected"):
		return ErrLocked
	case aboutLocks && r.status == http.StatusBadRequest, readsLock && r.Code == "InvalidRequest": // some servers give no reason
		return ErrNoLocks
	case isObject && (r.status == http.StatusNotFound || r.Code == "MethodNotAllowed"): // the latter is a delete marker's
		return ErrNotFound
	case r.status == http.StatusForbidden || r.status == http.StatusUnauthorized:
		return ErrRefused
	}
	return nil
}
