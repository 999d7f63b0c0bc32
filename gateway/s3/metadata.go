package s3

import (
	"cmp"
	"net/http"
	"slices"
	"strings"

	"holdfast/bucket"
	"holdfast/internal/lazy"
)

// Limits of what is stored with an object, in bytes of names and values. They are those of S3.
const (
	maxUserMetadata = 2 << 10
	maxMetadata     = 8 << 10
)

// contentHeaders are stored with an object, and a signed request may override them in the response.
func contentHeaders() [6]string {
	return [...]string{"Cache-Control", "Content-Disposition", "Content-Encoding", "Content-Language", "Content-Type", "Expires"}
}

// played matches the types that a browser opens in its player. It leaves out XML, and lists of types, of which a browser uses the last.
var played = lazy.Regexp(`(?i)^((audio|video)/[\w.-]+|application/(ogg|x-mpegurl|vnd\.apple\.mpegurl))\s*(;[^/]*)?$`)

// securityPolicy returns the Content-Security-Policy of an object. No object runs a script, and a page gets an origin of its own.
// Audio and video get no sandbox, because the browser's player can neither fetch them nor start by itself in one.
func securityPolicy(contentType string) string {
	if played().MatchString(contentType) {
		return "script-src 'none'; object-src 'none'"
	}
	return "sandbox"
}

// storedHeaders returns the headers to keep, spelled as they are sent back: S3 has user metadata in lower case.
func storedHeaders(h http.Header) ([]bucket.Pair, error) {
	var kept []bucket.Pair
	user, all, standard := 0, 0, contentHeaders()
	for name, values := range h {
		if strings.HasPrefix(name, metaPrefix) {
			name = strings.ToLower(name)
		} else if !slices.Contains(standard[:], name) || values[0] == "" {
			continue
		}
		p := bucket.Pair{Name: name, Value: strings.Join(values, ",")}
		kept, all = append(kept, p), all+len(p.Name)+len(p.Value)
		if !slices.Contains(standard[:], name) {
			user += len(p.Name) - len(metaPrefix) + len(p.Value)
		}
	}
	if user > maxUserMetadata || all > maxMetadata {
		return nil, refuse(http.StatusBadRequest, "MetadataTooLarge", "User metadata may have %d bytes, and all stored headers %d.", maxUserMetadata, maxMetadata)
	}
	slices.SortFunc(kept, func(a, b bucket.Pair) int { return strings.Compare(a.Name, b.Name) })
	return kept, nil
}

// newAttributes checks that the request may write its key, and returns what its headers say about the new object.
// It comes before the body is read. The transaction checks the right again.
func (c *call) newAttributes() (a bucket.Attributes, err error) {
	var retention bucket.Retention
	err = c.view(c.mayWrite, func(b *bucket.Bucket) (err error) {
		if a.Lock, err = c.headerLock(); err != nil {
			return err
		}
		if a.ACL, err = c.newObjectACL(b); err != nil {
			return err
		}
		retention = b.Default
		return cmp.Or(b.Admits(a.Lock), c.mayLock(b, a.Lock, c.config.Now()))
	})
	if err != nil {
		return a, err
	}
	if a.Headers, err = storedHeaders(c.signed.Header); err != nil {
		return a, err
	}
	for _, p := range c.storageHeaders() {
		a.Headers = append(a.Headers, p)
		c.set(p.Name, p.Value)
	}
	if a.Tags, err = headerTags(c.header("X-Amz-Tagging")); err != nil {
		return a, err
	}
	return a, c.checkNewLock(a.Lock, retention)
}

func (c *call) writeCondition() (bucket.Condition, error) {
	h := c.signed.Header
	cond := bucket.Condition{IfMatch: strings.Join(h["If-Match"], ","), IfNoneMatch: strings.Join(h["If-None-Match"], ",")}
	if cond.IfMatch == "" && h["If-Match"] != nil || cond.IfNoneMatch == "" && h["If-None-Match"] != nil {
		return cond, invalidArgument("If-Match and If-None-Match need an ETag or *.")
	}
	return cond, nil
}
