package s3

import (
	"net/http"
	"slices"

	"holdfast/bucket"
)

// target is what a request's path addresses.
type target uint8

const (
	onService target = iota
	onBucket
	onObject
)

type traits uint16

const (
	public       traits = 1 << iota // anonymous requests may ask, if the gateway allows them
	signedInBody                    // the operation finds the access key itself
	copies                          // has the header x-amz-copy-source
	matches                         // honours If-Match
	noneMatches                     // honours If-None-Match
	locks                           // honours the headers of object lock
	onlyNew                         // honours If-None-Match with the value *
	uploads                         // a link to it may carry parameters that mean nothing to an upload
	anyParameter                    // ignores unknown parameters, which links use to get past caches
)

// operation is one row of the table that routes requests. docs/reference/s3.md is checked against it.
type operation struct {
	name       string
	method     string
	target     target
	selector   string // the parameter that selects it, if any
	parameters string // the others that it takes, between spaces
	traits     traits
	run        func(*call) error
}

// operations returns the table. The first row that fits is taken.
func operations() []operation {
	return slices.Concat(objectOperations(), unsetOperations(), bucketOperations())
}

func objectOperations() []operation {
	const (
		get, put, post, del = http.MethodGet, http.MethodPut, http.MethodPost, http.MethodDelete
		version             = " versionId "
		read                = " versionId partNumber response-cache-control response-content-disposition response-content-encoding" +
			" response-content-language response-content-type response-expires "
		conditional = matches | noneMatches
	)
	return []operation{
		{"GetObjectAcl", get, onObject, "acl", version, 0, (*call).getObjectACL},
		{"GetObjectTagging", get, onObject, "tagging", version, 0, (*call).getObjectTags},
		{"GetObjectRetention", get, onObject, "retention", version, 0, (*call).getRetention},
		{"GetObjectLegalHold", get, onObject, "legal-hold", version, 0, (*call).getLegalHold},
		{"GetObjectAttributes", get, onObject, "attributes", version, 0, (*call).getAttributes},
		{"ListObjectAnnotations", get, onObject, "annotation", version + "annotationName annotation-prefix max-annotation-results continuation-token ", 0, (*call).listAnnotations},
		{"ListParts", get, onObject, "uploadId", " max-parts part-number-marker ", 0, (*call).listParts},
		{"GetObject", get, onObject, "", read, public | anyParameter, (*call).getObject},
		{"HeadObject", http.MethodHead, onObject, "", read, public | anyParameter, (*call).getObject},
		{"PutObjectAcl", put, onObject, "acl", version, 0, (*call).putObjectACL},
		{"PutObjectTagging", put, onObject, "tagging", version, 0, (*call).putObjectTags},
		{"PutObjectRetention", put, onObject, "retention", version, 0, (*call).putRetention},
		{"PutObjectLegalHold", put, onObject, "legal-hold", version, 0, (*call).putLegalHold},
		{"UploadPartCopy", put, onObject, "uploadId", " partNumber ", copies, (*call).copyPart},
		{"UploadPart", put, onObject, "uploadId", " partNumber ", uploads, (*call).putPart},
		{"CopyObject", put, onObject, "", "", copies | conditional | locks, (*call).copyObject},
		{"PutObject", put, onObject, "", "", uploads | conditional | locks, (*call).putObject},
		{"CreateMultipartUpload", post, onObject, "uploads", "", uploads | matches | onlyNew | locks, (*call).beginUpload},
		{"CompleteMultipartUpload", post, onObject, "uploadId", "", uploads | conditional, (*call).completeUpload},
		{"DeleteObjectTagging", del, onObject, "tagging", version, 0, (*call).deleteObjectTags},
		{"AbortMultipartUpload", del, onObject, "uploadId", "", 0, (*call).abortUpload},
		{"DeleteObject", del, onObject, "", version, matches, (*call).deleteObject},
	}
}

