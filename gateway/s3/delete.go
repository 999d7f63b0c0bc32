package s3

import (
	"net/http"
	"strconv"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/accesskeys"
	"holdfast/bucket/table"
)

const maxDeletions = 1000

// doomed is one object of a request to delete.
type doomed struct{ Key, VersionId, ETag, LastModifiedTime, Size string }

type deletions struct {
	Quiet  bool
	Object []doomed
}

func (o doomed) condition() (cond bucket.Condition, err error) {
	cond.IfMatch = o.ETag
	if o.Size != "" {
		size, err := strconv.ParseInt(o.Size, 10, 64)
		if err != nil {
			return cond, invalidArgument("The size to match must be a number of bytes.")
		}
		cond.Size = &size
	}
	if o.LastModifiedTime != "" {
		if cond.Modified, err = http.ParseTime(o.LastModifiedTime); err != nil {
			cond.Modified, err = time.Parse(time.RFC3339, o.LastModifiedTime)
		}
		if err != nil || cond.Modified.IsZero() {
			return cond, invalidArgument("The time to match must be a date as HTTP writes it.")
		}
	}
	return cond, nil
}

// remove deletes one object, and returns what Editor.Delete does. No grant allows deleting a version by its ID.
func (c *call) remove(e *bucket.Editor, o doomed) (*bucket.Object, error) {
	n := need{action: accesskeys.Delete, object: o.Key}
	if o.VersionId == "" {
		n.permission = bucket.MayWrite
	}
	if err := c.may(e.Bucket, n); err != nil {
		return nil, err
	}
	cond, err := o.condition()
	if err != nil {
		return nil, err
	}
	return e.Delete(bucket.Deletion{
		Key: o.Key, Version: bucket.VersionID(o.VersionId), If: cond, Bypass: c.bypasses(e.Bucket, o.Key), By: c.user(), Noted: true,
	})
}

func (c *call) deleteObject() error {
	id, err := c.versionID()
	if err != nil {
		return err
	}
	cond, err := c.writeCondition()
	if err != nil {
		return err
	}
	asked := doomed{c.key, string(id), cond.IfMatch, c.header("X-Amz-If-Match-Last-Modified-Time"), c.header("X-Amz-If-Match-Size")}
	var o *bucket.Object
	err = c.update(nil, func(_ table.Tx, e *bucket.Editor) (err error) {
		o, err = c.remove(e, asked)
		return err
	})
	if err == nil && o != nil && (o.Marker || id != "") {
		c.nameVersion(o)
	}
	return c.noContent(err)
}

func (c *call) deleteObjects() error {
	admit := func(b *bucket.Bucket) error {
		if c.member(b) {
			return nil
		}
		return c.may(b, need{accesskeys.Delete, "", bucket.MayWrite})
	}
	if err := c.view(admit, nil); err != nil {
		return err
	}
	var all deletions
	if err := c.readXML("Delete", maxListXML, &all); err != nil {
		return err
	}
	if len(all.Object) == 0 || len(all.Object) > maxDeletions {
		return malformed("One request deletes 1 to %d objects.", maxDeletions)
	}
	d := newDocument("DeleteResult")
	for rest := all.Object; len(rest) > 0; {
		err := c.update(nil, func(_ table.Tx, e *bucket.Editor) error {
			for ; len(rest) > 0 && !e.Full(); rest = rest[1:] {
				o, err := c.remove(e, rest[0])
				if err != nil && spell(err).Status >= http.StatusInternalServerError {
					return err
				}
				if err != nil || !all.Quiet {
					d.deletion(rest[0], o, err)
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return c.reply(d)
}

func (d *document) deletion(asked doomed, o *bucket.Object, err error) {
	if err != nil {
		e := spell(err)
		d.open("Error")
		d.add("Code", e.Code)
		d.add("Message", e.Message)
	} else {
		d.open("Deleted")
	}
	d.add("Key", asked.Key)
	d.optional("VersionId", asked.VersionId)
	if err == nil && o != nil && o.Marker {
		d.flag("DeleteMarker", true)
		d.add("DeleteMarkerVersionId", string(o.Version()))
	}
	d.close()
}
