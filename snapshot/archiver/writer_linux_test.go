package archiver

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
	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

var writers = flag.Uint64("writers", 50, "how many seeded writers disturb a backup")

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

	replacing map[int]bool // the files that were moved onto a name that another has had

	copied map[int][]string // by number, the names from which a file was copied before it was deleted there

	passes  int
	atStart map[string]modelItem // of the latest pass

	pauses bool // after each change, so that the stamps show it to be over
	rests  restJudge
	limits *passLimits
}

func newSeededWriter(t *testing.T, seed uint64) *seededWriter {
	w := &seededWriter{t: t, top: t.TempDir() + "/top", random: rand.New(rand.NewPCG(seed, 2))}
	needLocalDisk(t, path.Dir(w.top))
	w.now, w.moves = map[string]modelItem{}, map[int]int{}
	w.replacing, w.copied = map[int]bool{}, map[int][]string{}
	w.makeFolder(w.top)
	for range 8 {
		w.makeFolder(w.newPath())
	}
	for range 25 {
		w.create(w.newPath())
	}
	w.left, w.odds = []int{0, 1, 5, 60, 60}[seed%5], 3+w.random.IntN(20)
	w.pauses, w.rests = seed%2 == 1, restJudge{read: map[int]string{}}
	w.limits = w.drawLimits()
	w.record("")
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

// largeFile is the size from which the writer's files count as large under small limits.
const largeFile = 40

// drawLimits returns nil for the usual ones.
func (w *seededWriter) drawLimits() *passLimits {
	if w.random.IntN(3) == 0 {
		return nil
	}
	return &passLimits{passes: 2 + w.random.IntN(3), fileSize: largeFile, bytes: []int64{-1 << 20, 0, 1 << 20}[w.random.IntN(3)]}
}

// rotate moves a log and its older parts up by one, perhaps in another folder. The program may write one more line first.
func (w *seededWriter) rotate(log string) {
	old := log + ".1"
	if w.random.IntN(2) == 0 {
		old = w.pick(false)
	}
	if old == log {
		return
	}
	if _, exists := w.now[old]; exists && w.random.IntN(2) == 0 {
		w.move(old, old+".2")
	}
	item := w.now[log]
	w.move(log, old)
	w.create(log)
	if w.random.IntN(2) == 0 {
		w.write(old, modelItem{item.number, item.text + "a"})
	}
}

func (w *seededWriter) makeFolder(p string) {
	w.check(os.Mkdir(p, 0o700))
	w.numbers++
	w.now[p] = modelItem{number: w.numbers}
	w.record(p)
}

func (w *seededWriter) create(p string) {
	w.numbers++
	w.write(p, modelItem{w.numbers, fmt.Sprint(w.numbers, " a", strings.Repeat("-", w.random.IntN(2)*largeFile))})
}

// write never shortens a file, so every reading has the file's number.
func (w *seededWriter) write(p string, item modelItem) {
	f, err := os.OpenFile(p, os.O_WRONLY|os.O_CREATE, 0o600)
	w.check(err)
	if _, exists := w.now[p]; !exists {
		w.now[p] = modelItem{}
		w.record(p)
	}
	_, err = f.WriteString(item.text)
	w.check(err)
	w.check(f.Close())
	w.now[p] = item
	w.record(p)
}

func (w *seededWriter) move(from, to string) {
	if isAtOrBelow(to, from) {
		return
	}
	w.check(os.Rename(from, to))
	w.replacing[w.now[from].number] = w.replacing[w.now[from].number] || w.rests.hasExisted(to)
	w.rests.moved = append(w.rests.moved, from)
	for p, item := range maps.Clone(w.now) {
		if isAtOrBelow(p, from) {
			delete(w.now, p)
			w.now[to+p[len(from):]] = item
			w.moves[item.number]++
		}
	}
	w.record(from)
	w.record(to)
}

// remove deletes a file, which may then count as moved.
func (w *seededWriter) remove(file string) {
	w.check(os.Remove(file))
	delete(w.now, file)
	w.rests.moved = append(w.rests.moved, file)
	w.record(file)
}

// importFile copies a file beside a catalogue, adds to the catalogue, and deletes the original.
func (w *seededWriter) importFile(file, catalogue string) {
	item, list := w.now[file], w.now[catalogue]
	w.write(path.Join(path.Dir(catalogue), path.Base(w.newPath())), item)
	w.write(catalogue, modelItem{list.number, list.text + strings.Repeat("-", largeFile)})
	w.copied[item.number] = append(w.copied[item.number], file)
	w.remove(file)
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
	if w.pauses {
		defer func() { awaitStampsAfter(systemTime()) }()
	}
	switch item := w.now[file]; w.random.IntN(15) {
	case 0:
		w.create(w.newPath())
	case 1:
		w.write(file, modelItem{item.number, item.text + "a"})
	case 2: // the size stays
		w.write(file, modelItem{item.number, item.text[:len(item.text)-1] + string(rune('A'+w.left))})
	case 3:
		w.remove(file)
	case 4:
		w.move(file, w.pick(false))
	case 5:
		w.move(w.pick(true), w.newPath())
	case 6:
		w.makeFolder(w.newPath())
	case 7:
		w.move(file, w.newPath())
		w.create(file)
	case 8, 9:
		w.rotate(file)
	case 10, 11, 12, 13:
		w.importFile(file, w.pick(false))
	default:
		w.move(file, w.newPath())
	}
}

// options have the writer act after each look at a name, and before each opening and after each reading of a file.
func (w *seededWriter) options() Options {
	begin := inEachPass(w.top, func(pass int) {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.rests.endPass()
		w.passes, w.atStart = pass, maps.Clone(w.now)
	})
	return Options{
		Excludes: append(begin, func(p string, n *snapshot.Node) bool { w.step(); w.noteVisit(p, n); return false }),
		Progress: func(snapshot.Event) { w.step() },
		Now:      func() time.Time { w.step(); return time.Now() },
	}
}

// storedTree is what a snapshot has below the writer's top.
type storedTree struct {
	texts  map[string]string
	marked map[string]bool
	files  int64
}

func (s storedTree) has(number int) bool {
	isIt := func(text string) bool { return strings.HasPrefix(text, fmt.Sprint(number, " ")) }
	return slices.ContainsFunc(slices.Collect(maps.Values(s.texts)), isIt)
}

func (w *seededWriter) read(m *snapshottest.MemStore, root seal.ChunkID) storedTree {
	s := storedTree{texts: map[string]string{}, marked: map[string]bool{}}
	must(w.t, snapshot.Walk(w.t.Context(), m.Source(), root, w.top, func(p string, n *snapshot.Node) (err error) {
		var text bytes.Buffer
		if n.Type == snapshot.File {
			s.files++
			err = snapshot.Dump(w.t.Context(), m.Source(), root, p, &text)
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
// reaches further down only through a folder that is not stored, or has come, gone or moved since.
func (w *seededWriter) wantOneMoment(s storedTree) {
	for _, p := range slices.AppendSeq(slices.Collect(maps.Keys(s.texts)), maps.Keys(w.atStart)) {
		text, isStored := s.texts[p]
		if item, was := w.atStart[p]; was == isStored && item.text == text {
			continue
		}
		folder := path.Dir(p)
		for !s.marked[folder] && !w.isStoredInPlace(s, folder) {
			folder = path.Dir(folder)
		}
		if !s.marked[folder] {
			w.t.Errorf("%s is stored (%v) as %q without a mark, and was %v", p, isStored, text, w.atStart[p])
		}
	}
	for folder := range s.marked {
		if w.hasStayed(folder) && !w.rests.hasChanged(folder) {
			w.t.Errorf("%s is marked, and has not changed", folder)
		}
	}
}

func (w *seededWriter) isStoredInPlace(s storedTree, folder string) bool {
	_, isStored := s.texts[folder]
	return isStored && w.hasStayed(folder)
}

func (w *seededWriter) hasStayed(folder string) bool {
	item, was := w.atStart[folder]
	return was && w.now[folder] == item
}

// wantMovedFiles checks that no file from before the backup is missing that was moved at most once. If it has
// replaced another before it was read, its name may keep the earlier reading, as a git branch must.
func (w *seededWriter) wantMovedFiles(s storedTree, lastOld int) {
	for p, item := range w.now {
		isWanted := item.text != "" && item.number <= lastOld && w.moves[item.number] <= 1 && !w.replacing[item.number]
		if isWanted && w.copied[item.number] == nil && !s.has(item.number) {
			w.t.Errorf("%s is missing after %d passes", p, w.passes)
		}
	}
}

// The seed fixes the source and the writer's choices, but not the order in which the backup's goroutines call it.
func TestASnapshotIsOneMomentOrNamesTheException(t *testing.T) {
	for seed := range *writers {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			w, m := newSeededWriter(t, seed), snapshottest.NewMemStore()
			m.ChunkSize, m.DuringFile = 4, func([]byte) { w.step() }
			lastOld, changes := w.numbers, w.left
			var told snapshot.Counters
			a := Archiver{Sink: m, Options: w.options(), limits: w.limits}
			a.Options.Stored = func(p string, n *snapshot.Node) { told.Files.Add(1); w.noteStored(m, p, n) }
			a.Options.ResetStored = func() { told.Files.Store(0) }
			root, stats, _, err := a.Paths(t.Context(), []string{path.Dir(w.top)})
			must(t, err)
			stored := w.read(m, root)
			w.wantOneMoment(stored)
			w.wantMovedFiles(stored, lastOld)
			w.wantRestedFolders(stored, lastOld)
			w.wantReadFiles(stored)
			w.wantCopiedFiles(stored)
			if w.passes > changes+1 || stats.Torn > 0 || len(a.Notes().Mixed) != len(stored.marked) {
				t.Errorf("%d passes for %d changes; %q are named, and %v marked", w.passes, changes, a.Notes().Mixed, stored.marked)
			}
			if stats.Dirs-int64(strings.Count(w.top, "/"))+1 != int64(len(stored.texts))-stored.files {
				t.Errorf("%d folders are counted, and %d stored below the top", stats.Dirs, int64(len(stored.texts))-stored.files)
			}
			if stats.Files != stored.files || told.Files.Load() != stored.files {
				t.Errorf("%d files are stored, %d counted and %d told", stored.files, stats.Files, told.Files.Load())
			}
		})
	}
}

// Random changes seldom come after both folders of an import have rested. Here they come as each pass ends.
func TestACopiedAndDeletedFileIsInTheSnapshot(t *testing.T) {
	for seed := range *writers / 2 {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			w, m := newSeededWriter(t, seed), snapshottest.NewMemStore()
			last := w.top + "/z"
			log := last + "/log"
			w.makeFolder(last)
			w.create(log)
			w.left, w.limits = 0, &passLimits{passes: 2 + w.random.IntN(3), fileSize: largeFile, bytes: 1 << 20}
			lastOld := w.numbers
			var unread sync.WaitGroup // files of the first pass
			var first sync.Map
			for p, item := range w.now {
				if item.text != "" && p != log {
					unread.Add(1)
					first.Store(p, true)
				}
			}
			a := Archiver{Sink: m, Options: w.options(), limits: w.limits}
			a.Options.Stored = func(p string, n *snapshot.Node) {
				w.noteStored(m, p, n)
				if _, isFirst := first.LoadAndDelete(p); isFirst {
					unread.Done()
				}
			}
			a.Options.Excludes = append(a.Options.Excludes, inEachPass(last, func(int) {
				unread.Wait()
				w.mu.Lock()
				defer w.mu.Unlock()
				for range 1 + w.random.IntN(3) {
					w.importFile(w.pick(false), w.pick(false))
				}
				if item, exists := w.now[log]; exists { // a folder that changes under the walk would keep all deleted files
					w.write(log, modelItem{item.number, item.text + "a"})
				}
				awaitStampsAfter(systemTime())
			})...)
			awaitStampsAfter(systemTime())
			root, _, _, err := a.Paths(t.Context(), []string{path.Dir(w.top)})
			must(t, err)
			stored := w.read(m, root)
			w.wantOneMoment(stored)
			w.wantRestedFolders(stored, lastOld)
			w.wantCopiedFiles(stored)
		})
	}
}
