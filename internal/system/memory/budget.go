package memory

import (
	"fmt"
	"math"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"

	"github.com/KimMachineGun/automemlimit/memlimit"

	"holdfast/internal/typed"
)

// Env names the variable that overrides the budget.
const Env = "HOLDFAST_MEMORY"

// The budgets for which Pick is given sizes.
const (
	Least = 128 << 20 // a node serves within it
	Small = 256 << 20 // a client, its store and a background copy share it; so do a gateway and its store
	Roomy = 768 << 20 // from here on, more memory brings no speed
)

const (
	// nearlySmall counts as Small. A limit of 256 MB is a little less, and so is half of what a machine with 512 MiB reports.
	nearlySmall  = 228 << 20
	leastSetting = 16 << 20 // a smaller one lacks its unit
	perCore      = 96 << 20 // of a tight budget; each busy core holds a compressor and some chunks
)

// Budget is the memory that all of holdfast's processes may take together. The zero value is unknown, and roomy.
type Budget struct {
	Found int64 // the limit of the machine or the cgroup, whatever Env says
	Limit int64 // that, or what Env says
	Bytes int64 // those that buffers are sized from
	IsSet bool  // by Env
}

var current = sync.OnceValues(func() (Budget, error) {
	machine, _ := memlimit.FromSystem() // 0 where the system does not say
	return budgetOf(os.Getenv(Env), int64(min(machine, math.MaxInt64)), ownGroup("/").limit())
})

// Current returns this process's budget. It never changes.
func Current() Budget {
	b, _ := current() // see Check
	return b
}

// Check returns an error if Env has no valid value. Current then ignores it.
func Check() error {
	_, err := current()
	return err
}

// budgetOf takes 0 for a limit that is unknown.
//
// SPEC: The budget is the limit of the container or service, or half of the machine's memory if that is less.
func budgetOf(setting string, machine, group int64) (Budget, error) {
	found := Budget{Limit: tightest(machine, group), Bytes: tightest(machine/2, group)}
	found.Found = found.Limit
	if setting == "" || setting == "auto" {
		return found, nil
	}
	size, err := typed.ParseSize(setting)
	if err != nil || size < leastSetting {
		return found, fmt.Errorf("%s is %.40q: give auto, or a size such as 256MiB", Env, setting)
	}
	return Budget{Found: found.Found, Limit: int64(size), Bytes: int64(size), IsSet: true}, nil
}

func tightest(a, b int64) int64 {
	if a <= 0 || b <= 0 {
		return max(a, b, 0)
	}
	return min(a, b)
}

// IsTight reports whether buffers are smaller than on a roomy machine.
func (b Budget) IsTight() bool { return b.Bytes > 0 && b.Bytes < Roomy }

// Pick returns a size or a count for this process, given those for the budgets Least, Small and Roomy.
// Between two of these it grows evenly, and is rounded down.
func Pick[T ~int | ~int64](least, small, roomy T) T {
	return T(Current().pick(int64(least), int64(small), int64(roomy)))
}

func (b Budget) pick(least, small, roomy int64) int64 {
	between := func(from, to, low, high int64) int64 { return low + (high-low)*((b.Bytes-from)>>20)/((to-from)>>20) }
	switch {
	case !b.IsTight():
		return roomy
	case b.Bytes >= Small:
		return min(between(Small, Roomy, small, roomy), roomy)
	case b.Bytes >= nearlySmall:
		return min(small, roomy)
	case b.Bytes >= Least:
		return min(between(Least, nearlySmall, least, small), roomy)
	}
	return min(least, roomy)
}

// Cores returns how many cores the budget has buffers for.
func Cores() int { return Current().cores(runtime.GOMAXPROCS(0)) }

func (b Budget) cores(all int) int {
	if !b.IsTight() {
		return all
	}
	return min(all, max(2, int(b.Bytes/perCore)))
}

// HeapExceeds reports whether the budget is tight, and the last collection has found more than so many bytes in use.
func HeapExceeds(bytes int64) bool {
	if !Current().IsTight() {
		return false
	}
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(live)
	return int64(live[0].Value.Uint64()) > bytes
}

// Reclaim gives the heap's garbage back to the system if the budget is tight. It takes some milliseconds, so it is for
// callers that are about to allocate many MiB at once.
func Reclaim() {
	if Current().IsTight() {
		debug.FreeOSMemory()
	}
}