func bucketOperations() []operation {
	const (
		get, put, post, del = http.MethodGet, http.MethodPut, http.MethodPost, http.MethodDelete
		listing             = " prefix delimiter encoding-type "
	)
	return []operation{
		{"ListBuckets", get, onService, "", " prefix max-buckets continuation-token bucket-region ", 0, (*call).listBuckets},
		{"HeadBucket", http.MethodHead, onBucket, "", "", public, (*call).headBucket},
		{"GetBucketLocation", get, onBucket, "location", "", public, (*call).getLocation},
		{"GetBucketAcl", get, onBucket, "acl", "", 0, (*call).getBucketACL},
		{"GetBucketVersioning", get, onBucket, "versioning", "", 0, (*call).getVersioning},
		{"GetObjectLockConfiguration", get, onBucket, "object-lock", "", 0, (*call).getLocking},
		{"GetBucketCors", get, onBucket, "cors", "", 0, getDocument(bucket.CORS, "NoSuchCORSConfiguration")},
		{"GetBucketLifecycleConfiguration", get, onBucket, "lifecycle", "", 0, (*call).getLifecycle},
		{"GetBucketTagging", get, onBucket, "tagging", "", 0, getDocument(bucket.Tagging, "NoSuchTagSet")},
		{"GetPublicAccessBlock", get, onBucket, "publicAccessBlock", "", 0, getDocument(bucket.PublicAccess, "NoSuchPublicAccessBlockConfiguration")},
		{"GetBucketPolicy", get, onBucket, "policy", "", 0, getDocument(bucket.Policy, noPolicy)},
		{"GetBucketPolicyStatus", get, onBucket, "policyStatus", "", 0, (*call).getPolicyStatus},
		{"GetBucketEncryption", get, onBucket, "encryption", "", 0, (*call).getEncryption},
		{"GetBucketOwnershipControls", get, onBucket, "ownershipControls", "", 0, getDocument(ownershipDocument, "OwnershipControlsNotFoundError")},
		{"ListMultipartUploads", get, onBucket, "uploads", listing + "max-uploads key-marker upload-id-marker ", 0, (*call).listUploads},
		{"ListObjectVersions", get, onBucket, "versions", listing + "max-keys key-marker version-id-marker ", 0, (*call).listVersions},
		{"ListObjectsV2", get, onBucket, "list-type", listing + "max-keys start-after continuation-token fetch-owner ", public, (*call).listObjectsV2},
		{"ListObjects", get, onBucket, "", listing + "max-keys marker ", public, (*call).listObjects},
		{"PutBucketAcl", put, onBucket, "acl", "", 0, (*call).putBucketACL},
		{"PutBucketVersioning", put, onBucket, "versioning", "", 0, (*call).putVersioning},
		{"PutObjectLockConfiguration", put, onBucket, "object-lock", "", 0, (*call).putLocking},
		{"PutBucketCors", put, onBucket, "cors", "", 0, (*call).putCORS},
		{"PutBucketLifecycleConfiguration", put, onBucket, "lifecycle", "", 0, (*call).putLifecycle},
		{"PutBucketTagging", put, onBucket, "tagging", "", 0, (*call).putBucketTags},
		{"PutPublicAccessBlock", put, onBucket, "publicAccessBlock", "", 0, (*call).putPublicAccess},
		{"PutBucketPolicy", put, onBucket, "policy", "", 0, (*call).putPolicy},
		{"PutBucketEncryption", put, onBucket, "encryption", "", 0, (*call).putEncryption},
		{"PutBucketOwnershipControls", put, onBucket, "ownershipControls", "", 0, (*call).putOwnership},
		{"CreateBucket", put, onBucket, "", "", 0, (*call).createBucket},
		{"DeleteObjects", post, onBucket, "delete", "", 0, (*call).deleteObjects},
		{"PostObject", post, onBucket, "", "", signedInBody, (*call).postObject},
		{"DeleteBucketCors", del, onBucket, "cors", "", 0, deleteDocument(bucket.CORS)},
		{"DeleteBucketLifecycle", del, onBucket, "lifecycle", "", 0, deleteDocument(bucket.Lifecycle)},
		{"DeleteBucketTagging", del, onBucket, "tagging", "", 0, deleteDocument(bucket.Tagging)},
		{"DeletePublicAccessBlock", del, onBucket, "publicAccessBlock", "", 0, (*call).deletePublicAccess},
		{"DeleteBucketPolicy", del, onBucket, "policy", "", 0, deleteDocument(bucket.Policy)},
		{"DeleteBucketEncryption", del, onBucket, "encryption", "", 0, deleteDocument(encryptionDocument)},
		{"DeleteBucketOwnershipControls", del, onBucket, "ownershipControls", "", 0, deleteDocument(ownershipDocument)},
		{"DeleteBucket", del, onBucket, "", "", 0, (*call).deleteBucket},
	}
}

func (c *call) route() (*operation, error) {
	on := onService
	if c.key != "" {
		on = onObject
	} else if c.bucket != "" {
		on = onBucket
	}
	_, copying := c.signed.Header[copySource]
	for i := range c.operations {
		op := &c.operations[i]
		if op.target == on && op.method == c.request.Method && (op.traits&copies != 0) == copying && (op.selector == "" || c.signed.Query.Has(op.selector)) {
			return op, nil
		}
	}
	if copying {
		return nil, notImplemented("header", copySource)
	}
	if err := c.checkParameters(&operation{parameters: " versionId "}); err != nil {
		return nil, err
	}
	return nil, refuse(http.StatusMethodNotAllowed, "MethodNotAllowed", "The method is not allowed for this resource.")
}
