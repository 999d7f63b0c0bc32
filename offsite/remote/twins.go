package remote

import (
	"bytes"
	"cmp"
	"context"
	"io"
)

const (
	// maxUnlike is after how many unlike pairs no more are read. An intruder can add versions without end.
	maxUnlike   = 16
	compareStep = 64 << 10
)

// Twins tells a repeated upload from an overwrite. It is not safe for concurrent use.
type Twins struct {
	Store  Store
	unlike int
}

// Are reports whether two versions have the same bytes. It reads them only if their sizes and ETags leave that
// open: a bucket that encrypts gives each upload another ETag. An error says nothing of them.
func (t *Twins) Are(ctx context.Context, a, b Version) (bool, error) {
	switch {
	case a.Marker || b.Marker || a.Size != b.Size:
		return false, nil
	case a.ETag != "" && a.ETag == b.ETag:
		return true, nil
	case t.unlike >= maxUnlike:
		return false, nil
	}
	same, err := t.compare(ctx, a, b)
	if SaysNothing(err) {
		return false, err
	}
	if !same {
		t.unlike++
	}
	return same, nil
}

func (t *Twins) compare(ctx context.Context, a, b Version) (bool, error) {
	first, err := t.Store.Get(ctx, a, 0, ToEnd)
	if err != nil {
		return false, err
	}
	defer first.Close()
	second, err := t.Store.Get(ctx, b, 0, ToEnd)
	if isAny(err, ErrRefused, ErrAnswer) { // a repeated upload is as readable as the first; an intruder may encrypt with his own key
		return false, nil
	}
	if err != nil {
		return false, err
	}
	defer second.Close()
	p, q := make([]byte, compareStep), make([]byte, compareStep)
	for left := a.Size; left > 0; left -= compareStep {
		n := min(left, compareStep)
		_, noFirst := io.ReadFull(first, p[:n])
		_, noSecond := io.ReadFull(second, q[:n])
		if err := cmp.Or(noFirst, noSecond); err != nil || !bytes.Equal(p[:n], q[:n]) {
			return false, err
		}
	}
	return true, nil
}
