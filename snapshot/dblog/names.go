package dblog

import (
	"fmt"
	"strings"
	"time"

	"holdfast/internal/errkind"
	"holdfast/internal/lazy"
)

const (
	bucketPrefix = "holdfast-log-"
	tagPrefix    = "log:"

	// Silence is how long a log may go without a record before that is an alarm.
	Silence = 5 * time.Minute
)

var validName = lazy.Regexp(`^[a-z0-9]([a-z0-9-]{0,48}[a-z0-9])?$`)

// CheckName refuses a database's name that cannot be part of a bucket's.
func CheckName(name string) error {
	if !validName().MatchString(name) {
		return errkind.With(errkind.Invalid, fmt.Errorf("%q is no name for a database: use up to 50 lower-case letters, digits and inner hyphens", name))
	}
	return nil
}

// Bucket returns the bucket that has a database's log.
func Bucket(name string) string { return bucketPrefix + name }

// DatabaseOf returns the database whose log a bucket has.
func DatabaseOf(bucket string) (name string, ok bool) {
	name, ok = strings.CutPrefix(bucket, bucketPrefix)
	if !ok || !validName().MatchString(name) {
		return "", false
	}
	return name, true
}

// Tag returns the tag of the snapshots that are made as a database's bases.
func Tag(name string) string { return tagPrefix + name }
