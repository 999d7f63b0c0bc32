package sigv4

import (
	"crypto/hmac"
	"crypto/sha1"
	"encoding/base64"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
)

// By default, boto3 signs links and forms with version 2, even when it signs its own requests with version 4.
// That version leaves out the host and most parameters, so a link may have only the ones that it covers, and headers.

const version2ID = "AWSAccessKeyId"

// authenticate2 returns nil if the signature is that of one of the texts.
func authenticate2(id, signature string, secrets Secrets, texts ...string) error {
	secret, known := secrets.Secret(id)
	if !known {
		return unknownKey()
	}
	for _, text := range texts {
		mac := hmac.New(sha1.New, []byte(secret))
		mac.Write([]byte(text))
		if hmac.Equal(base64.StdEncoding.AppendEncode(nil, mac.Sum(nil)), []byte(signature)) {
			return nil
		}
	}
	return wrongSignature("request")
}

// verifyLink checks a presigned URL of version 2, in path style.
func (q *Request) verifyLink(r *http.Request, secrets Secrets, now time.Time) (err error) {
	id, signature, expires := q.Query.Get(version2ID), q.Query.Get("Signature"), q.Query.Get("Expires")
	until, err := strconv.ParseInt(expires, 10, 64)
	switch {
	case q.Presigned || q.Header.Get("Authorization") != "" || err != nil:
		return unsupportedMechanism()
	case until <= now.Unix():
		return forbidden("AccessDenied", "Request has expired")
	}
	for _, name := range []string{version2ID, "Signature", "Expires"} {
		q.Query.Del(name)
	}
	q.Version2 = true
	if err := q.hoistParameters(r.Method); err != nil {
		return err
	}
	parameters, err := coveredParameters(q.Query)
	if err != nil {
		return err
	}
	lines := []string{r.Method, strings.Join(q.Header["Content-Md5"], ","), strings.Join(q.Header["Content-Type"], ","), expires}
	byLowerCase := func(a, b string) int { return strings.Compare(strings.ToLower(a), strings.ToLower(b)) }
	for _, name := range slices.SortedFunc(maps.Keys(q.Header), byLowerCase) {
		if hasAmzPrefix(name) {
			lines = append(lines, strings.ToLower(name)+":"+strings.Join(q.Header[name], ","))
		}
	}
	head := strings.Join(lines, "\n") + "\n"
	path, sentPath := pathSpellings(r.URL)
	if err := authenticate2(id, signature, secrets, head+path+parameters, head+sentPath+parameters); err != nil {
		return err
	}
	q.KeyID, q.Presigned = id, true
	return refuseToken(q.Header)
}

// coveredParameters returns the query as it is signed. Values are signed unescaped, so one that could be read as
// several parameters is refused.
func coveredParameters(q url.Values) (string, error) {
	var pairs []string
	for _, name := range slices.Sorted(maps.Keys(q)) {
		covered := name == "versionId" || name == "partNumber" || name == "uploadId" || strings.HasPrefix(name, "response-")
		if !covered || len(q[name]) > 1 || strings.ContainsAny(name, "&=") || strings.Contains(q.Get(name), "&") {
			return "", unsupportedMechanism()
		}
		pairs = append(pairs, name+"="+q.Get(name))
	}
	if pairs == nil {
		return "", nil
	}
	return "?" + strings.Join(pairs, "&"), nil
}

// authenticateForm2 checks the signature of a form's policy, and removes it from the fields, since no
// condition can cover it.
func authenticateForm2(fields http.Header, secrets Secrets) (id string, err error) {
	id, signature, policy := fields.Get(version2ID), fields.Get("Signature"), fields.Get("Policy")
	if signature == "" || policy == "" {
		return "", badRequest("InvalidArgument", "A form with %s needs the fields policy and signature, before the file.", version2ID)
	}
	if err := refuseToken(fields); err != nil {
		return "", err
	}
	fields.Del(version2ID)
	fields.Del("Signature")
	return id, authenticate2(id, signature, secrets, policy)
}
