package fan

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestAGatheringAsksOneMoreForEachThatFailsOrIsLate(t *testing.T) {
	// A source is good (g), fails (f), hangs (h), or gives an answer of no use (u). Two good answers suffice.
	for _, c := range []struct {
		sources         string
		enough          bool
		asked, failures int
		took            time.Duration
	}{
		{"gggg", true, 2, 0, time.Millisecond},
		{"fggg", true, 3, 1, time.Millisecond},
		{"hggg", true, 3, 0, time.Second + time.Millisecond},
		{"hhgg", true, 4, 0, 2*time.Second + time.Millisecond},
		{"uggg", true, 3, 0, 2 * time.Millisecond},
		{"ffgf", false, 4, 3, time.Millisecond},
		{"", false, 0, 0, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			var asked, ended atomic.Int32
			late, begun, good := time.NewTicker(time.Second), time.Now(), 0
			enough, failures := Gathering[byte, bool]{
				Sources: []byte(c.sources), First: 2, Needed: 2, Late: late.C,
				Fetch: func(ctx context.Context, kind byte) (bool, error) {
					asked.Add(1)
					defer ended.Add(1)
					switch kind {
					case 'h':
						<-ctx.Done()
						return false, ctx.Err()
					case 'f':
						return false, errors.New("refused")
					}
					time.Sleep(time.Millisecond)
					return kind == 'g', nil
				},
				Take: func(_ byte, useful bool) bool {
					if useful {
						good++
					}
					return good >= 2
				},
			}.Run(t.Context())
			took := time.Since(begun)
			if enough != c.enough || int(asked.Load()) != c.asked || int(ended.Load()) != c.asked || len(failures) != c.failures || took != c.took {
				t.Errorf("%q: enough is %v after %v; %d asked, %d ended, failures %v", c.sources, enough, took, asked.Load(), ended.Load(), failures)
			}
		})
	}
}
