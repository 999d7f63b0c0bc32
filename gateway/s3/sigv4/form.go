package sigv4

import (
	"errors"
	"io"
	"math"
	"mime"
	"mime/multipart"
	"net/http"
	"strings"
	"time"
)

const (
	maxBeforeFile = 64 << 10 // bytes of a form, with those that the parser reads ahead
	maxKey        = 1024
)

// Form is an upload by POST whose policy allows it, apart from the file's size.
type Form struct {
	KeyID string // empty if the form is anonymous
	// Fields has the bucket, and the fields before the file except those that begin with x-ignore-.
	// The key is not empty, and ${filename} is replaced in it.
	Fields   http.Header
	Filename string
	// File returns io.EOF only if it is whole and has a size that the policy allows.
	File io.Reader
}

// ReadForm reads a form that was posted to a bucket up to its file, and checks its signature and policy.
// A refusal is an *Error.
func (v *Verifier) ReadForm(r *http.Request, bucket string, secrets Secrets) (*Form, error) {
	kind, parameters, err := mime.ParseMediaType(r.Header.Get("Content-Type"))
	if err != nil || kind != "multipart/form-data" {
		return nil, &Error{"PreconditionFailed", http.StatusPreconditionFailed, "A POST to a bucket must have the type multipart/form-data."}
	}
	f := &Form{Fields: http.Header{}}
	body := &io.LimitedReader{R: r.Body, N: maxBeforeFile}
	if err := f.readFields(multipart.NewReader(body, parameters["boundary"])); err != nil {
		if body.N == 0 {
			return nil, badRequest("MaxPostPreDataLengthExceededError", "The fields before the file may have %d KiB.", maxBeforeFile>>10)
		}
		return nil, formError(err)
	}
	body.N = math.MaxInt64
	if err := f.setTarget(bucket); err != nil {
		return nil, err
	}
	size := anySize()
	if f.isSigned() {
		if size, err = v.authorize(f, secrets); err != nil {
			return nil, err
		}
	}
	f.File = &fileReader{from: f.File, size: size}
	return f, nil
}

func (f *Form) readFields(parts *multipart.Reader) error {
	for {
		part, err := parts.NextRawPart()
		if err == io.EOF {
			return badRequest("InvalidArgument", "The form has no field named file.")
		}
		if err != nil {
			return err
		}
		name := http.CanonicalHeaderKey(part.FormName())
		if name == "File" {
			f.File, f.Filename = part, part.FileName()
			f.Filename = f.Filename[strings.LastIndexByte(f.Filename, '\\')+1:]
			return nil
		}
		value, err := io.ReadAll(part)
		freeText := name == "Key" || name == "Policy" || name == "Tagging"
		switch {
		case err != nil:
			return err
		case strings.HasPrefix(name, "X-Ignore-"):
		case f.Fields[name] != nil:
			return badRequest("InvalidArgument", "The form has the field %.100q twice.", part.FormName())
		case !freeText && !validHeader(name, string(value)):
			return badRequest("InvalidArgument", "The field %.100q is not valid as a header.", part.FormName())
		default:
			f.Fields.Set(name, string(value))
		}
	}
}

// setTarget gives the fields bucket and key the values that the policy must allow.
func (f *Form) setTarget(bucket string) error {
	key := f.Fields.Get("Key")
	if len(key) <= maxKey { // bounds the result
		key = strings.ReplaceAll(key, "${filename}", f.Filename)
	}
	switch named := f.Fields.Get("Bucket"); {
	case key == "":
		return badRequest("InvalidArgument", "The form needs a field named key, before the file.")
	case len(key) > maxKey:
		return badRequest("KeyTooLongError", "A key may have %d bytes.", maxKey)
	case named != "" && named != bucket:
		return forbidden("AccessDenied", "The form names another bucket than the URL.")
	}
	f.Fields.Set("Key", key)
	f.Fields.Set("Bucket", bucket)
	return nil
}

func (f *Form) isSigned() bool {
	for _, name := range []string{"Policy", "X-Amz-Signature", "X-Amz-Credential", "AWSAccessKeyId", "Signature"} {
		if f.Fields.Values(name) != nil {
			return true
		}
	}
	return false
}

// authorize sets the form's KeyID, and returns the sizes that its policy allows.
func (v *Verifier) authorize(f *Form, secrets Secrets) (sizeRange, error) {
	id, err := v.authenticateForm(f.Fields, secrets)
	if err != nil {
		return sizeRange{}, err
	}
	p, err := parsePolicy(f.Fields.Get("Policy"))
	if err != nil {
		return sizeRange{}, err
	}
	f.KeyID = id
	return p.size, p.check(f.Fields, v.config.Now())
}

func (v *Verifier) authenticateForm(fields http.Header, secrets Secrets) (id string, err error) {
	if fields.Get(version2ID) != "" && fields.Get("X-Amz-Algorithm") == "" {
		return authenticateForm2(fields, secrets)
	}
	cred, err := formCredential(fields)
	if err != nil {
		return "", err
	}
	encoded, signature := fields.Get("Policy"), fields.Get("X-Amz-Signature")
	return cred.id, v.keys.authenticate(cred, secrets, func(key digest) bool { return matches(sign(key[:], []byte(encoded)), signature) })
}

func formCredential(fields http.Header) (credential, error) {
	if named := fields.Get("X-Amz-Algorithm"); fields.Get("AWSAccessKeyId") != "" || named != "" && named != algorithm {
		return credential{}, unsupportedMechanism()
	}
	for _, name := range []string{"policy", "x-amz-algorithm", "x-amz-credential", "x-amz-date", "x-amz-signature"} {
		if fields.Get(name) == "" {
			return credential{}, badRequest("InvalidArgument", "A signed form needs a field named %s, before the file.", name)
		}
	}
	stamp := fields.Get("X-Amz-Date")
	if _, err := time.Parse(timeLayout, stamp); err != nil {
		return credential{}, badRequest("InvalidArgument", "The field x-amz-date must have the form YYYYMMDDTHHMMSSZ.")
	}
	if err := refuseToken(fields); err != nil {
		return credential{}, err
	}
	return parseCredential(fields.Get("X-Amz-Credential"), stamp, "InvalidArgument")
}

func formError(err error) error {
	if _, refused := errors.AsType[*Error](err); refused {
		return err
	}
	return badRequest("MalformedPOSTRequest", "The body is not complete and well-formed multipart/form-data.")
}

// fileReader checks a file's size before it reports the end. Its first error is final.
type fileReader struct {
	from io.Reader
	size sizeRange
	read int64
	err  error
}

func (f *fileReader) Read(p []byte) (n int, err error) {
	if f.err != nil {
		return 0, f.err
	}
	n, f.err = f.from.Read(p)
	switch f.read += int64(n); {
	case f.read > f.size.most:
		n, f.err = 0, badRequest("EntityTooLarge", "The policy allows a file of at most %d bytes.", f.size.most)
	case f.err == io.EOF && f.read < f.size.least:
		f.err = badRequest("EntityTooSmall", "The policy needs a file of at least %d bytes.", f.size.least)
	case errors.Is(f.err, io.ErrUnexpectedEOF):
		f.err = formError(f.err)
	}
	return n, f.err
}
