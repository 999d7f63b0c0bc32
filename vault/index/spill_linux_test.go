package index

import (
	"syscall"
	"testing"

	"holdfast/internal/dev/alone"
)

// A full disk may refuse to extend the file. Of that error bbolt keeps only the text.
func TestFileCannotGrow(t *testing.T) {
	alone.Run(t, func() {
		x := reopen(t, config(t))
		var was syscall.Rlimit
		must(t, syscall.Getrlimit(syscall.RLIMIT_FSIZE, &was))
		must(t, syscall.Setrlimit(syscall.RLIMIT_FSIZE, &syscall.Rlimit{Cur: 128 << 10, Max: was.Max}))
		defer func() { must(t, syscall.Setrlimit(syscall.RLIMIT_FSIZE, &was)) }()
		outgrow(t, x)
	})
}
