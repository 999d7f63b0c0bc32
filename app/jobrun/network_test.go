//go:build slow

package jobrun

import (
	"context"
	"errors"
	"os"
	"testing"
	"testing/synctest"
	"time"
)

func TestAwaitEndsWithTheOutageOrTheLimit(t *testing.T) {
	const limit = 10 * time.Minute
	for outage, want := range map[time.Duration]error{0: nil, 20 * time.Second: nil, time.Hour: os.ErrNotExist} {
		synctest.Test(t, func(t *testing.T) {
			begun, told := time.Now(), 0
			err := await(t.Context(), limit, func(context.Context) error {
				if time.Since(begun) < outage {
					return os.ErrNotExist
				}
				return nil
			}, func() { told++ })
			if !errors.Is(err, want) || time.Since(begun) != min(outage, limit) || told != int(min(outage, 1)) {
				t.Errorf("outage of %s: %v after %s, told %d times", outage, err, time.Since(begun), told)
			}
		})
	}
}
