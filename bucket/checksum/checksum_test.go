package checksum

import (
	"encoding/hex"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/iotest"
)

func sumOf(k Kind, content string) Sum {
	h := k.New()
	h.Write([]byte(content))
	return Sum{Kind: k, Digest: string(h.Sum(nil))}
}

// TestKinds also fixes the stored numbers. The digests are the published ones, or their beginnings.
func TestKinds(t *testing.T) {
	vectors := []struct{ name, content, digest string }{
		{"CRC32", "123456789", "cbf43926"},
		{"CRC32C", "123456789", "e3069283"},
		{"CRC64NVME", "123456789", "ae8b14860a799888"},
		{"SHA1", "abc", "a9993e364706816a"},
		{"SHA256", "abc", "ba7816bf8f01cfea"},
		{"SHA512", "abc", "ddaf35a193617aba"},
		{"MD5", "abc", "900150983cd24fb0"},
		{"XXHASH64", "", "ef46db3751d8e999"},
		{"XXHASH3", "", "2d06800538d394c2"},
		{"XXHASH128", "", "99aa06d3014798d86001c324468d497f"},
	}
	for i, k := range Kinds() {
		v := vectors[i]
		sum := sumOf(k, v.content)
		if named, err := ParseKind(strings.ToLower(v.name)); err != nil || named != k || int(k) != i+1 {
			t.Errorf("%s is kind %d: %v", v.name, named, err)
		}
		if got := hex.EncodeToString([]byte(sum.Digest)); !strings.HasPrefix(got, v.digest) {
			t.Errorf("%s: %s", k, got)
		}
		for _, sum.Parts = range []int{0, 10_000} {
			if parsed, err := Parse(k, sum.String()); err != nil || parsed != sum {
				t.Errorf("%s %s: %v, %v", k, sum, parsed, err)
			}
		}
	}
	for _, text := range []string{"", "AAAA", "AAAAAA", "AAAAAA==-", "AAAAAA==-0", "AAAAAA==--1"} {
		if _, err := Parse(CRC32, text); !errors.Is(err, ErrInvalid) {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func TestCombine(t *testing.T) {
	pieces := []string{"a", "", strings.Repeat("long", 70_001), "\x00\x00", "end"}
	for _, k := range Kinds() {
		var parts []Part
		digests := ""
		for _, piece := range pieces {
			parts = append(parts, Part{sumOf(k, piece), int64(len(piece))})
			digests += sumOf(k, piece).Digest
		}
		composite := sumOf(k, digests)
		composite.Parts = len(parts)
		for typ, want := range map[Type]Sum{FullObject: sumOf(k, strings.Join(pieces, "")), Composite: composite} {
			allowed := typ == FullObject && k <= CRC64NVME || typ == Composite && k != CRC64NVME
			_, typeErr := k.MultipartType(typ.String())
			got, err := Combine(k, typ, parts)
			if (err == nil) != allowed || (typeErr == nil) != allowed || allowed && (got != want || got.Type() != typ) {
				t.Errorf("%s %s: %v, want %v: %v, %v", k, typ, got, want, err, typeErr)
			}
			if _, err := Combine(k, typ, append(parts, Part{Size: 1})); !errors.Is(err, ErrInvalid) {
				t.Errorf("%s %s: a part without a sum: %v", k, typ, err)
			}
		}
		if !composite.Matches(sumOf(k, digests)) || composite.Matches(Sum{k, composite.Digest, 1}) || composite.Matches(sumOf(k, "")) {
			t.Errorf("%s: Matches", k)
		}
	}
	for k, want := range map[Kind]Type{None: 0, CRC32: Composite, CRC64NVME: FullObject, SHA256: Composite} {
		if got, err := k.MultipartType(""); got != want || err != nil {
			t.Errorf("the default of %q is %q: %v", k, got, err)
		}
	}
}

func TestWrongBodyNeverEnds(t *testing.T) {
	type promise struct {
		headers []string
		trailer string
		want    error
	}
	const body = "the body"
	check := func(k Kind, p promise) {
		h := http.Header{"X-Amz-Checksum-Mode": {"ENABLED"}}
		for i := 0; i < len(p.headers); i += 2 {
			h.Add(p.headers[i], p.headers[i+1])
		}
		e, err := Expect(h)
		r := NewReader(iotest.DataErrReader(strings.NewReader(body)), e, func(string) string { return p.trailer })
		if err == nil {
			_, _ = io.ReadFull(r, make([]byte, len(body))) // drops an error that comes with the last bytes
			_, err = io.ReadAll(r)
		}
		if md5 := r.MD5(); !errors.Is(err, p.want) || err == nil && (r.Sum().Kind != k || string(md5[:]) != sumOf(MD5, body).Digest) {
			t.Errorf("%+v: %v, %v", p, r.Sum(), err)
		}
	}
	for _, k := range Kinds() {
		right, wrong, trailing := sumOf(k, body).String(), sumOf(k, "another").String(), []string{"x-amz-trailer", k.Header()}
		for _, p := range []promise{
			{[]string{k.Header(), right}, "", nil},
			{[]string{k.Header(), wrong}, "", ErrMismatch},
			{[]string{k.Header(), "bad"}, "", ErrMismatch},
			{[]string{k.Header(), right, k.Header(), wrong}, "", ErrInvalid},
			{[]string{"x-amz-sdk-checksum-algorithm", k.String()}, "", nil},
			{trailing, right, nil}, {trailing, wrong, ErrMismatch}, {trailing, "", ErrInvalid},
		} {
			check(k, p)
		}
	}
	for _, p := range []promise{
		{},
		{[]string{"content-md5", sumOf(MD5, body).String()}, "", nil},
		{[]string{"content-md5", sumOf(MD5, "").String()}, "", ErrMismatch},
		{[]string{"content-md5", ""}, "", ErrInvalidMD5},
		{[]string{"content-md5", "AAAA"}, "", ErrInvalidMD5},
		{[]string{"x-amz-checksum-blake3", "AAAA"}, "", ErrInvalid},
		{[]string{"x-amz-trailer", "x-amz-acl"}, "private", ErrInvalid},
		{[]string{CRC32.Header(), "AAAAAA==", CRC32C.Header(), "AAAAAA=="}, "", ErrInvalid},
		{[]string{CRC32.Header(), "AAAAAA==", "x-amz-trailer", SHA1.Header()}, "", ErrInvalid},
	} {
		check(None, p)
	}
}
