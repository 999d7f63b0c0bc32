package bench

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// write makes a file and its folders.
func (f *featureRound) write(path string, content []byte) {
	f.do(func() error {
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return err
		}
		return os.WriteFile(path, content, 0o644)
	})
}

// notes is a tree of short texts, 50 in a folder.
type notes struct {
	dir    string
	count  int
	author *author
	random *rand.Rand
}

// noteName returns the path of a note in its tree.
func noteName(i int) string {
	folder := i / filesPerFolder
	return fmt.Sprintf("part-%d/folder-%d/note-%d.txt", folder/foldersPerLevel, folder%foldersPerLevel, i)
}

func (n notes) path(i int) string { return filepath.Join(n.dir, noteName(i)) }

// text returns a new note of 100 to 1,200 bytes.
func (n notes) text() []byte {
	text := make([]byte, 100+n.random.IntN(1100))
	n.author.write(text)
	return text
}

func (f *featureRound) writeNotes(name string, count int) notes {
	n := notes{dir: f.path(name), count: count, author: newAuthor(f.Seed), random: rand.New(source(f.Seed, name))}
	for i := range count {
		f.write(n.path(i), n.text())
	}
	return n
}

// setUps returns the jobs that make each program's store, and back up one small file.
func (f *featureRound) setUps() []job {
	seed := f.path("seed")
	f.write(filepath.Join(seed, "note"), []byte(vaultName))
	return []job{
		f.own.runs("setup", seed, "--name", vaultName, "--store", f.machine.store, "--yes", "--no-schedule", "--no-notify"),
		f.restic.runs("init").then(f.restic.runs("backup", seed)),
		f.kopia.runs("repository", "create", "filesystem", "--path", f.path("kopia")).then(f.kopia.runs("snapshot", "create", seed)),
	}
}

// stopStore ends the nodes that a command has started, also after a failure.
func (f *featureRound) stopStore() {
	err := f.machine.stopStore(f.ctx)
	f.do(func() error { return err })
}

// withStores does rows with a store for each program. The nodes of holdfast's run as its service would.
func (f *featureRound) withStores(rows func()) {
	f.prepare(f.setUps()...)
	f.stopStore()
	// As in the other programs, every snapshot stays until it is asked to go.
	f.prepare(f.kopia.runs("policy", "set", "--global", "--keep-latest", "100000"))
	f.do(func() error {
		return f.machine.serve(f.ctx, func(n nodes) error {
			f.own.nodes = n
			rows()
			return f.err
		})
	})
}

// backups returns each program's backup of a folder. The flags are for holdfast and restic.
func (f *featureRound) backups(dir string, flags ...string) []job {
	args := slices.Concat([]string{"backup", dir}, flags)
	return []job{f.own.runs(args...), f.restic.runs(args...), f.kopia.runs("snapshot", "create", dir)}
}

// history names the oldest snapshot of a folder, and the two newest.
type history struct{ first, before, newest string }

func historyOf(names []string) history {
	if len(names) == 0 {
		return history{}
	}
	return history{first: names[0], before: names[max(0, len(names)-2)], newest: names[len(names)-1]}
}

// snapshots reads the list of holdfast or of restic, whose rows begin with an ID.
func (t *tool) snapshots(dir string) history {
	var names []string
	for row := range strings.Lines(string(t.output("snapshots", "--path", dir))) {
		id, _, _ := strings.Cut(row, " ")
		if len(id) == 8 && strings.Trim(id, "0123456789abcdef") == "" {
			names = append(names, id)
		}
	}
	return historyOf(names)
}

// kopiaRoots returns the names under which kopia's commands take the snapshots of a folder.
func (f *featureRound) kopiaRoots(dir string) history {
	var snapshots []struct {
		Root struct {
			Name string `json:"obj"`
		} `json:"rootEntry"`
	}
	list := f.kopia.output("snapshot", "list", dir, "--json")
	if list != nil {
		f.do(func() error { return json.Unmarshal(list, &snapshots) })
	}
	var names []string
	for _, s := range snapshots {
		names = append(names, s.Root.Name)
	}
	return historyOf(names)
}

