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
	standstillLook  = 2 * time.Second
	standstillLooks = 60
	// idleBytes is what the watch itself may allocate between two looks.
	idleBytes = 16 << 10
)

// watchForStandstill ends the process if virtual time stands still. That happens when one goroutine waits for a
// mutex that another holds while it waits for time to pass. The watch runs under the real clock until stop.
func watchForStandstill() (stop func()) {
	stopped := make(chan struct{})
	var watch sync.WaitGroup
	watch.Go(func() {
		allocated := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}}
		var last uint64
		for idle := 0; idle < standstillLooks; {
			select {
			case <-stopped:
				return
			case <-time.After(standstillLook):
			}
			metrics.Read(allocated)
			now := allocated[0].Value.Uint64()
			if idle++; now-last > idleBytes {
				idle = 0
			}
			last = now
		}
		panic(fmt.Sprintf("virtual time stands still; these goroutines keep it from passing:\n\n%s", restless()))
	})
	return func() { close(stopped); watch.Wait() }
}

// restless returns the stacks of the goroutines under virtual time whose wait synctest does not count as rest.
func restless() []byte {
	all := make([]byte, 64<<20)
	var found [][]byte
	for stack := range bytes.SplitSeq(all[:runtime.Stack(all, true)], []byte("\n\n")) {
		state, _, _ := bytes.Cut(stack, []byte("\n"))
		if bytes.Contains(state, []byte("synctest bubble")) && !bytes.Contains(state, []byte("durable")) {
			found = append(found, stack)
		}
	}
	return bytes.Join(found, []byte("\n\n"))
}
