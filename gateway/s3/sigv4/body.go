package sigv4

import (
	"bufio"
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"hash"
	"io"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
)

// The header that says how the payload is protected, and its values other than a hash.
const (
	contentSHA256 = "X-Amz-Content-Sha256"

	unsignedPayload = "UNSIGNED-PAYLOAD"
	unsignedTrailer = "STREAMING-UNSIGNED-PAYLOAD-TRAILER"
	signedChunks    = "STREAMING-AWS4-HMAC-SHA256-PAYLOAD"
	signedTrailer   = "STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER"
)

// emptyPayload is the SHA-256 hash of no bytes.
const emptyPayload = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"

// omitsPayload reports whether the request is signed in its header, and does not say how its body is protected.
func (q *Request) omitsPayload() bool {
	return q.Header.Get(contentSHA256) == "" && q.Header.Get("Authorization") != ""
}

func (q *Request) payload() string {
	if q.omitsPayload() {
		return emptyPayload
	}
	return cmp.Or(q.Header.Get(contentSHA256), unsignedPayload)
}

// openBody sets Body and Length. The chain is nil for an anonymous request.
func (q *Request) openBody(r *http.Request, chain *signatureChain) error {
	q.Header = withoutChunkedEncoding(q.Header)
	payload, trailer := q.payload(), strings.ToLower(q.Header.Get("X-Amz-Trailer"))
	length, err := decodedLength(q.Header)
	body := cmp.Or[io.Reader](r.Body, http.NoBody)
	switch {
	case err != nil:
		return err
	case trailer != "" && payload != unsignedTrailer && payload != signedTrailer:
		return badRequest("InvalidRequest", "The header x-amz-trailer needs a streamed payload with a trailer.")
	case payload == unsignedTrailer:
		chain = nil
	case payload == signedChunks || payload == signedTrailer:
		if chain == nil {
			return badRequest("InvalidRequest", "Signed chunks need a signed request.")
		}
	case length >= 0 && length != r.ContentLength:
		return badRequest("InvalidRequest", "The header x-amz-decoded-content-length needs a streamed payload.")
	default:
		return q.openPlain(body, r.ContentLength)
	}
	q.chunks = &chunkReader{
		from: bufio.NewReaderSize(body, maxLine), chain: chain, hash: sha256.New(),
		trailerName: trailer, trailerSigned: payload == signedTrailer,
	}
	q.Body, q.Length = &bodyReader{from: q.chunks, length: length}, length
	return nil
}

func (q *Request) openPlain(from io.Reader, length int64) error {
	body := &bodyReader{from: from, length: length}
	if payload := q.payload(); payload != unsignedPayload {
		want, err := hex.DecodeString(payload)
		if err != nil || len(want) != sha256.Size {
			return badRequest("InvalidArgument", "x-amz-content-sha256 must be a SHA-256 hash, %s, %s, %s or %s.",
				unsignedPayload, unsignedTrailer, signedChunks, signedTrailer)
		}
		body.hash, body.want = sha256.New(), want
	}
	q.Body, q.Length = body, length
	return nil
}

// decodedLength returns -1 if the header is absent.
func decodedLength(h http.Header) (int64, error) {
	text := h.Get("X-Amz-Decoded-Content-Length")
	if text == "" {
		return -1, nil
	}
	length, err := strconv.ParseUint(text, 10, 63)
	if err != nil {
		return 0, badRequest("InvalidArgument", "x-amz-decoded-content-length must be a number of bytes.")
	}
	return int64(length), nil
}

// withoutChunkedEncoding returns h or a copy. The encoding aws-chunked describes the transfer, not the object.
func withoutChunkedEncoding(h http.Header) http.Header {
	const name, chunked = "Content-Encoding", "aws-chunked"
	all := strings.Join(h[name], ",")
	if !strings.Contains(strings.ToLower(all), chunked) {
		return h
	}
	rest := slices.DeleteFunc(strings.Split(all, ","), func(s string) bool { return strings.EqualFold(strings.TrimSpace(s), chunked) })
	h = maps.Clone(h)
	h.Del(name)
	if len(rest) > 0 {
		h.Set(name, strings.TrimSpace(strings.Join(rest, ",")))
	}
	return h
}

// bodyReader checks a payload's length and hash before it reports the end. Its first error is final.
type bodyReader struct {
	from   io.Reader
	length int64     // -1 if unknown
	hash   hash.Hash // nil if no hash was given
	want   []byte

	read int64
	err  error
}

func (b *bodyReader) Read(p []byte) (n int, err error) {
	if b.err != nil {
		return 0, b.err
	}
	n, b.err = b.from.Read(p)
	b.read += int64(n)
	if b.hash != nil {
		b.hash.Write(p[:n])
	}
	switch {
	case b.length >= 0 && b.read > b.length:
		n, b.err = 0, incompleteBody()
	case b.err == io.EOF && b.read < b.length, errors.Is(b.err, io.ErrUnexpectedEOF):
		b.err = incompleteBody()
	case b.err == io.EOF && b.hash != nil && !bytes.Equal(b.hash.Sum(nil), b.want):
		b.err = badRequest("XAmzContentSHA256Mismatch", "The body does not have the hash that x-amz-content-sha256 gives.")
	}
	return n, b.err
}
