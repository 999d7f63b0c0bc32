//go:build slow

package tree

import (
	"net/url"
	"strings"
	"testing"

	"holdfast/internal/visible"
)

func FuzzFolderName(f *testing.F) {
	for _, s := range []string{"", "..", "a/b", "%2F", "küche", "\x1b\xff\u202e", strings.Repeat("/", 300)} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, text string) {
		name := folderName(text)
		if name == "" || name[0] == '.' || len(name) > 255 || strings.ContainsAny(name, "/\\\x00") || !visible.Plain(name) {
			t.Fatalf("%q is no name for a folder", name)
		}
		if back, _ := url.PathUnescape(name); back != text && len(name) <= longName {
			t.Fatalf("%q does not stand for %q", name, text)
		}
	})
}
