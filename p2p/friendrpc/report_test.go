//go:build slow

package friendrpc

import (
	"bufio"
	"bytes"
	"errors"
	"math"
	"testing"

	"holdfast/internal/wire"
)

func TestReportNeedsTheWriteKeyAndSaneNumbers(t *testing.T) {
	if right := (request{Op: opReport}).needs(); right != MayWrite {
		t.Errorf("a report needs the right %d", right)
	}
	for _, c := range []struct {
		request
		want error
	}{
		{request{Wants: math.MaxInt64, Patience: maxPatience, Cards: [][]byte{make([]byte, 900), make([]byte, 900)}}, nil},
		{request{Wants: -1}, ErrRequest},
		{request{Patience: maxPatience + 1}, ErrRequest},
		{request{Cards: [][]byte{make([]byte, maxMessage)}}, ErrRequest},
	} {
		var line bytes.Buffer
		c.Op = opReport
		if err := wire.Send(&line, c.request); err != nil {
			t.Fatal(err)
		}
		if _, err := readRequest(bufio.NewReader(&line)); !errors.Is(err, c.want) {
			t.Errorf("wants %d, patience %d: %v", c.Wants, c.Patience, err)
		}
	}
}
