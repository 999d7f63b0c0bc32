package destination

import (
	"context"
	"errors"
	"testing"
	"time"
)

func TestOneRunInTheBackgroundWorksAndOneWaits(t *testing.T) {
	b := Book{dir: t.TempDir()}
	endFirst, err := b.Background(t.Context(), func() {})
	if err != nil {
		t.Fatal(err)
	}
	queued, second := make(chan struct{}), make(chan error, 1)
	go func() {
		end, err := b.Background(t.Context(), func() { close(queued) })
		if err == nil {
			end()
		}
		second <- err
	}()
	<-queued
	if _, err := b.Background(t.Context(), func() {}); !errors.Is(err, ErrBusy) {
		t.Errorf("a third run: %v", err)
	}
	waited := false
	b.Foreground(t.Context(), func() { waited = true; endFirst() })()
	if err := <-second; err != nil || !waited {
		t.Errorf("the second run: %v; the foreground has waited: %v", err, waited)
	}
}

func TestBackgroundWaitsForTheForeground(t *testing.T) {
	b := Book{dir: t.TempDir()}
	defer b.Foreground(t.Context(), func() { t.Error("there is nothing to wait for") })()
	ctx, cancel := context.WithTimeout(t.Context(), 2*lockRetry)
	defer cancel()
	if _, err := b.Background(ctx, func() {}); !errors.Is(err, context.DeadlineExceeded) {
		t.Error(err)
	}
}

func TestCopyWithUncommittedWritesIsAsOldAsItsLastCommit(t *testing.T) {
	now := time.Now()
	c := Copy{Complete: now, Uncommitted: Uncommitted{Bytes: 1, Since: now.Add(-time.Hour)}}
	if !c.LacksWrites() || !c.AsOf().Equal(c.Uncommitted.Since) {
		t.Errorf("%v", c.AsOf())
	}
}
