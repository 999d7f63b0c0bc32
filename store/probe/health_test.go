//go:build unix

package probe

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// A write that does not end is a disk that stands still, from Patience on and until it ends.
func TestStill(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ends, writes := make(chan error), new(atomic.Int64)
		p := NewProbe(func() error { writes.Add(1); return <-ends })
		if err := p.Try(time.Second); err != ErrWaits || p.Fault() != nil {
			t.Errorf("after a second: %v, %v", err, p.Fault())
		}
		began := time.Now()
		if err := p.Try(time.Hour); err != ErrWaits || time.Since(began) != 0 || writes.Load() != 1 {
			t.Errorf("a second try: %v after %v, %d writes", err, time.Since(began), writes.Load())
		}
		time.Sleep(Patience - time.Second)
		f := p.Fault()
		if f == nil || f.Kind != Still || !f.Since.Equal(began.Add(-time.Second)) {
			t.Fatalf("after %v: %+v", Patience, f)
		}
		text := f.Error()
		time.Sleep(time.Hour)
		if p.Fault().Error() != text {
			t.Errorf("%v, and an hour before %s", p.Fault(), text)
		}
		ends <- nil
		synctest.Wait()
		if f := p.Fault(); f != nil {
			t.Errorf("it has ended: %v", f)
		}
	})
}

// The same fault keeps its beginning, and ends with the first write that succeeds.
func TestFaults(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var says error
		p := NewProbe(func() error { return says })
		for _, c := range []struct {
			errno syscall.Errno
			want  Kind
		}{{syscall.EROFS, ReadOnly}, {syscall.ENOSPC, Full}, {syscall.EACCES, Denied}, {syscall.EIO, Failing}, {syscall.EMFILE, 0}, {syscall.ENOENT, 0}} {
			says = &fs.PathError{Op: "open", Path: "x", Err: c.errno}
			began := time.Now()
			err := p.Try(time.Minute)
			time.Sleep(time.Hour)
			_ = p.Try(time.Minute)
			if f := p.Fault(); c.want == 0 && (f != nil || err != nil) || c.want != 0 && (f == nil || f.Kind != c.want || !f.Since.Equal(began) || !errors.Is(err, c.errno)) {
				t.Errorf("%v: %+v, %v", c.errno, f, err)
			}
		}
		says = nil
		if err := p.Try(time.Minute); err != nil || p.Fault() != nil {
			t.Error(err)
		}
	})
}

// A folder that is not there is nobody's fault, and is not made.
func TestNothingIsMadeInItsPlace(t *testing.T) {
	folder := filepath.Join(t.TempDir(), "tmp")
	if err := NewProbe(func() error { return WriteSmall(folder) }).Try(time.Minute); err != nil {
		t.Error(err)
	}
	if _, err := os.Lstat(folder); !errors.Is(err, fs.ErrNotExist) {
		t.Error(err)
	}
	if err := os.Mkdir(folder, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := NewProbe(func() error { return WriteSmall(folder) }).Try(time.Minute); err != nil {
		t.Error(err)
	}
	if left, err := os.ReadDir(folder); len(left) != 0 || err != nil {
		t.Errorf("left: %v, %v", left, err)
	}
}

func TestReserve(t *testing.T) {
	dir := t.TempDir()
	size := func() (n int64) {
		files, err := filepath.Glob(filepath.Join(dir, ReserveName, "*"))
		for _, f := range files {
			if fi, e := os.Stat(f); e == nil {
				n += fi.Size()
			}
		}
		if err != nil {
			t.Error(err)
		}
		return n
	}
	if freed, err := UseReserve(dir); freed || err != nil {
		t.Errorf("without one: %v, %v", freed, err)
	}
	for range 2 {
		if err := KeepReserve(dir); err != nil || size() != ReserveSize {
			t.Errorf("%d bytes, %v", size(), err)
		}
		if err := os.Remove(filepath.Join(dir, ReserveName, "7")); err != nil {
			t.Error(err)
		}
	}
	wine := filepath.Join(dir, ReserveName, "wine.csv")
	if err := os.WriteFile(wine, []byte("merlot"), 0o600); err != nil {
		t.Fatal(err)
	}
	if freed, err := UseReserve(dir); !freed || err != nil || size() != int64(len("merlot")) {
		t.Errorf("used: %v, %v, %d bytes left, where the operator has a file", freed, err, size())
	}
}
