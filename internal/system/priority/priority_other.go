//go:build !linux

package priority

// Elsewhere a lower priority applies to the whole process, or lets other work starve the thread.
const supported = false

func lowerThread() {}
