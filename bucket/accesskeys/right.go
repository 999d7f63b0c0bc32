package accesskeys

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"holdfast/internal/lazy"
)

// Actions is a set of actions. None implies another.
type Actions uint8

// The actions. The first four have the values of the rights in package s3key.
const (
	Read Actions = 1 << iota
	List
	Write
	Delete
	Admin // a bucket's settings, ACLs, and bypassing governance retention

	All = Read | List | Write | Delete | Admin
)

// actionNames is in the order of the bits.
func actionNames() []string { return []string{"read", "list", "write", "delete", "admin"} }

// String returns the names with commas between them, or "all".
func (a Actions) String() string {
	if a == All {
		return "all"
	}
	var names []string
	for i, name := range actionNames() {
		if a&(1<<i) != 0 {
			names = append(names, name)
		}
	}
	return strings.Join(names, ",")
}

// ParseActions reads what String returns.
func ParseActions(text string) (a Actions, err error) {
	for name := range strings.SplitSeq(text, ",") {
		name = strings.ToLower(strings.TrimSpace(name))
		switch i := slices.Index(actionNames(), name); {
		case i >= 0:
			a |= 1 << i
		case name == "all":
			a = All
		default:
			return 0, fmt.Errorf("%.40q is not an action; use read, list, write, delete, admin or all, as in read,write:photos/2026/", name)
		}
	}
	return a, nil
}

// Right allows actions on the objects whose keys begin with a prefix.
type Right struct {
	Actions Actions
	Bucket  string // empty for all buckets
	Prefix  string
}

const maxPrefix = 1024

var bucketName = lazy.Regexp(`^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$`)

// ParseRight reads ACTIONS[:BUCKET[/PREFIX]], such as read,write:photos/2026/. The bucket * stands for
// all, and is the default. The error is ErrInvalid.
func ParseRight(text string) (Right, error) {
	r, err := parseRight(text)
	if err != nil {
		return Right{}, fmt.Errorf("%w right %.100q: %w", ErrInvalid, text, err)
	}
	return r, nil
}

func parseRight(text string) (r Right, err error) {
	actions, place, limited := strings.Cut(text, ":")
	if r.Actions, err = ParseActions(actions); err != nil {
		return Right{}, err
	}
	r.Bucket, r.Prefix, _ = strings.Cut(place, "/")
	switch {
	case limited && r.Bucket == "": // an unset shell variable must not grant all buckets
		return Right{}, errors.New("name a bucket after the colon, or * for all buckets")
	case r.Bucket == "*":
		r.Bucket = ""
	}
	return r, r.check()
}

func (r Right) check() error {
	switch {
	case r.Actions == 0 || r.Actions&^All != 0:
		return errors.New("it needs at least one known action")
	case r.Bucket != "" && !bucketName().MatchString(r.Bucket):
		return errors.New("a bucket's name has 3 to 63 lower-case letters, digits, dots and dashes")
	case strings.HasSuffix(r.Prefix, "*"):
		return errors.New("a prefix is not a pattern; leave out the *")
	case len(r.Prefix) > maxPrefix || !isText(r.Prefix):
		return fmt.Errorf("a prefix has at most %d bytes of UTF-8, and no control characters", maxPrefix)
	}
	return nil
}

func isText(s string) bool { return utf8.ValidString(s) && !strings.ContainsFunc(s, unicode.IsControl) }

// String returns what ParseRight reads.
func (r Right) String() string {
	place := r.Bucket
	if place == "" {
		place = "*"
	}
	if r.Prefix != "" {
		place += "/" + r.Prefix
	}
	return r.Actions.String() + ":" + place
}

// logBuckets begins the names of the buckets that have the logs of databases; see package dblog.
const logBuckets = "holdfast-log-"

// inBucket keeps an application's key for all buckets from a log, which has every changed row of a database.
//
// SPEC: Only a right that names such a bucket reaches it.
func (r Right) inBucket(name string) bool {
	if r.Bucket == "" {
		return !strings.HasPrefix(name, logBuckets)
	}
	return r.Bucket == name
}
