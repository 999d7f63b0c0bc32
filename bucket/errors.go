package bucket

import "errors"

// Refusals. None of them has changed anything.
var (
	ErrName       = errors.New("a bucket's name has 3 to 63 lower-case letters, digits, dots and hyphens")
	ErrExists     = errors.New("the bucket exists")
	ErrNoBucket   = errors.New("the bucket does not exist")
	ErrNotEmpty   = errors.New("the bucket is not empty")
	ErrKey        = errors.New("a key has 1 to 1,024 bytes of UTF-8")
	ErrNoKey      = errors.New("the key does not exist")
	ErrNoVersion  = errors.New("the version does not exist")
	ErrVersionID  = errors.New("the version ID is not valid")
	ErrCondition  = errors.New("a precondition does not hold")
	ErrLocked     = errors.New("object lock protects this version")
	ErrNoLocking  = errors.New("the bucket has no object lock configuration")
	ErrVersioning = errors.New("object lock needs versioning to be enabled")
	ErrNoUpload   = errors.New("the upload does not exist; it may have been completed or aborted")
	ErrPart       = errors.New("a part was not uploaded, or has another ETag or checksum")
	ErrPartOrder  = errors.New("the parts are not in ascending order")
	ErrPartSize   = errors.New("a part other than the last is smaller than 5 MiB")
	// ErrChanged says that an object was replaced or deleted while it was being read or copied.
	ErrChanged = errors.New("the object changed while it was being read")
	// ErrFormat says that a row is damaged, or that a newer program wrote it.
	ErrFormat = errors.New("a row is not in a format that this program knows")
)
