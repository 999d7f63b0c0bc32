package errkind

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"syscall"
	"testing"
)

func TestAnErrorHasOneKind(t *testing.T) {
	noQuorum, revoked, full := New(Network, "no quorum"), New(NoRight, "revoked"), New(NodeFull, "full")
	for _, c := range []struct {
		err  error
		want Kind
	}{
		{nil, None},
		{io.EOF, None},
		{fmt.Errorf("commit: %w", noQuorum), Network},
		{fmt.Errorf("%w: %w", noQuorum, errors.Join(io.EOF, revoked)), NoRight},
		{fmt.Errorf("%w: %w", noQuorum, full), Network},
		{With(Incomplete, io.EOF), Incomplete},
		{&fs.PathError{Op: "write", Path: "a", Err: syscall.ENOSPC}, Full},
		{fs.ErrInvalid, Invalid},
	} {
		if got := Of(c.err); got != c.want {
			t.Errorf("%v is of the kind %q; want %q", c.err, got, c.want)
		}
		marked := Mark(c.err)
		if !errors.Is(marked, c.err) || fmt.Sprint(marked) != fmt.Sprint(c.err) {
			t.Errorf("%v has become %v", c.err, marked)
		}
		for _, kind := range All() {
			if is := errors.Is(marked, kind); is != (kind == c.want) {
				t.Errorf("%v is marked as %q: %t", c.err, kind, is)
			}
		}
	}
}

func TestErrorsOfOneKindStayApart(t *testing.T) {
	if errors.Is(New(Lost, "gone"), New(Lost, "gone")) {
		t.Error("two errors are one")
	}
	if !errors.Is(With(Lost, io.EOF), io.EOF) {
		t.Error("With hides its error")
	}
}
