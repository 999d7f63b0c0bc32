package filesys

import (
	"bytes"
	"strings"
	"testing"
)

func FuzzParseEntries(f *testing.F) {
	f.Add([]byte("\x07\x00\x00\x00\x00\x00\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00\x18\x00\x08mail\x00"))
	f.Fuzz(func(t *testing.T, records []byte) {
		for _, e := range parseEntries(records) {
			if !bytes.Contains(records, []byte(e.name)) || strings.Contains(e.name, "\x00") || e.name == ".." {
				t.Errorf("%q", e.name)
			}
		}
	})
}
