package s3

import (
	"net/http"
	"strings"

	"holdfast/bucket"
	"holdfast/bucket/accesskeys"
	"holdfast/bucket/checksum"
	"holdfast/bucket/table"
)

func markerError(asked bucket.VersionID) error {
	if asked == "" {
		return bucket.ErrNoKey
	}
	return refuse(http.StatusMethodNotAllowed, "MethodNotAllowed", "This version is a delete marker.")
}

// versionID returns the version that the query names. An empty one is refused, since a request that means
// one version must never act on the latest.
func (c *call) versionID() (bucket.VersionID, error) {
	id := c.query("versionId")
	if id == "" && c.signed.Query.Has("versionId") {
		return "", bucket.ErrVersionID
	}
	return bucket.VersionID(id), nil
}

// addressed returns the version that the request addresses, and names it in the response.
func (c *call) addressed(b *bucket.Bucket, action accesskeys.Actions, p bucket.Permission) (*bucket.Object, error) {
	id, err := c.versionID()
	if err != nil {
		return nil, err
	}
	o, err := c.find(b, id, need{action, c.key, p})
	if o != nil && b.Versioning != bucket.Unversioned {
		c.nameVersion(o)
	}
	return o, err
}

func (c *call) nameVersion(o *bucket.Object) {
	c.set("X-Amz-Version-Id", string(o.Version()))
	if o.Marker {
		c.set("X-Amz-Delete-Marker", "true")
	}
}

// nameNewVersion names a version that the request has written, unless it is the null version.
func (c *call) nameNewVersion(o *bucket.Object) {
	if o.Version() != bucket.Null {
		c.nameVersion(o)
	}
}

func (c *call) setChecksum(s checksum.Sum, t checksum.Type) {
	if s.Kind == checksum.None {
		return
	}
	c.set(s.Kind.Header(), s.String())
	if t != 0 {
		c.set("X-Amz-Checksum-Type", t.String())
	}
}

// object returns the version that the request addresses, and its bucket's settings.
func (c *call) object(action accesskeys.Actions, p bucket.Permission) (o *bucket.Object, s bucket.Settings, err error) {
	s, err = c.settings(func(b *bucket.Bucket) (err error) {
		o, err = c.addressed(b, action, p)
		return err
	})
	return o, s, err
}

// amend changes the attributes of the version that the request addresses.
func (c *call) amend(action accesskeys.Actions, p bucket.Permission, change func(*bucket.Bucket, *bucket.Attributes) error) error {
	return c.update(nil, func(_ table.Tx, e *bucket.Editor) error {
		o, err := c.addressed(e.Bucket, action, p)
		if err != nil {
			return err
		}
		a := o.Attributes
		if err := change(e.Bucket, &a); err != nil {
			return err
		}
		return e.Amend(o, a, c.bypasses(e.Bucket, c.key))
	})
}

// bypasses reports whether the request asks to bypass governance mode, and may.
func (c *call) bypasses(b *bucket.Bucket, key string) bool {
	return strings.EqualFold(c.header("X-Amz-Bypass-Governance-Retention"), "true") && c.entitled(b, accesskeys.Admin, key)
}
