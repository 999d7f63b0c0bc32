//go:build slow

package relocate

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/internal/dev/seeded"
)

var errNeeded = errors.New("a vault needs the node")

// member is a node of a network that can do without spare nodes. Each of its steps takes a random time.
type member struct {
	absent *atomic.Int64 // of the whole network
	spare  int64
	away   int64 // 1 while its own absence is announced
	random *rand.Rand
}

func (m *member) delay() { time.Sleep(time.Duration(m.random.Int64N(int64(time.Second)))) }

func (m *member) CanStop(context.Context) error {
	others := m.absent.Load() - m.away
	m.delay()
	if others >= m.spare {
		return errNeeded
	}
	return nil
}

func (m *member) Announce(context.Context) error {
	m.delay()
	m.away = 1
	m.absent.Add(1)
	return nil
}

func (m *member) Withdraw() error {
	m.delay()
	m.absent.Add(-m.away)
	m.away = 0
	return nil
}

// Law: no more nodes stop than the network can spare, and only those stay announced as absent.
func TestSimultaneousMovesLeaveTheQuorum(t *testing.T) {
	random, moved := rand.New(rand.NewPCG(seeded.Seed(t), 0)), int64(0)
	for range 200 {
		synctest.Test(t, func(t *testing.T) {
			var absent, stopped atomic.Int64
			var moves sync.WaitGroup
			spare := 1 + random.Int64N(2)
			for range 3*spare + 1 {
				m := &member{absent: &absent, spare: spare, random: rand.New(rand.NewPCG(random.Uint64(), 0))}
				moves.Go(func() {
					if TakeTurn(t.Context(), m) == nil {
						stopped.Add(1)
					}
				})
			}
			moves.Wait()
			if stopped.Load() > spare || absent.Load() != stopped.Load() {
				t.Fatalf("%d nodes have stopped and %d are announced, while %d can be spared", stopped.Load(), absent.Load(), spare)
			}
			moved += min(stopped.Load(), 1)
		})
	}
	if moved < 100 {
		t.Errorf("a node has moved in only %d of 200 networks", moved)
	}
}
