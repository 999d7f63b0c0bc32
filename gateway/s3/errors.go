package s3

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"holdfast/bucket"
	"holdfast/bucket/checksum"
	"holdfast/bucket/prefixquota"
	"holdfast/bucket/table"
	"holdfast/gateway/s3/sigv4"
)

// QuotaExceeded is the Code of a request that a quota has refused.
const QuotaExceeded = "QuotaExceeded"

func refuse(status int, code, format string, args ...any) error {
	return &sigv4.Error{Status: status, Code: code, Message: fmt.Sprintf(format, args...)}
}

func denied() error { return refuse(http.StatusForbidden, "AccessDenied", "Access Denied") }

func invalidArgument(format string, args ...any) error {
	return refuse(http.StatusBadRequest, "InvalidArgument", format, args...)
}

func invalidRequest(format string, args ...any) error {
	return refuse(http.StatusBadRequest, "InvalidRequest", format, args...)
}

func malformed(format string, args ...any) error {
	return refuse(http.StatusBadRequest, "MalformedXML", format, args...)
}

// spell returns an error as S3 spells it. The text of an unknown error stays with the gateway.
func spell(err error) *sigv4.Error {
	if e, ok := errors.AsType[*sigv4.Error](err); ok {
		return e
	}
	for _, known := range []struct {
		err    error
		status int
		code   string
	}{
		{bucket.ErrNoKey, http.StatusNotFound, "NoSuchKey"},
		{bucket.ErrNoBucket, http.StatusNotFound, "NoSuchBucket"},
		{bucket.ErrNoVersion, http.StatusNotFound, "NoSuchVersion"},
		{bucket.ErrNoUpload, http.StatusNotFound, "NoSuchUpload"},
		{bucket.ErrName, http.StatusBadRequest, "InvalidBucketName"},
		{bucket.ErrKey, http.StatusBadRequest, "InvalidArgument"},
		{bucket.ErrVersionID, http.StatusBadRequest, "InvalidArgument"},
		{bucket.ErrNoLocking, http.StatusBadRequest, "InvalidRequest"},
		{bucket.ErrPart, http.StatusBadRequest, "InvalidPart"},
		{bucket.ErrPartOrder, http.StatusBadRequest, "InvalidPartOrder"},
		{bucket.ErrPartSize, http.StatusBadRequest, "EntityTooSmall"},
		{bucket.ErrLocked, http.StatusForbidden, "AccessDenied"},
		{bucket.ErrExists, http.StatusConflict, "BucketAlreadyExists"},
		{bucket.ErrNotEmpty, http.StatusConflict, "BucketNotEmpty"},
		{bucket.ErrVersioning, http.StatusConflict, "InvalidBucketState"},
		{bucket.ErrCondition, http.StatusPreconditionFailed, "PreconditionFailed"},
		{bucket.ErrChanged, http.StatusServiceUnavailable, "SlowDown"},
		{table.ErrFull, http.StatusInsufficientStorage, "InsufficientStorage"},
		{prefixquota.ErrExceeded, http.StatusForbidden, QuotaExceeded},
		{table.ErrQuota, http.StatusForbidden, QuotaExceeded},
		{table.ErrReadOnly, http.StatusForbidden, "AccessDenied"},
		{table.ErrLost, http.StatusInternalServerError, "DataLost"}, // never 404, on which a mirror would delete its copy
		{table.ErrRewinding, http.StatusServiceUnavailable, "ServiceUnavailable"},
		{table.ErrUnavailable, http.StatusServiceUnavailable, "ServiceUnavailable"},
		{table.ErrTooLarge, http.StatusBadRequest, "EntityTooLarge"},
		{context.Canceled, http.StatusServiceUnavailable, "ServiceUnavailable"},
		{context.DeadlineExceeded, http.StatusServiceUnavailable, "ServiceUnavailable"},
	} {
		if errors.Is(err, known.err) {
			return &sigv4.Error{Status: known.status, Code: known.code, Message: sentence(known.err)}
		}
	}
	return spellChecksum(err)
}

func spellChecksum(err error) *sigv4.Error {
	e := &sigv4.Error{Status: http.StatusBadRequest, Message: sentence(err)}
	switch {
	case errors.Is(err, checksum.ErrInvalidMD5):
		e.Code = "InvalidDigest"
	case errors.Is(err, checksum.ErrInvalid):
		e.Code = "InvalidRequest"
	case errors.Is(err, checksum.ErrMismatch):
		e.Code = "BadDigest"
	default:
		e.Status, e.Code, e.Message = http.StatusInternalServerError, "InternalError", "The request failed. The gateway's log has the cause."
	}
	return e
}

func sentence(err error) string {
	text := err.Error() + "."
	return strings.ToUpper(text[:1]) + text[1:]
}

// fail answers with an error.
func (c *call) fail(err error) {
	state := c.config.Store.State()
	if state.Unsure && (bucket.Missing(err) || errors.Is(err, bucket.ErrNoBucket)) { // a write that it has not seen may have made it
		err = table.ErrUnavailable
	}
	e := spell(err)
	if errors.Is(err, table.ErrFull) && state.Needs > 0 {
		e.Message += " " + sentence(errors.New(state.Shortage()))
	}
	isRead := c.request.Method == http.MethodGet || c.request.Method == http.MethodHead
	if isRead && errors.Is(err, bucket.ErrNoKey) && strings.HasPrefix(c.key, "/") {
		c.record.LeadingSlash = true
		e.Message += " The key begins with a slash, which MinIO drops and this server keeps. Try it without."
	}
	if advice := c.adviceOnFailure(e.Code); advice != "" {
		e.Message += " " + advice
	}
	c.record.Code = e.Code
	c.record.PrefixFull = errors.Is(err, prefixquota.ErrExceeded)
	if e.Status >= http.StatusInternalServerError {
		c.record.Err = err
	}
	d := document{text: []byte(xmlDeclaration)}
	d.open("Error") // without a namespace, as S3 has it
	d.add("Code", e.Code)
	d.add("Message", e.Message)
	d.add("Resource", escapePath(c.request.URL.Path))
	d.add("RequestId", c.record.ID)
	if err := c.send(e.Status, d.finish()); err != nil {
		c.record.Aborted = true
	}
}
