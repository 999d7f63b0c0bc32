package priority

import "golang.org/x/sys/unix"

const supported = true

// step leaves a thread a tenth of a core that another one wants too. Linux derives the disk priority from it, within
// the best-effort class.
const step = 10

// lowerThread ignores errors: the work is then done at the normal priority.
func lowerThread() {
	if raw, err := unix.Getpriority(unix.PRIO_PROCESS, unix.Gettid()); err == nil {
		nice := 20 - raw                                                  // as the system call encodes it
		_ = unix.Setpriority(unix.PRIO_PROCESS, unix.Gettid(), nice+step) // Linux stops at 19
	}
}
