package s3

import (
	"net/http"
	"slices"

	"holdfast/internal/bucket"
)

// Every object is encrypted, and has the redundancy of its vault. So S3's words for these change nothing, and are only echoed.
const (
	encryptionHeader = "X-Amz-Server-Side-Encryption"
	encryption       = "AES256" // S3's name for encryption with keys that the server keeps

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

// withClass returns an object's headers with another storage class. The standard one is not stored.
func withClass(headers []bucket.Pair, class string) []bucket.Pair {
	headers = slices.DeleteFunc(slices.Clone(headers), isClass)
	if class == standardClass {
		return headers
	}
	return append(headers, bucket.Pair{Name: classHeader, Value: class})
}

const encryptionRoot = "ServerSideEncryptionConfiguration"

type encryptionConfiguration struct {
	Rule struct {
		ApplyServerSideEncryptionByDefault struct{ SSEAlgorithm string }
		BucketKeyEnabled                   bool
	}
}

func (c *call) getEncryption() error {
	if err := c.view(c.mayAdminister, nil); err != nil {
		return err
	}
	var config encryptionConfiguration
	config.Rule.ApplyServerSideEncryptionByDefault.SSEAlgorithm = encryption
	text, err := encodeXML(encryptionRoot, config)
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
	if asked := config.Rule.ApplyServerSideEncryptionByDefault.SSEAlgorithm; asked != encryption {
		return notImplemented("algorithm", asked)
	}
	return nil
}

// deleteEncryption leaves the bucket encrypted, as S3 does.
func (c *call) deleteEncryption() error { return c.noContent(c.view(c.mayAdminister, nil)) }
