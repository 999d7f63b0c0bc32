package snapshot

import (
	"bytes"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"holdfast/seal"
)

var writers = flag.Uint64("writers", 40, "how many seeded writers disturb a backup")

// modelItem is a file or folder. A file's text begins with its number.
type modelItem struct {
	number int
	text   string // empty for a folder
}

// seededWriter changes a source at every step of a backup, and keeps a model of it.
type seededWriter struct {
	t   *testing.T
	top string

	mu      sync.Mutex
	random  *rand.Rand
	left    int // changes
	odds    int // of a change at one step
	numbers int
	now     map[string]modelItem
	moves   map[int]int // by number

	replacing map[int]bool // the files that were moved onto another
	rewritten map[int]bool // those of them that were written afterwards

	passes  int
	atStart map[string]modelItem // of the latest pass
	touched map[int]bool         // the folders that have changed since, or whose files have
}

func newSeededWriter(t *testing.T, seed uint64) *seededWriter {
	w := &seededWriter{t: t, top: t.TempDir() + "/top", random: rand.New(rand.NewPCG(seed, 2))}
	needLocalDisk(t, path.Dir(w.top))
	w.now, w.moves, w.touched = map[string]modelItem{}, map[int]int{}, map[int]bool{}
	w.replacing, w.rewritten = map[int]bool{}, map[int]bool{}
	w.makeFolder(w.top)
	for range 8 {
		w.makeFolder(w.newPath())
	}
	for range 25 {
		w.create(w.newPath())
	}
	w.left, w.odds = []int{0, 1, 5, 60, 60}[seed%5], 3+w.random.IntN(20)
	return w
}

func (w *seededWriter) check(err error) {
	if err != nil {
		w.t.Error(err)
	}
}

func (w *seededWriter) pick(folder bool) string {
	all := slices.DeleteFunc(slices.Sorted(maps.Keys(w.now)), func(p string) bool { return (w.now[p].text == "") != folder })
	if len(all) == 0 {
		return ""
	}
	return all[w.random.IntN(len(all))]
}

func (w *seededWriter) newPath() string {
	w.numbers++
	return fmt.Sprintf("%s/%02d.%d", w.pick(true), w.random.IntN(100), w.numbers)
}

func (w *seededWriter) touch(p string) { w.touched[w.now[path.Dir(p)].number] = true }

func (w *seededWriter) makeFolder(p string) {
	w.check(os.Mkdir(p, 0o700))
	w.numbers++
	w.now[p], w.touched[w.numbers] = modelItem{number: w.numbers}, true
	w.touch(p)
}

func (w *seededWriter) create(p string) {
	w.numbers++
	w.write(p, modelItem{w.numbers, fmt.Sprint(w.numbers, " a")})
}

// write never shortens a file, so every reading has the file's number.
func (w *seededWriter) write(p string, item modelItem) {
	f, err := os.OpenFile(p, os.O_WRONLY|os.O_CREATE, 0o600)
	w.check(err)
	_, err = f.WriteString(item.text)
	w.check(err)
	w.check(f.Close())
	w.now[p], w.rewritten[item.number] = item, w.replacing[item.number]
	w.touch(p)
}

func (w *seededWriter) move(from, to string) {
	if isAtOrBelow(to, from) {
		return
	}
	w.check(os.Rename(from, to))
	w.touched[w.now[from].number] = true
	for p, item := range maps.Clone(w.now) {
		if isAtOrBelow(p, from) {
			delete(w.now, p)
			w.now[to+p[len(from):]] = item
			w.moves[item.number]++
		}
	}
	w.touch(from)
	w.touch(to)
}

// step is called between the backup's calls.
func (w *seededWriter) step() {
	w.mu.Lock()
	defer w.mu.Unlock()
	file := w.pick(false)
	if w.left == 0 || file == "" || w.random.IntN(w.odds) > 0 {
		return
	}
	w.left--
	switch item := w.now[file]; w.random.IntN(9) {
	case 0:
		w.create(w.newPath())
	case 1:
		w.write(file, modelItem{item.number, item.text + "a"})
	case 2: // the size stays
		w.write(file, modelItem{item.number, item.text[:len(item.text)-1] + string(rune('A'+w.left))})
	case 3:
		w.check(os.Remove(file))
		delete(w.now, file)
		w.touch(file)
	case 4:
		w.replacing[item.number] = true
		w.move(file, w.pick(false))
	case 5:
		w.move(w.pick(true), w.newPath())
	case 6:
		w.makeFolder(w.newPath())
	case 7: // as a log is rotated
		w.move(file, w.newPath())
		w.create(file)
	default:
		w.move(file, w.newPath())
	}
}

