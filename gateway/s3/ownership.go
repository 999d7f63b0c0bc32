package s3

import "holdfast/bucket"

// The key that writes an object owns it. S3's name for that is the only ownership that a bucket accepts.
const (
	objectWriter    = "ObjectWriter"
	ownershipHeader = "X-Amz-Object-Ownership"
	ownershipRoot   = "OwnershipControls"

	ownershipDocument bucket.Document = "ownershipControls"
)

type ownershipControls struct {
	Rule struct{ ObjectOwnership string }
}

func objectWriterControls() []byte {
	d := newDocument(ownershipRoot)
	d.open("Rule")
	d.add("ObjectOwnership", objectWriter)
	return d.finish()
}

func (c *call) putOwnership() error {
	var controls ownershipControls
	if err := c.readSettings(ownershipRoot, maxSettingsXML, &controls); err != nil {
		return err
	}
	if controls.Rule.ObjectOwnership != objectWriter {
		return notImplemented("element", "ObjectOwnership")
	}
	return c.setDocument(ownershipDocument, objectWriterControls())
}
