package prose

import (
	"fmt"
	"testing"
)

func TestGistCountsFailuresOfOneCause(t *testing.T) {
	text := "the disk is full\n\n"
	for i := range 238 {
		text += fmt.Sprintf("segment %08x: out of reach\n", 0xabcdefa0+i)
	}
	if got, want := Gist(text), "the disk is full; segment abcdefa0: out of reach (and 237 more like it)"; got != want {
		t.Errorf("%q", got)
	}
}
