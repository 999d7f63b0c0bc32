package tablestore

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"holdfast/bucket/table"
)

func TestOnlyASmallTableLoadsOnANearlyFullDisk(t *testing.T) {
	disk := t.TempDir()
	if err := syscall.Mount("tmpfs", disk, "tmpfs", 0, "size=40m"); err != nil {
		t.Skipf("cannot mount a small disk: %v", err)
	}
	defer syscall.Unmount(disk, syscall.MNT_DETACH)
	check(t, os.WriteFile(filepath.Join(disk, "filler"), make([]byte, 33<<20), 0o600))
	for rows, want := range map[int]error{10: nil, 1100: syscall.ENOSPC} {
		s, err := newSorter(filepath.Join(disk, "sort"), sortMemory)
		check(t, err)
		l, err := openLocal(filepath.Join(disk, "table.db"))
		check(t, err)
		l.scratch = true
		load := loader{local: l}
		for i := range rows {
			c := &change{Row: table.Row{Key: fmt.Appendf(nil, "%04d", i), Value: make([]byte, 1000)}}
			check(t, s.add(c))
			load.batch = append(load.batch, weighed{c, weight(c.Row)})
		}
		s.spill() // the last part would stay in memory
		if err := s.drain(nil, func(*change) error { return nil }); !errors.Is(err, want) {
			t.Errorf("sorting %d rows: got %v, want %v", rows, err, want)
		}
		if err := load.flush(t.Context()); !errors.Is(err, want) {
			t.Errorf("loading %d rows: got %v, want %v", rows, err, want)
		}
		s.close()
		check(t, l.discard())
	}
}
