package main

import (
	"encoding/base64"
	"errors"
	"strings"
	"unicode/utf8"

	"holdfast/vault/snapshot"
)

var (
	errUnread     = errors.New("some sources could not be read; they are listed above, and the snapshot was made without them")
	errAttributes = errors.New("saved, but some files lack some of their extended attributes, which could not be read")
)

// unread names what could not be read, missing data first, and sums up files that only lack
// attributes. Any of it ends a backup with exit code 3, named or not.
func (a *app) unread(s snapshot.Stats, list []snapshot.Unread) error {
	missing := s.Unread - s.Attributes
	var named int64
	var lacks *snapshot.Unread
	for _, u := range list {
		if !u.Attributes {
			named++
		} else if lacks == nil {
			lacks = &u
		}
		if a.json {
			a.emitErr(unreadJSON(u))
		} else if !u.Attributes {
			a.warn("%s: %s", u.Path, u.Error)
		}
	}
	if missing > named {
		a.warn("and %d more that could not be read", missing-named)
	}
	if lacks != nil && !a.json {
		a.warn("%s saved without some extended attributes, such as %s: %s; the data is there", plural(int(s.Attributes), "file"), lacks.Path, lacks.Error)
	}
	switch {
	case missing > 0:
		return withHint(errUnread, exitUnread, "make them readable and run the same command again")
	case s.Unread > 0:
		return withHint(errAttributes, exitUnread, "run the same command as root, or as the owner of the files")
	}
	return nil
}

func unreadJSON(u snapshot.Unread) map[string]any {
	path := string(u.Path)
	fields := map[string]any{
		"message_type": "error", "during": "archival", "item": strings.ToValidUTF8(path, "\uFFFD"),
		"error": map[string]any{"message": u.Error}, "attributes": u.Attributes,
	}
	pathField(fields, path)
	return fields
}

// pathField puts a path into a JSON line; one that is not UTF-8 also in base64.
func pathField(fields map[string]any, path string) {
	fields["path"] = strings.ToValidUTF8(path, "\uFFFD")
	if !utf8.ValidString(path) {
		fields["path_b64"] = base64.StdEncoding.EncodeToString([]byte(path))
	}
}

// pathsField does the same for a list; if one of its paths is not UTF-8, all of them are
// there in base64, in the same order.
func pathsField(fields map[string]any, name string, paths [][]byte) {
	var texts, coded []string
	valid := true
	for _, p := range paths {
		texts = append(texts, strings.ToValidUTF8(string(p), "\uFFFD"))
		coded = append(coded, base64.StdEncoding.EncodeToString(p))
		valid = valid && utf8.Valid(p)
	}
	fields[name] = texts
	if !valid {
		fields[name+"_b64"] = coded
	}
}

// tellChanged counts what moved under the hands of a backup. None of it is a failure.
func (a *app) tellChanged(s snapshot.Stats) {
	if s.Changed > 0 {
		a.say("%s changed during the backup, saved as read", plural(int(s.Changed), "file"))
	}
	if s.Vanished > 0 {
		a.say("%s removed during the backup, before being read", plural(int(s.Vanished), "item"))
	}
}
