package s3

import (
	"cmp"
	"net/http"
	"slices"
	"strings"

	"holdfast/bucket"
)

// Every object is encrypted, and has the redundancy of its vault. So S3's words for these change nothing, and are only echoed.
const (
	encryptionHeader = "X-Amz-Server-Side-Encryption"
	encryption       = "AES256" // S3's name for encryption with keys that the server keeps
	bucketKeyHeader  = encryptionHeader + "-Bucket-Key-Enabled"

	classHeader   = "X-Amz-Storage-Class"
	standardClass = "STANDARD"
	reducedClass  = "REDUCED_REDUNDANCY"
)

func isClass(p bucket.Pair) bool { return p.Name == classHeader }

func storageClass(a bucket.Attributes) string {
	if i := slices.IndexFunc(a.Headers, isClass); i >= 0 {
		return a.Headers[i].Value
	}
	return standardClass
}

// storageHeaders returns what the request says about the storage of a new object. Defaults are left out.
func (c *call) storageHeaders() (headers []bucket.Pair) {
	if strings.EqualFold(c.header(bucketKeyHeader), "true") {
		headers = append(headers, bucket.Pair{Name: bucketKeyHeader, Value: "true"})
	}
	if c.header(classHeader) == reducedClass {
		headers = append(headers, bucket.Pair{Name: classHeader, Value: reducedClass})
	}
	return headers
}

// withoutStorageHeaders returns the headers that a copy inherits.
func withoutStorageHeaders(headers []bucket.Pair) []bucket.Pair {
	return slices.DeleteFunc(slices.Clone(headers), func(p bucket.Pair) bool { return isClass(p) || p.Name == bucketKeyHeader })
}

const (
	encryptionRoot = "ServerSideEncryptionConfiguration"

	// A bucket without this document is encrypted too, as in S3.
	encryptionDocument bucket.Document = "encryption"
)

type encryptionConfiguration struct {
	Rule struct {
		ApplyServerSideEncryptionByDefault struct{ SSEAlgorithm string }
		BucketKeyEnabled                   bool
		BlockedEncryptionTypes             *struct{ EncryptionType []string } `xml:",omitempty"`
	}
}

func (c *call) getEncryption() error {
	text, err := c.optionalDocument(encryptionDocument)
	if err == nil && text == nil {
		var config encryptionConfiguration
		config.Rule.ApplyServerSideEncryptionByDefault.SSEAlgorithm = encryption
		text, err = encodeXML(encryptionRoot, config)
	}
	if err != nil {
		return err
	}
	return c.send(http.StatusOK, text)
}

func (c *call) putEncryption() error {
	var config encryptionConfiguration
	if err := c.readSettings(encryptionRoot, maxSettingsXML, &config); err != nil {
		return err
	}
	if blocked := config.Rule.BlockedEncryptionTypes; blocked != nil {
		if asked := strings.Join(blocked.EncryptionType, ","); asked != "SSE-C" { // it is always refused, so it cannot be allowed
			return notImplemented("blocked encryption types", asked)
		}
		algorithm := &config.Rule.ApplyServerSideEncryptionByDefault.SSEAlgorithm
		*algorithm = cmp.Or(*algorithm, encryption)
	}
	if asked := config.Rule.ApplyServerSideEncryptionByDefault.SSEAlgorithm; asked != encryption {
		return notImplemented("algorithm", asked)
	}
	return c.putDocument(encryptionDocument, encryptionRoot, config)
}
