package setup

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"holdfast/snapshot"
	"holdfast/snapshot/archiver"
	"holdfast/snapshot/pieces"
	"holdfast/vault/jobs"
	"holdfast/vault/local"
	"holdfast/vault/local/statefile"
)

// This file holds what a person is told about small chunks, which are off in a network unless he asks for them.

// SmallChunksKey names the setting of a job, and the flag.
const SmallChunksKey = "small-chunks"

// SmallChunksOffer says what the setting brings, and what it costs.
const SmallChunksOffer = "With small chunks, a backup sends only what has changed in a database, " +
	"but those who hold the data could then tell a busy day from a quiet one."

// NoteSmallChunksNamed records that the setting is named for a job, or for plain backups if job is empty. It reports
// whether that is the first time.
func NoteSmallChunksNamed(h local.Home, job string) (isFirst bool) {
	const limit = 1 << 20
	file := statefile.File{Path: filepath.Join(h.Dir, "small-chunks-named"), Limit: limit}
	named, _, _ := file.Load() // at worst it is named again
	line := "job:" + job
	if slices.Contains(strings.Fields(string(named)), line) {
		return false
	}
	return file.Save(append(named, line+"\n"...)) == nil // otherwise every backup would name it
}

// HasDatabase reports whether the sources have an SQLite file or an SQL dump. It opens only files that are likely to be one.
func (s Sources) HasDatabase(ctx context.Context) (found bool) {
	const mostOpened = 10_000
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	var mu sync.Mutex
	opened := 0
	s.walk(ctx, s.Paths, archiver.Options{Progress: func(e snapshot.Event) {
		mu.Lock()
		defer mu.Unlock()
		isTakenFile := e.Type == snapshot.File && e.Action == snapshot.Done
		if ctx.Err() != nil || !isTakenFile || !mayBeDatabase(e.Path, e.Size) {
			return
		}
		opened++
		found = isDatabase(e.Path)
		if found || opened == mostOpened {
			stop()
		}
	}})
	return found
}

func mayBeDatabase(path string, size int64) bool {
	const smallestPage = 512
	isOfPages := size > 0 && size%smallestPage == 0
	return isOfPages || slices.Contains([]string{".sql", ".dump"}, strings.ToLower(filepath.Ext(path)))
}

func isDatabase(path string) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	head, _ := io.ReadAll(io.LimitReader(f, pieces.HeadSize)) // the backup names what cannot be read
	return pieces.Detect(head).IsDatabase()
}

func (c Change) smallChunksEdits(j jobs.Job) []jobs.Edit {
	if c.SmallChunks == "" || c.SmallChunks == j.Value(SmallChunksKey) {
		return nil
	}
	return []jobs.Edit{{Job: j.Name, Key: SmallChunksKey, Values: []string{c.SmallChunks}}}
}
