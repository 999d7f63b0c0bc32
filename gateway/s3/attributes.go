package s3

import (
	"net/http"
	"strings"

	"holdfast/bucket"
	"holdfast/bucket/accesskeys"
)

func (c *call) getAttributes() error {
	d := newDocument("GetObjectAttributesResponse")
	err := c.view(nil, func(b *bucket.Bucket) error {
		o, err := c.addressed(b, accesskeys.Read, bucket.MayRead)
		if err != nil {
			return err
		}
		c.set("Last-Modified", o.Modified.Format(http.TimeFormat))
		seen := map[string]bool{}
		for name := range strings.SplitSeq(strings.Join(c.signed.Header["X-Amz-Object-Attributes"], ","), ",") {
			if name = strings.TrimSpace(name); !seen[name] && err == nil {
				seen[name], err = true, c.addAttribute(d, b, o, name)
			}
		}
		return err
	})
	if err != nil {
		return err
	}
	return c.reply(d)
}

func (c *call) addAttribute(d *document, b *bucket.Bucket, o *bucket.Object, name string) error {
	switch name {
	case "ETag":
		d.add(name, o.ETag.String())
	case "StorageClass":
		d.add(name, storageClass(o.Attributes))
	case "ObjectSize":
		d.number(name, o.Size)
	case "Checksum":
		if sum := o.Checksum; sum.Type() != 0 {
			d.open(name)
			d.sumAndType(sum)
			d.close()
		}
	case "ObjectParts":
		if o.Upload() == "" {
			return nil
		}
		d.open(name)
		defer d.close()
		d.count("PartsCount", o.ETag.Parts)
		return addParts(d, b, o.Upload(), c.header("X-Amz-Part-Number-Marker"), c.header("X-Amz-Max-Parts"))
	default:
		return invalidArgument("x-amz-object-attributes must list some of ETag, Checksum, ObjectParts, StorageClass and ObjectSize.")
	}
	return nil
}
