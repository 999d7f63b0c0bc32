//go:build slow

package streettest

import (
	"context"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/alone"
	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/virtualnet"
	"holdfast/node/ownstore"
)

func TestAnIdleStoreLetsItsDiskSleep(t *testing.T) {
	effort.Slow(t)
	if runtime.GOOS == "windows" {
		t.Skip("needs sh")
	}
	alone.Run(t, func() { Play(t, 1, sleepBetweenUses) })
}

// withOwnStore returns a shop whose store runs as a service, and has one backup. Its alarms go to the file news.
func withOwnStore(s *Street) (shop *Shop, stop func()) {
	shop = s.Add(virtualnet.Line{Up: 10 * virtualnet.Mbit, Down: 50 * virtualnet.Mbit})
	store := ownstore.Store{Home: shop.Home().Dir}
	_, err := store.Apply(shop.Context(), []string{shop.Path("disk")})
	s.Must(err)
	ctx, cancel := context.WithCancel(shop.Context())
	ended := make(chan error, 1)
	go func() { ended <- store.Serve(ctx) }()
	s.Await("the service", time.Second, time.Minute, store.Runs)
	s.Must(os.Mkdir(shop.Path("files"), 0o700))
	s.Must(os.WriteFile(shop.Path("files", "orders"), []byte("monday"), 0o600))
	shop.Run("setup", shop.Path("files"), "--store", shop.Path("disk"), "--kit", shop.Path("kit.txt"), "--yes", "--no-schedule", "--no-dumps",
		"--exec", "cat >>"+shop.Path("news"))
	return shop, func() { cancel(); s.Must(<-ended) }
}

// lastWrites returns the times of all files and folders. They are real times, so each write changes one.
func lastWrites(s *Street, dir string) map[string]int64 {
	times := map[string]int64{}
	_ = filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error { // a file may go meanwhile
		if err == nil {
			times[path] = info.ModTime().UnixNano()
		}
		return nil
	})
	if len(times) == 0 {
		s.Fatal("no files in", dir)
	}
	return times
}

func sleepBetweenUses(s *Street) {
	shop, stop := withOwnStore(s)
	defer stop()
	writes := func(dir string, during func()) bool {
		before := lastWrites(s, dir)
		during()
		return !maps.Equal(before, lastWrites(s, dir))
	}
	shop.Run("schedule", "check")
	pass(2 * time.Minute)
	// That is long enough for the members to ask each other for news.
	if writes(shop.Path("disk"), func() { pass(12 * time.Minute); shop.Run("schedule", "check") }) {
		s.Error("an idle store or the hourly check has written to the disk")
	}

	probed := shop.Path("disk", "holdfast-store", "seat-1", "volume", "tmp")
	if !writes(probed, func() { shop.Run("snapshots") }) {
		s.Error("the first command after a sleep has not probed the disk")
	}

	shop.Try(s.Context(), "forget", "latest", "--apply", "--phrase-file", shop.Path("kit.txt")) // it then waits for weeks
	pass(3 * time.Minute)
	shop.Run("schedule", "check")
	if news, _ := os.ReadFile(shop.Path("news")); !strings.Contains(string(news), `"kind":"request"`) {
		s.Errorf("the next check has not told of a request to delete: %s", news)
	}

	pass(3 * time.Minute)
	s.Must(os.Rename(shop.Path("disk"), shop.Path("unplugged")))
	pass(2 * time.Minute)
	if r := shop.Run("schedule", "check"); !strings.Contains(r.Err, "missing") {
		s.Errorf("the next check has not noticed an unplugged disk: %s", r.Err)
	}
}
