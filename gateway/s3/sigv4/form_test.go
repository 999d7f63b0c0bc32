package sigv4

import (
	"bytes"
	"encoding/base64"
	"io"
	"maps"
	"mime/multipart"
	"net/http"
	"slices"
	"strings"
	"testing"

	minio "github.com/minio/minio-go/v7/pkg/signer"
)

func formRequest(fields map[string]string, file string) *http.Request {
	var body bytes.Buffer
	w := multipart.NewWriter(&body)
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		must(0, w.WriteField(name, fields[name]))
	}
	must(io.WriteString(must(w.CreateFormFile("file", `C:\photos\a.jpg`)), file))
	must(0, w.Close())
	return newRequest("POST", "http://s3.test/bucket", body.String(), "Content-Type", w.FormDataContentType())
}

const testPolicy = `{"expiration": "2013-05-25T00:00:00Z", "conditions": [{"bucket": "bucket"}, ["StArTs-WiTh", "$KeY", "in/"],
	["starts-with", "$Content-Type", "image/"], ["content-length-range", 2, "100000"], ["eq", "$x-amz-meta-price", "\$5"],
	{"x-amz-algorithm": "AWS4-HMAC-SHA256"}, {"x-amz-date": "` + exampleStamp + `"}, {"x-amz-credential": "` + exampleScope + `"}]}`

func signedFields(policy string) map[string]string {
	encoded := base64.StdEncoding.EncodeToString([]byte(policy))
	return map[string]string{
		"key": "in/${filename}", "content-type": "image/png", "x-amz-meta-price": "$5", "policy": encoded,
		"x-amz-algorithm": algorithm, "x-amz-date": exampleStamp, "x-amz-credential": exampleScope,
		"x-amz-signature": minio.PostPresignSignatureV4(encoded, exampleTime, exampleSecret, "us-east-1"),
	}
}

func post(r *http.Request) (*Form, string, error) {
	f, err := at(exampleTime).ReadForm(r, "bucket", secrets)
	if err != nil {
		return nil, "", err
	}
	file, err := io.ReadAll(f.File)
	return f, string(file), err
}

func TestFormObeysItsPolicy(t *testing.T) {
	for _, c := range []struct{ field, value, want string }{
		{"x-ignore-me", "1", ""},
		{"bucket", "bucket", ""},
		{"bucket", "other", denied},
		{"key", "out/a", denied},
		{"key", "", "400 InvalidArgument"},
		{"KEY", "in/b", "400 InvalidArgument"},
		{"key", "in/" + strings.Repeat("k", maxKey), "400 KeyTooLongError"},
		{"acl", "public-read", denied},
		{"content-type", "image/png,text/html", denied},
		{"content-type", "image/png\r\nSet-Cookie: a", "400 InvalidArgument"},
		{"x-amz-meta-price", "$50", denied},
		{"x-amz-signature", hashOf(""), mismatch},
		{"x-amz-signature", "", "400 InvalidArgument"},
		{"x-amz-date", "today", "400 InvalidArgument"},
		{"policy", examplePolicy, mismatch},
		{"AWSAccessKeyId", exampleID, "400 InvalidRequest"},
		{"x-ignore-me", strings.Repeat("x", maxBeforeFile), "400 MaxPostPreDataLengthExceededError"},
	} {
		t.Run(c.field, func(t *testing.T) {
			fields := signedFields(testPolicy)
			fields[c.field] = c.value
			_, _, err := post(formRequest(fields, "file"))
			wantCode(t, err, c.want)
		})
	}
	for size, want := range map[int]string{1: "400 EntityTooSmall", 2: "", 100_000: "", 100_001: "400 EntityTooLarge"} {
		_, file, err := post(formRequest(signedFields(testPolicy), strings.Repeat("x", size)))
		if wantCode(t, err, want); err == nil && len(file) != size {
			t.Errorf("%d of %d bytes", len(file), size)
		}
	}
}

func TestPolicyDocuments(t *testing.T) {
	const invalid = "400 InvalidPolicyDocument"
	for _, c := range []struct{ from, to, want string }{
		{"05-25", "05-23", denied},
		{`{"bucket": "bucket"}, `, "", denied},
		{`"bucket"}`, `"other"}`, denied},
		{`{"bucket"`, `{"acl": "private"}, {"bucket"`, denied},
		{"expiration", "EXPIRATION", invalid},
		{"conditions", "CONDITIONS", invalid},
		{"T00:00:00Z", "", invalid},
		{`{"bucket": "bucket"}`, "{}", invalid},
		{"2, ", "", invalid},
		{"2, ", "-1, ", invalid},
		{"2, ", "100001, ", invalid},
		{`"eq"`, `"ne"`, invalid},
		{"$KeY", "key", invalid},
	} {
		_, _, err := post(formRequest(signedFields(strings.Replace(testPolicy, c.from, c.to, 1)), "file"))
		wantCode(t, err, c.want)
	}
}

func TestBrokenFormNeverEnds(t *testing.T) {
	r := formRequest(map[string]string{"key": "k"}, "the file")
	wire := must(io.ReadAll(r.Body))
	for i := range len(wire) + 1 {
		r.Body = io.NopCloser(bytes.NewReader(wire[:i]))
		f, file, err := post(r)
		if _, refusal := err.(*Error); err == nil && (file != "the file" || f.KeyID != "") || err != nil && (!refusal || i == len(wire)) {
			t.Errorf("%d of %d bytes: %q, %v", i, len(wire), file, err)
		}
	}
}

// FuzzPolicy checks that a policy is refused with a code, or never allows a field that it does not name.
func FuzzPolicy(f *testing.F) {
	f.Add(testPolicy)
	f.Add(string(must(base64.StdEncoding.DecodeString(examplePolicy))))
	f.Fuzz(func(t *testing.T, text string) {
		p, err := parsePolicy(base64.StdEncoding.EncodeToString([]byte(text)))
		if err != nil {
			wantCode(t, err, "400 InvalidPolicyDocument")
			return
		}
		fields := http.Header{"Unnamed-" + hashOf(text): {""}}
		for _, c := range p.conditions {
			fields[c.field] = []string{c.value}
		}
		wantCode(t, p.check(fields, p.expiration), denied)
		if p.size.least < 0 || p.size.least > p.size.most {
			t.Errorf("sizes %v", p.size)
		}
	})
}

func TestFormOfVersion2(t *testing.T) {
	policy := base64.StdEncoding.EncodeToString([]byte(`{"expiration": "2013-05-25T00:00:00Z", "conditions": [{"bucket": "bucket"}, {"key": "a"}]}`))
	for _, c := range []struct{ field, value, want string }{
		{"key", "a", ""},
		{"key", "b", denied},
		{"acl", "public-read", denied},
		{"signature", minio.PostPresignSignatureV2(policy, "another secret"), mismatch},
		{"signature", "", "400 InvalidArgument"},
		{"AWSAccessKeyId", "unknown", "403 InvalidAccessKeyId"},
	} {
		fields := map[string]string{"key": "a", "policy": policy, "AWSAccessKeyId": exampleID, "signature": minio.PostPresignSignatureV2(policy, exampleSecret)}
		fields[c.field] = c.value
		_, _, err := post(formRequest(fields, "file"))
		wantCode(t, err, c.want)
	}
}