// options have the writer act after each look at a name, and before each opening and after each reading of a file.
func (w *seededWriter) options() ArchiveOptions {
	begin := inEachPass(w.top, func(pass int) {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.passes, w.atStart, w.touched = pass, maps.Clone(w.now), map[int]bool{}
	})
	return ArchiveOptions{
		Excludes: append(begin, func(string, *Node) bool { w.step(); return false }),
		Progress: func(Event) { w.step() },
		Now:      func() time.Time { w.step(); return time.Now() },
	}
}

// storedTree is what a snapshot has below the writer's top.
type storedTree struct {
	texts  map[string]string
	marked map[string]bool
	files  int64
}

func (w *seededWriter) read(m *memStore, root seal.ChunkID) storedTree {
	s := storedTree{texts: map[string]string{}, marked: map[string]bool{}}
	must(w.t, Walk(w.t.Context(), m.source(), root, w.top, func(p string, n *Node) (err error) {
		var text bytes.Buffer
		if n.Type == File {
			s.files++
			err = Dump(w.t.Context(), m.source(), root, p, &text)
		}
		s.texts[p] = text.String()
		if n.Mixed {
			s.marked[p] = true
		}
		return err
	}))
	return s
}

// wantOneMoment checks that each path is as at the start of the last pass, or that its folder is marked. A mark
// reaches further down only through a folder that has come, gone or moved since.
func (w *seededWriter) wantOneMoment(s storedTree) {
	for _, p := range slices.AppendSeq(slices.Collect(maps.Keys(s.texts)), maps.Keys(w.atStart)) {
		text, isStored := s.texts[p]
		if item, was := w.atStart[p]; was == isStored && item.text == text {
			continue
		}
		folder := path.Dir(p)
		for !s.marked[folder] && !w.hasStayed(folder) {
			folder = path.Dir(folder)
		}
		if !s.marked[folder] {
			w.t.Errorf("%s is stored (%v) as %q without a mark, and was %v", p, isStored, text, w.atStart[p])
		}
	}
	for folder := range s.marked {
		if w.hasStayed(folder) && !w.touched[w.now[folder].number] {
			w.t.Errorf("%s is marked, and has not changed in pass %d", folder, w.passes)
		}
	}
}

func (w *seededWriter) hasStayed(folder string) bool {
	item, was := w.atStart[folder]
	return was && w.now[folder] == item
}

// wantMovedFiles checks that no file from before the backup is missing that was moved at most once. If it has
// replaced another and goes on changing, its name keeps the earlier reading, as a git branch must.
func (w *seededWriter) wantMovedFiles(s storedTree, lastOld int) {
	for p, item := range w.now {
		isIt := func(text string) bool { return strings.HasPrefix(text, fmt.Sprint(item.number, " ")) }
		isWanted := item.text != "" && item.number <= lastOld && w.moves[item.number] <= 1 && !w.rewritten[item.number]
		if isWanted && !slices.ContainsFunc(slices.Collect(maps.Values(s.texts)), isIt) {
			w.t.Errorf("%s is missing after %d passes", p, w.passes)
		}
	}
}

// The seed fixes the source and the writer's choices, but not the order in which the backup's goroutines call it.
func TestASnapshotIsOneMomentOrNamesTheException(t *testing.T) {
	for seed := range *writers {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			w, m := newSeededWriter(t, seed), newMemStore()
			m.size, m.duringFile = 4, func([]byte) { w.step() }
			lastOld, changes := w.numbers, w.left
			var told Counters
			a := Archiver{Sink: m, Options: w.options()}
			a.Options.Stored = func(string, *Node) { told.Files.Add(1) }
			a.Options.ResetStored = func() { told.Files.Store(0) }
			root, stats, _, err := a.Paths(t.Context(), []string{path.Dir(w.top)})
			must(t, err)
			stored := w.read(m, root)
			w.wantOneMoment(stored)
			w.wantMovedFiles(stored, lastOld)
			if w.passes > changes+1 || stats.Torn > 0 || len(a.Notes().Mixed) != len(stored.marked) {
				t.Errorf("%d passes for %d changes; %q are named, and %v marked", w.passes, changes, a.Notes().Mixed, stored.marked)
			}
			if stats.Files != stored.files || told.Files.Load() != stored.files {
				t.Errorf("%d files are stored, %d counted and %d told", stored.files, stats.Files, told.Files.Load())
			}
		})
	}
}
