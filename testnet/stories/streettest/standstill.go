package streettest

import (
	"bytes"
	"fmt"
	"runtime"
	"runtime/metrics"
	"sync"
	"time"
)

const (
	standstillLook  = time.Second
	standstillLooks = 5
	// idleBytes is what a process without work may allocate between two looks.
	idleBytes = 256 << 10
)

// watchForStandstill ends the process if virtual time stands still. That happens when one goroutine waits for a
// mutex that another holds while it waits for time to pass. The watch runs under the real clock until stop.
func watchForStandstill() (stop func()) {
	stopped := make(chan struct{})
	var watch sync.WaitGroup
	watch.Go(func() {
		buffer, before := make([]byte, 32<<20), allocated()
		var stuck []byte
		for looks := 0; looks < standstillLooks; {
			select {
			case <-stopped:
				return
			case <-time.After(standstillLook):
			}
			stuck = nil
			if allocated()-before < idleBytes {
				stuck = waitingForLocks(buffer[:runtime.Stack(buffer, true)])
			}
			looks++
			if len(stuck) == 0 {
				looks = 0
			}
			before = allocated()
		}
		panic(fmt.Sprintf("virtual time stands still; make this lock a fan.LongLock:\n\n%s", stuck))
	})
	return func() { close(stopped); watch.Wait() }
}

func allocated() uint64 {
	sample := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}

// waitingForLocks returns the stacks of the goroutines under virtual time that wait for a mutex, if all others rest.
func waitingForLocks(stacks []byte) []byte {
	var found [][]byte
	for stack := range bytes.SplitSeq(stacks, []byte("\n\n")) {
		state, _, _ := bytes.Cut(stack, []byte("\n"))
		switch {
		case !bytes.Contains(state, []byte("synctest bubble")), bytes.Contains(state, []byte("durable")):
		case bytes.Contains(state, []byte("Mutex")):
			found = append(found, stack)
		default:
			return nil
		}
	}
	return bytes.Join(found, []byte("\n\n"))
}
