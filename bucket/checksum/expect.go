package checksum

import (
	"cmp"
	"fmt"
	"net/http"
	"strings"
)

// Expected is what a request promises of its body.
type Expected struct {
	MD5      Sum  // from Content-MD5, or zero
	Kind     Kind // what to compute; if it is None, the caller may choose one
	Sum      Sum  // from a header, or zero
	Trailing bool // a trailer brings the sum
}

// Expect reads the headers of a request, or the fields of a form.
func Expect(h http.Header) (e Expected, err error) {
	if values := h.Values("Content-Md5"); values != nil {
		if e.MD5, err = Parse(MD5, strings.Join(values, ",")); err != nil || e.MD5.Parts > 0 {
			return Expected{}, fmt.Errorf("%w: it must be 16 bytes in Base64", ErrInvalidMD5)
		}
	}
	if e.Sum, err = FromHeader(h); err != nil {
		return Expected{}, err
	}
	named, err := ParseKind(cmp.Or(h.Get("X-Amz-Sdk-Checksum-Algorithm"), h.Get("X-Amz-Checksum-Algorithm")))
	if err != nil {
		return Expected{}, err
	}
	trailing := None
	if name := strings.Join(h.Values("X-Amz-Trailer"), ","); name != "" {
		if trailing, err = kindOfHeader(name); err != nil {
			return Expected{}, err
		}
		if e.Sum.Kind != None && e.Sum.Kind != trailing {
			return Expected{}, severalSums()
		}
	}
	e.Kind, e.Trailing = cmp.Or(e.Sum.Kind, trailing, named), trailing != None
	return e, nil
}

// FromHeader returns the one sum among the headers, or the zero Sum. A value that no content can have
// is ErrMismatch.
func FromHeader(h http.Header) (sum Sum, err error) {
	for name, values := range h {
		if !carriesSum(name) {
			continue
		}
		kind, err := kindOfHeader(name)
		if err != nil {
			return Sum{}, err
		}
		if sum.Kind != None || len(values) != 1 {
			return Sum{}, severalSums()
		}
		if sum, err = Parse(kind, values[0]); err != nil {
			return Sum{}, fmt.Errorf("%w: %.100q is not a %s checksum in Base64", ErrMismatch, values[0], kind)
		}
	}
	return sum, nil
}

func carriesSum(header string) bool {
	rest, ok := strings.CutPrefix(header, "X-Amz-Checksum-")
	return ok && rest != "Algorithm" && rest != "Mode" && rest != "Type"
}

func kindOfHeader(header string) (Kind, error) {
	name, ok := strings.CutPrefix(strings.ToLower(header), headerPrefix)
	if !ok || name == "" {
		return None, fmt.Errorf("%w: %.60q does not name a checksum", ErrInvalid, header)
	}
	return ParseKind(name)
}

func severalSums() error {
	return fmt.Errorf("%w: a request may have only one x-amz-checksum- value", ErrInvalid)
}
