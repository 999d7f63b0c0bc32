package checksum

import (
	"crypto/md5"
	"fmt"
	"hash"
	"io"
)

// Reader computes a body's checksums, and returns io.EOF only if they are the expected ones.
// Its first error is final.
type Reader struct {
	body     io.Reader
	expected Expected
	trailer  func(name string) string

	md5, other hash.Hash // other is nil for None and MD5
	err        error
}

// NewReader returns a Reader. It calls trailer, which may be nil, after body has returned io.EOF.
func NewReader(body io.Reader, e Expected, trailer func(name string) string) *Reader {
	r := &Reader{body: body, expected: e, trailer: trailer, md5: md5.New()}
	if e.Kind != MD5 {
		r.other = e.Kind.New()
	}
	return r
}

func (r *Reader) Read(p []byte) (n int, err error) {
	if r.err != nil {
		return 0, r.err
	}
	n, r.err = r.body.Read(p)
	r.md5.Write(p[:n])
	if r.other != nil {
		r.other.Write(p[:n])
	}
	if r.err == io.EOF {
		if err := r.verify(); err != nil {
			r.err = err
		}
	}
	return n, r.err
}

// MD5 returns the MD5 digest of what was read.
func (r *Reader) MD5() [md5.Size]byte { return [md5.Size]byte(r.md5.Sum(nil)) }

// Sum returns the checksum of what was read, of the expected kind.
func (r *Reader) Sum() Sum {
	switch {
	case r.expected.Kind == MD5:
		return Sum{Kind: MD5, Digest: string(r.md5.Sum(nil))}
	case r.other != nil:
		return Sum{Kind: r.expected.Kind, Digest: string(r.other.Sum(nil))}
	}
	return Sum{}
}

func (r *Reader) verify() error {
	e, sum := r.expected, r.Sum()
	if e.MD5.Kind != None && e.MD5.Digest != string(r.md5.Sum(nil)) {
		return fmt.Errorf("%w: the body does not match Content-MD5", ErrMismatch)
	}
	if e.Sum.Kind != None && e.Sum != sum {
		return fmt.Errorf("%w: the body does not match the header %s", ErrMismatch, e.Sum.Kind.Header())
	}
	if !e.Trailing {
		return nil
	}
	name := e.Kind.Header()
	if r.trailer == nil || r.trailer(name) == "" {
		return fmt.Errorf("%w: the trailer %s is missing", ErrInvalid, name)
	}
	if r.trailer(name) != sum.String() {
		return fmt.Errorf("%w: the body does not match the trailer %s", ErrMismatch, name)
	}
	return nil
}
