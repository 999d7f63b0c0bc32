package sigv4

import (
	"bytes"
	"io"
	"slices"
	"strings"
	"testing"
)

const streamed = "the content"

// streamOf returns the body of a streamed upload, and a function that sends another in its place.
// That reports whether it was accepted, and fails if it then differs in what the form protects.
func streamOf(form string) ([]byte, func(*testing.T, []byte) bool) {
	r, now := minioStreamed(form, streamed)
	v := at(now)
	return must(io.ReadAll(r.Body)), func(t *testing.T, wire []byte) bool {
		r.Body = io.NopCloser(bytes.NewReader(wire))
		q, got, err := serve(v, r)
		if err != nil {
			if _, again := q.Body.Read(make([]byte, 1)); again != err.(*Error) {
				t.Fatalf("%v, and then %v", err, again)
			}
			return false
		}
		if len(got) != len(streamed) || form != unsignedTrailer && got != streamed || form == signedTrailer && q.Trailer(trailerName) != trailerValue {
			t.Fatalf("%s: accepted %q", form, wire)
		}
		return true
	}
}

func TestDamagedStreamNeverEnds(t *testing.T) {
	for _, form := range []string{signedChunks, signedTrailer, unsignedTrailer} {
		wire, accepts := streamOf(form)
		if !accepts(t, wire) || accepts(t, slices.Concat(wire, []byte("more\r\n"))) {
			t.Errorf("%s: the end is not where the client put it", form)
		}
		for i := range len(bytes.TrimRight(wire, "\r\n")) {
			if accepts(t, wire[:i]) {
				t.Errorf("%s: accepted the first %d bytes", form, i)
			}
			flipped := slices.Clone(wire)
			flipped[i] ^= 1
			if accepts(t, flipped) && form != unsignedTrailer {
				t.Errorf("%s: accepted a change of byte %d", form, i)
			}
		}
	}
}

func TestUnsignedChunks(t *testing.T) {
	const end = "0\r\nx-amz-checksum-crc32:AAAAAQ==\r\n\r\n"
	for wire, want := range map[string]string{
		"1\r\na\r\n1\r\nb\r\n" + end:                        "",
		"1\r\nab\r\n" + end:                                 "400 IncompleteBody",
		"-1\r\n" + end:                                      "400 IncompleteBody",
		"7fffffffffffffff\r\nab":                            "400 IncompleteBody",
		strings.Repeat("0", maxLine) + "2\r\nab\r\n" + end:  "400 IncompleteBody",
		"2\r\nab\r\n0\r\n\r\n":                              "400 MalformedTrailerError",
		"2\r\nab\r\n" + end + "x-amz-acl:public-read\r\n":   "400 MalformedTrailerError",
		"2\r\nab\r\n" + end + strings.Repeat("\n", maxLine): "400 MalformedTrailerError",
	} {
		q, got, err := serve(at(exampleTime), awsSigned(newRequest("PUT", objectURL("k"), wire, "X-Amz-Trailer", trailerName), unsignedTrailer))
		wantCode(t, err, want)
		if err == nil && (got != "ab" || q.Length != -1 || q.Trailer(trailerName) != trailerValue) {
			t.Errorf("%q, %+v", got, q)
		}
	}
}

func FuzzChunks(f *testing.F) {
	var forms []func(*testing.T, []byte) bool
	for _, form := range []string{signedChunks, signedTrailer, unsignedTrailer} {
		wire, accepts := streamOf(form)
		f.Add(wire)
		forms = append(forms, accepts)
	}
	f.Fuzz(func(t *testing.T, wire []byte) {
		for _, accepts := range forms {
			accepts(t, wire)
		}
	})
}
