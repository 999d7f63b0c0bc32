//go:build slow

package jobrun

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"holdfast/internal/system/priority"
)

func niceOfThread() int {
	raw, _ := unix.Getpriority(unix.PRIO_PROCESS, unix.Gettid())
	return 20 - raw
}

func TestOnlyScheduledBackupsOfFilesAreLowered(t *testing.T) {
	file := filepath.Join(t.TempDir(), "holdfast.toml")
	const text = "[jobs.files]\npaths = [\"shop\"]\n[jobs.dump]\ncommand = [\"true\"]\nstdin-name = \"shop.sql\"\n"
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	normal, scheduled := niceOfThread(), Request{Wait: time.Minute}
	for name, c := range map[string]struct {
		job     string
		options Request
		want    int
	}{
		"typed":            {"files", Request{}, normal},
		"scheduled":        {"files", scheduled, min(normal+10, 19)},
		"a scheduled dump": {"dump", scheduled, normal},
	} {
		all, err := Load(file, []string{c.job})
		if err != nil {
			t.Fatal(err)
		}
		nice := make(chan int)
		go func() {
			priority.Lower(c.options.withPriority(t.Context(), all[0]))
			nice <- niceOfThread()
		}()
		if got := <-nice; got != c.want {
			t.Errorf("%s: a reader has nice %d, not %d", name, got, c.want)
		}
	}
}
