package bench

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"holdfast/testnet/line"
)

// measureMount measures from the start of mount until all folders of the newest snapshot are listed.
// Where nothing can be mounted, the row says why.
func (l *lineRound) measureMount(ctx context.Context, op string, shape line.Shape, t *grownTree) (LineRow, error) {
	dir, err := os.MkdirTemp(l.dir, "mount-")
	if err != nil {
		return LineRow{}, err
	}
	mounted, unmount := context.WithCancel(ctx)
	defer unmount()
	cmd := l.client.command(mounted, "mount", dir)
	var said bytes.Buffer
	cmd.Stderr = &said
	out, err := cmd.StdoutPipe()
	if err != nil {
		return LineRow{}, err
	}
	ready := false
	row, err := l.measure(op, shape, func() (cost, error) {
		begun := time.Now()
		if err := cmd.Start(); err != nil {
			return cost{}, err
		}
		for lines := bufio.NewScanner(out); !ready && lines.Scan(); {
			ready = strings.Contains(lines.Text(), `"message_type":"mounted"`)
		}
		if !ready {
			return cost{}, ctx.Err()
		}
		err := t.list(filepath.Join(dir, "latest", t.dir))
		return cost{seconds: time.Since(begun).Seconds()}, err
	})
	unmount()
	_ = cmd.Wait() // it was interrupted, or has said why it ended
	switch {
	case err != nil:
		return row, err
	case !ready:
		reason, _, _ := strings.Cut(said.String(), "\n")
		return LineRow{Part: l.part, Op: op, RoundTrip: shape.RoundTrip, Missing: "not measured: mount failed: " + reason}, nil
	}
	row.ClientCPU = cpuOf(cmd.ProcessState)
	return row, nil
}

// list reads every folder of a copy of the tree, one after another, as ls -R does.
func (t *grownTree) list(dir string) error {
	files := 0
	err := filepath.WalkDir(dir, func(_ string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			files++
		}
		return err
	})
	if err == nil && files != t.folders {
		err = fmt.Errorf("%w: %d of %d files are listed", ErrDiffers, files, t.folders)
	}
	return err
}