// kit returns the path of the vault's recovery kit.
func (f *featureRound) kit() string {
	return filepath.Join(f.machine.home(), "kit", vaultName+"-kit.txt")
}

// startRows times small commands, with the store running and stopped.
func (f *featureRound) startRows() {
	defer f.stopStore()
	f.row("the version", f.own.runs("--version"), f.restic.runs("version"), f.kopia.runs("--version"))
	f.row("setup with a first backup", f.setUps()...)
	lists := []job{f.own.runs("snapshots"), f.restic.runs("snapshots"), f.kopia.runs("snapshot", "list")}
	states := []job{f.own.runs("status"), f.kopia.runs("repository", "status")}
	f.row("snapshots", lists...)
	f.row("status", states...)
	f.stopStore()
	f.row("snapshots, which starts the store", lists...)
	f.stopStore()
	f.row("status, which starts the store", states...)
	f.write(f.path("seed/more"), []byte("more"))
	f.row("backup of one small file", f.backups(f.path("seed"))...)
	f.row("check of a tiny vault", f.checks()...)
}

func (f *featureRound) checks() []job {
	return []job{f.own.runs("check"), f.restic.runs("check"), f.kopia.runs("snapshot", "verify")}
}

func (f *featureRound) fullChecks() []job {
	return []job{
		f.own.runs("check", "--read-data"), f.restic.runs("check", "--read-data"),
		f.kopia.runs("snapshot", "verify", "--verify-files-percent", "100"),
	}
}

// shapeRows times backups with many patterns, with a list of files, and of one large folder.
func (f *featureRound) shapeRows() {
	f.withStores(func() {
		top := f.path("shapes")
		n := f.writeNotes("shapes/old", f.Files/2)
		f.prepare(f.backups(top)...)
		f.row("unchanged backup", f.backups(top)...)
		old := n.dir
		n.dir = filepath.Join(top, "new")
		f.do(func() error { return os.Rename(old, n.dir) })
		f.row("backup after a folder was renamed", f.backups(top)...)
		f.patternRows(top)
		f.listRows(n)
		f.flatRows(n)
	})
}

func (f *featureRound) patternRows(top string) {
	var patterns []byte
	for i := range 25 {
		patterns = fmt.Appendf(patterns, "*.x%[1]d\ncache%[1]d\n**/tmp%[1]d/*.o\n%[2]s/new/gone-%[1]d\n", i, top)
	}
	const ignoreFile = ".kopiaignore" // kopia takes its patterns from there
	list := filepath.Join(top, ignoreFile)
	f.write(list, patterns)
	excluding := f.backups(top, "--exclude-file", list)
	f.row("backup with 100 patterns", excluding...)
	excluding[0] = f.own.runs("backup", top, "--ignore-file", ignoreFile)
	f.row("backup with 100 patterns in an ignore file", excluding...)
}

func (f *featureRound) listRows(n notes) {
	var paths []byte
	for i := 0; i < n.count; i += 3 {
		paths = fmt.Appendln(paths, n.path(i))
	}
	f.write(f.path("list"), paths)
	args := []string{"backup", "--files-from-verbatim", f.path("list")}
	f.row("backup of a list of files", f.own.runs(args...), f.restic.runs(args...))
}

func (f *featureRound) flatRows(n notes) {
	flat := f.path("flat")
	file := func(i int) string { return fmt.Sprintf("note-%d.txt", i) }
	for i := range n.count {
		f.write(filepath.Join(flat, file(i)), n.text())
	}
	f.row("first backup of one large folder", f.backups(flat)...)
	one := filepath.Join(flat, file(0))
	f.write(one, n.text())
	f.row("its backup with one file changed", f.backups(flat)...)
	root := f.kopiaRoots(flat).newest
	f.row("dump of one of its files", f.own.runs("dump", "latest:"+one), f.restic.runs("dump", "latest", one), f.kopia.runs("show", root+"/"+file(0)))
	f.whileMounted(flat, func(m mounts) { f.row("mount: list one large folder", m.each(statAll)...) })
}
