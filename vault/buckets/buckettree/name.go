package buckettree

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"unicode/utf8"
)

const (
	maxFolders = 512 // above one file; only a key with empty parts has more
	maxName    = 255 // bytes
	keptBytes  = 200 // of a name that is too long

	fileMark   = "%file"
	folderMark = "%folder"
)

// VersionsFolder is at the top of a Tree, and has the versions that are not current.
const VersionsFolder = "%versions"

// split returns the parts of a key that are folders, and the last part.
func split(key string) (folders []string, last string) {
	parts := strings.SplitN(key, "/", maxFolders+1)
	return parts[:len(parts)-1], parts[len(parts)-1]
}

// nameOf returns the name of a key's part. Mark is fileMark or folderMark.
//
// SPEC: A part is its own name unless it is empty, `.`, `..` or `%versions`, has more than 255 bytes, contains NUL or `/`, ends in `%file` or `%folder`
func nameOf(part, mark string) string {
	if part == "" || part == "." || part == ".." || part == VersionsFolder || len(part) > maxName || strings.ContainsAny(part, "\x00/") ||
		strings.HasSuffix(part, fileMark) || strings.HasSuffix(part, folderMark) {
		return escape(part, mark)
	}
	return part
}

// escape returns a name that nameOf leaves to no other part.
func escape(part, mark string) string {
	text := strings.NewReplacer("%", "%25", "\x00", "%00", "/", "%2F").Replace(part)
	if len(text)+len(mark) <= maxName {
		return text + mark
	}
	cut := keptBytes
	for cut > 0 && !utf8.RuneStart(text[cut]) {
		cut--
	}
	return fmt.Sprintf("%s%%~%.16x%s", text[:cut], sha256.Sum256([]byte(part)), mark)
}
