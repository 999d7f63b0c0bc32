package object

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"holdfast/internal/system/diskspace"
)

// A restore fills a real disk. After any look, it may write all that it has read before the next one.
func TestSpoolYieldsBeforeADrillStops(t *testing.T) {
	dir := t.TempDir()
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=200m"); err != nil {
		t.Skipf("cannot mount a small disk: %v", err)
	}
	t.Cleanup(func() { _ = syscall.Unmount(dir, syscall.MNT_DETACH) }) // the removal of the folder reports a failure
	restored, err := os.Create(filepath.Join(dir, "restored"))
	if err != nil {
		t.Fatal(err)
	}
	defer restored.Close()
	s := NewSpool(dir)
	defer s.Close()
	if taken, _ := newSegment(t).claim(s, 1); taken != 1 {
		t.Fatal("the spool has no room on the empty disk")
	}
	const untilNextLook = MostSpoolBuffered + readAhead + lookEvery
	for size := int64(lookEvery); s.Has(name(1)); size += lookEvery {
		if err := syscall.Fallocate(int(restored.Fd()), 0, 0, size); err != nil {
			t.Fatal(err)
		}
		s.Passed(lookEvery)
		if err := diskspace.Allow(dir, MostSpoolBuffered+untilNextLook); err != nil && s.Has(name(1)) {
			t.Fatalf("the spool keeps its files, and a drill may stop: %v", err)
		}
	}
}
