//go:build slow

package largevault

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// sampleEvery is how often the processes' memory is read.
const sampleEvery = 20 * time.Millisecond

// cost is what all children of this process have used together during one row.
type cost struct {
	wall, cpu time.Duration
	storeCPU  time.Duration // the store's part of cpu

	// memory is the peak of the pages that the system cannot take back without swap. A container's limit must cover it.
	memory, storeMemory int64
	// resident also has the pages of mapped files and of the program.
	resident int64
}

func (c cost) plus(d cost) cost {
	return cost{c.wall + d.wall, c.cpu + d.cpu, c.storeCPU + d.storeCPU, max(c.memory, d.memory), max(c.storeMemory, d.storeMemory), max(c.resident, d.resident)}
}

// adoptOrphans makes the processes that a command leaves running children of this one, so that they are measured too.
func adoptOrphans() { check(unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)) }

func children() (pids []int) {
	for _, path := range must(filepath.Glob("/proc/self/task/*/children")) {
		text, _ := os.ReadFile(path) // the thread may have ended
		for field := range strings.FieldsSeq(string(text)) {
			pids = append(pids, must(strconv.Atoi(field)))
		}
	}
	return pids
}

// cpuOf returns what a process has used so far, and 0 for one that is gone.
func cpuOf(pid int) time.Duration {
	const tick = 10 * time.Millisecond
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0
	}
	fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
	return time.Duration(must(strconv.Atoi(fields[11]))+must(strconv.Atoi(fields[12]))) * tick
}

// endedCPU returns what the children have used that have been waited for.
func endedCPU() time.Duration {
	var usage syscall.Rusage
	check(syscall.Getrusage(syscall.RUSAGE_CHILDREN, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// memoryOf returns a process's anonymous and resident bytes. They are 0 for one that is gone, or still shares this one's.
func memoryOf(pid int) (anonymous, resident int64) {
	statm, _ := os.ReadFile(fmt.Sprintf("/proc/%d/statm", pid))
	var size, shared int64
	if _, err := fmt.Sscan(string(statm), &size, &resident, &shared); err != nil {
		return 0, 0
	}
	page := int64(os.Getpagesize())
	return (resident - shared) * page, resident * page
}

// hasExecuted reports whether a child runs its own program by now. Until then it shows this process's memory.
func hasExecuted(pid int) bool {
	own, _ := os.Readlink("/proc/self/exe")
	its, _ := os.Readlink(fmt.Sprintf("/proc/%d/exe", pid))
	return its != own
}

// measure calls f, which must wait for all children that it starts but the store. Store returns its process, or 0.
func measure(store func() int, f func()) (c cost) {
	stop := make(chan struct{})
	var sampling sync.WaitGroup
	sampling.Go(func() {
		for {
			c.sample(store())
			select {
			case <-stop:
				return
			case <-time.After(sampleEvery):
			}
		}
	})
	began, ended, storeCPU := time.Now(), endedCPU(), cpuOf(store())
	func() {
		defer sampling.Wait()
		defer close(stop)
		f()
	}()
	c.wall, c.storeCPU = time.Since(began), cpuOf(store())-storeCPU
	c.cpu = endedCPU() - ended + c.storeCPU
	return c
}

func (c *cost) sample(store int) {
	var memory, resident int64
	for _, pid := range children() {
		if !hasExecuted(pid) {
			continue
		}
		own, all := memoryOf(pid)
		memory, resident = memory+own, resident+all
		if pid == store {
			c.storeMemory = max(c.storeMemory, own)
		}
	}
	c.memory, c.resident = max(c.memory, memory), max(c.resident, resident)
}
