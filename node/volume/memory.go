package volume

import (
	"math"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

// machineMemory returns the bytes of memory that this process can get: the machine's, or less under
// the limit of a container or a service. It is 0 if the system does not say.
func machineMemory() int64 {
	return leastMemory(memlimit.FromSystem, memlimit.FromCgroup)
}

// leastMemory returns the smallest limit that is known. No pointer reaches more than math.MaxInt bytes.
func leastMemory(limits ...memlimit.Provider) (least int64) {
	for _, limit := range limits {
		n, err := limit()
		if n = min(n, math.MaxInt, math.MaxInt64/4); err == nil && n > 0 && (least == 0 || int64(n) < least) {
			least = int64(n)
		}
	}
	return least
}
