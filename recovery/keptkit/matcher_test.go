//go:build slow

package keptkit

import (
	"errors"
	"io"
	"strings"
	"testing"
)

func TestSavedKeysAreKnownByTheirBeginning(t *testing.T) {
	const line = "holdfast saved node keys\n"
	m := &Matcher{}
	for _, size := range []int{1000, fileLimit + 1} {
		rest := strings.Repeat("x", size)
		for content, isSaved := range map[string]bool{line + "\x00" + rest: true, line + rest: false} {
			if m.Matches("holiday.jpg", strings.NewReader(content), int64(len(content))) != isSaved {
				t.Errorf("a file of %d bytes that begins with %.26q is misjudged", len(content), content)
			}
			_, err := io.Copy(io.Discard, m.Guard("dump", strings.NewReader(content)))
			if errors.Is(err, ErrInStream) != isSaved {
				t.Errorf("a stream of %d bytes that begins with %.26q: %v", len(content), content, err)
			}
		}
	}
}
