//go:build slow

package web

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
)

func TestOutputOfAJob(t *testing.T) {
	job := &task{}
	o := &output{task: job}
	for _, part := range []string{
		`{"message_type":"status","bytes_`, `done":1,"total_bytes":4}` + "\nfrom a hook\x1b\r\n",
		`{"message_type":"exit_error","message":"full","error":{"hint":"free space"}}` + "\n", strings.Repeat("a", 3*longLine),
	} {
		_, _ = io.WriteString(o, part)
	}
	o.flush()
	v := job.snapshot()
	if v.Percent() != 25 || !slices.Equal(v.Lines, []string{foreign("from a hook\x1b"), "full", "free space", strings.Repeat("a", longForeign) + "…"}) {
		t.Errorf("%+v", v)
	}
	for i := range 2 * mostLines {
		fmt.Fprintln(o, i)
	}
	if lines := job.snapshot().Lines; len(lines) != mostLines || lines[0] != fmt.Sprint(mostLines) {
		t.Errorf("%d lines, from %s", len(lines), lines[0])
	}
}
