//go:build slow

package offsite

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/offsite/destination"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
	"holdfast/vault/local"
)

// machine returns a home whose vault has a disk as its destination, and no node.
func machine(t *testing.T) (Config, destination.Record) {
	device, index, err := local.NewDeviceKeys()
	must(t, err)
	vault := newWorld(t, 1, false).vault
	signed := device.Sign("test", vault, []byte{0xa0})
	c := Config{Home: local.Home{Dir: t.TempDir()}, Profile: local.Profile{Name: "shop", Vault: vault, Charter: signed, Grant: signed, Device: device, Index: index}}
	must(t, errors.Join(c.Home.Reserve("shop"), c.Home.Save(c.Profile)))
	at, err := remote.ParseAddress(filepath.Join(t.TempDir(), "usb"))
	must(t, err)
	trial, err := Try(t.Context(), c, Addition{Address: at})
	must(t, err)
	must(t, trial.Accept(t.Context()))
	return c, trial.Record
}

// hung is a disk that answers no read until a channel is closed.
type hung struct {
	remote.Conn
	until chan struct{}
}

func (h hung) Get(context.Context, remote.Version, int64, int64) (io.ReadCloser, error) {
	<-h.until
	return nil, remote.ErrNotFound
}

func TestDiskThatHangsHoldsUpNoJob(t *testing.T) {
	for deadline, want := range map[time.Duration]error{time.Second: context.DeadlineExceeded, time.Hour: remote.ErrAway} {
		c, r := machine(t)
		synctest.Test(t, func(t *testing.T) {
			answers := make(chan struct{})
			defer close(answers)
			c.Connect = func(a remote.Address, key remote.Credentials, o remote.Options) (remote.Conn, error) {
				conn, err := remote.Open(a, key, o)
				return hung{conn, answers}, err
			}
			ctx, cancel := context.WithTimeout(t.Context(), deadline)
			defer cancel()
			if _, err := Run(ctx, c, r.ID, RunOptions{}); !errors.Is(err, want) {
				t.Errorf("%v, want %v", err, want)
			}
		})
	}
}

func TestOnlyTheDiskItselfIsFilled(t *testing.T) {
	c, r := machine(t)
	dir := r.Address.Folder()
	must(t, errors.Join(os.Rename(dir, dir+"1"), os.Mkdir(dir, 0o700)))
	must(t, os.WriteFile(filepath.Join(dir, layout.Marker), []byte(markerLabel+newID()), 0o600))
	found, err := findDisk(c, r, 0)
	if must(t, err); found.at.Folder() != dir+"1" {
		t.Errorf("found at %s", found.at)
	}
	found.Close()
	r.SameDisk = false // so the folder beside it is a copy on the machine's own disk
	if _, err := findDisk(c, r, 0); !errors.Is(err, remote.ErrAway) {
		t.Errorf("a copy passes for the disk: %v", err)
	}
	must(t, errors.Join(c.Book().Save(r), os.Remove(filepath.Join(dir, layout.Marker))))
	if _, err := Try(t.Context(), c, Addition{Address: r.Address}); !errors.Is(err, ErrUnmounted) {
		t.Errorf("its empty mount point is added: %v", err)
	}
}

func TestDiskWithADamagedMarkerIsNotAway(t *testing.T) {
	c, r := machine(t)
	dir := r.Address.Folder()
	must(t, os.Mkdir(filepath.Join(dir, layout.Ledgers), 0o700))
	for marker, want := range map[string]destination.Cause{"encrypted": destination.Gone, markerLabel + newID(): destination.Away} {
		must(t, os.WriteFile(filepath.Join(dir, layout.Marker), []byte(marker), 0o600))
		_, err := findDisk(c, r, 0)
		if got := failureOf(err, destination.Failure{}, time.Now()); got.Cause != want {
			t.Errorf("with the marker %q: %+v", marker, got)
		}
	}
}

// BenchmarkRunOfATiB reports all that a weekly run allocates for the objects of a TiB, which bounds its heap.
func BenchmarkRunOfATiB(b *testing.B) {
	const segments = 32 << 10
	w := newWorld(b, 1, true)
	s := w.backup()
	for range segments - 1 {
		id, files := shardFiles(b, w.vault, w.random, 64)
		w.shards[id], s.segments = files, append(s.segments, id)
	}
	w.mustRun(Weekly)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	for b.Loop() {
		w.mustRun(Samples)
	}
	runtime.ReadMemStats(&after)
	b.ReportMetric(float64(after.TotalAlloc-before.TotalAlloc)/float64(b.N)/1e6, "MB-allocated/run")
	b.ReportMetric(float64(len(w.inventory))/1e6, "MB-inventory")
}
