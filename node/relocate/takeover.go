package relocate

import (
	"context"
	"io"
	"time"

	"holdfast/node/nodeconfig"
)

// This file holds how a repeated move gets the new folder. If the old machine loses its power or its line, ssh does
// not tell the receiver for hours. That receiver would keep the folder locked, while the node is down.

const takeOverWait = 30 * time.Second

// takeOver ends an earlier receiver, and locks a folder that has no node. It calls hangUp when a later one asks for it.
func takeOver(ctx context.Context, dir string, hangUp func()) (unlock func() error, err error) {
	limited, cancel := context.WithTimeout(ctx, takeOverWait)
	defer cancel()
	if err := Stop(limited, dir); err != nil {
		return nil, err
	}
	free, err := nodeconfig.LockFolder(dir)
	if err != nil {
		return nil, err
	}
	asked, end := UntilAsked(ctx, dir)
	context.AfterFunc(asked, hangUp)
	return func() error {
		end()
		return free()
	}, nil
}

// interruptible returns a reader of r whose reads fail after hangUp, even one that already waits.
func interruptible(r io.Reader) (_ io.Reader, hangUp func()) {
	out, in := io.Pipe()
	go func() { // it is not waited for, since r can hang
		_, err := io.Copy(in, r)
		in.CloseWithError(err)
	}()
	return out, func() { out.CloseWithError(ErrCut) }
}
