package bucketloss

import (
	"maps"
	"strings"

	"holdfast/bucket"
)

// sources leads from a changed row to the items that it alters, where the row's key does not name them.
// It has only items that are followed, so it does not grow with the table. Each whole listing makes it anew.
//
// SPEC: A look reads each followed item of which a row has changed.
type sources struct {
	pinAt     map[string]string            // the names of pins, by the keys of their objects
	uploadOf  map[string]bucket.UploadID   // by the keys of objects in parts
	objectsOf map[bucket.UploadID][]string // its inverse; a hostile writer can give many objects one upload
}

func newSources() sources {
	return sources{map[string]string{}, map[string]bucket.UploadID{}, map[bucket.UploadID][]string{}}
}

func (s *sources) add(it item) {
	for _, key := range it.pinKeys {
		s.pinAt[key] = it.Name
	}
	if it.upload != "" {
		s.uploadOf[it.Name] = bucket.UploadID(strings.Clone(string(it.upload))) // it shares the memory of the whole row
	}
}

// keep ends a look. It forgets the items that are no longer followed.
func (s *sources) keep(isFollowed func(name string) bool) {
	maps.DeleteFunc(s.pinAt, func(_, name string) bool { return !isFollowed(name) })
	maps.DeleteFunc(s.uploadOf, func(key string, _ bucket.UploadID) bool { return !isFollowed(key) })
	clear(s.objectsOf)
	for key, upload := range s.uploadOf {
		s.objectsOf[upload] = append(s.objectsOf[upload], key)
	}
}
