package inuse

import (
	"cmp"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"

	"holdfast/internal/sqlitefile"
)

// SQLite is the Product of a database that is one file.
const SQLite = "SQLite"

// Database is one that a program is using.
type Database struct {
	Product string
	Path    string // its folder, or its file
	Program
	Deleted bool // the program has files open that are no longer there
}

// Program is a running process. Its fields are zero where the system does not tell them.
type Program struct {
	Name string
	PID  int
}

// processes is what the system shows of the running programs.
type processes struct {
	files   map[fileID][]Program   // open ones
	folders map[fileID]Program     // of PostgreSQL's data, logs of transactions and tablespaces
	deleted map[string]deletedFile // by the paths that they had
	hidden  map[int]string         // the names of those that this user may not examine
	unknown bool                   // the system shows no process at all
}

// Finder finds the databases that are in use. It looks at the processes once, when it first needs them. It compares
// files by their numbers, so a server in a container counts. One goroutine uses it.
type Finder struct {
	running  func() processes
	byFolder map[string]Database // zero for a folder that belongs to no server
}

// NewFinder returns a Finder that has not looked yet.
func NewFinder() *Finder {
	return &Finder{running: sync.OnceValue(readProcesses), byFolder: map[string]Database{}}
}

// Of returns the database that would be harmed if a file were added, replaced or deleted at a clean, absolute path.
func (f *Finder) Of(path string) (Database, bool) {
	if server, found := f.Around(filepath.Dir(path)); found {
		return server, true
	}
	if db, found := f.inFile(path); found {
		return db, true
	}
	for _, suffix := range []string{"-wal", "-journal", "-shm"} {
		if file, isJournal := strings.CutSuffix(path, suffix); isJournal {
			return f.inFile(file)
		}
	}
	return Database{}, false
}

// Around returns the server whose data folder is a folder, or lies above it.
func (f *Finder) Around(dir string) (Database, bool) {
	db, known := f.byFolder[dir]
	if !known {
		if above := filepath.Dir(dir); above != dir {
			db, _ = f.Around(above)
		}
		if db.Path == "" {
			db = f.serverIn(dir)
		}
		f.byFolder[dir] = db
	}
	return db, db.Path != ""
}

func (f *Finder) serverIn(dir string) Database {
	if program, runs := f.postgresIn(dir); runs {
		return Database{Product: PostgreSQL, Path: dir, Program: program}
	}
	for _, p := range Products() {
		marker := filepath.Join(dir, p.Marker)
		if p.Marker[0] == '.' || !isRegular(marker) {
			continue
		}
		for _, program := range f.holders(marker) {
			if slices.Contains(p.Programs, program.Name) {
				return Database{Product: p.Name, Path: dir, Program: program}
			}
		}
		if p.locked == "" {
			continue
		}
		if _, locker := examine(filepath.Join(dir, p.locked)); locker != 0 { // another user's, or outside this container
			return Database{Product: p.Name, Path: dir, Program: programOf(locker)}
		}
	}
	deleted, _ := f.deletedAt(dir)
	return deleted
}

// postgresIn cannot trust postmaster.pid alone: a crash or a restore leaves that file behind.
func (f *Finder) postgresIn(dir string) (Program, bool) {
	if id, known := idAt(dir); known {
		if program, runs := f.running().folders[id]; runs {
			return program, true
		}
	}
	file := filepath.Join(dir, "postmaster.pid")
	if !isRegular(file) {
		return Program{}, false
	}
	lines := strings.Split(string(startOf(file, 4096)), "\n") // process, data folder
	pid, err := strconv.Atoi(lines[0])
	if err != nil || len(lines) < 2 || !sameFile(dir, strings.TrimSpace(lines[1])) {
		return Program{}, false
	}
	name := f.running().hidden[pid]
	p, _ := productOf(name)
	return Program{name, pid}, p.Name == PostgreSQL || f.running().unknown
}

// inFile finds a server's data file, or an SQLite database that is open.
func (f *Finder) inFile(path string) (Database, bool) {
	if db, found := f.deletedAt(path); found {
		return db, true
	}
	info, err := os.Lstat(path)
	if err != nil || !info.Mode().IsRegular() {
		return Database{}, false
	}
	holders := f.holders(path)
	for _, program := range holders {
		if p, isServer := productOf(program.Name); isServer && p.isData(filepath.Base(path)) {
			return Database{Product: p.Name, Path: path, Program: program}, true
		}
	}
	const smallestPage = 512
	if info.Size() == 0 || info.Size()%smallestPage != 0 {
		return Database{}, false
	}
	start, locker := examine(path)
	if len(holders) == 0 && locker == 0 {
		return Database{}, false
	}
	hasJournal := isRegular(path+"-wal") || isRegular(path+"-journal") // an encrypted one shows nothing else
	if !sqlitefile.IsDatabase(start) && !hasJournal {
		return Database{}, false
	}
	program := programOf(locker)
	if len(holders) > 0 {
		program = cmp.Or(program, holders[0])
	}
	return Database{Product: SQLite, Path: path, Program: program}, true
}

func (f *Finder) holders(path string) []Program {
	id, known := idAt(path)
	if !known {
		return nil
	}
	return f.running().files[id]
}

// examine returns the first bytes of a regular file, and the lockHolder. This process keeps its own locks on the file.
func examine(path string) (start []byte, locker int) {
	file := openRegular(path)
	if file == nil {
		return nil, 0
	}
	defer Close(file)
	start, _ = io.ReadAll(io.NewSectionReader(file, 0, 16))
	return start, lockHolder(file)
}

func startOf(path string, most int64) []byte {
	file := openRegular(path)
	if file == nil {
		return nil
	}
	defer file.Close()
	start, _ := io.ReadAll(io.NewSectionReader(file, 0, most))
	return start
}

// openRegular returns nil for anything else, and for what cannot be opened. It never waits for a pipe or a lease.
func openRegular(path string) *os.File {
	info, err := os.Lstat(path)
	if err != nil || !info.Mode().IsRegular() {
		return nil
	}
	if file := Reopen(info); file != nil {
		return file
	}
	file, _ := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	return file
}

func isRegular(path string) bool {
	info, err := os.Lstat(path)
	return err == nil && info.Mode().IsRegular()
}

func sameFile(a, b string) bool {
	one, err := os.Stat(a)
	other, failed := os.Stat(b)
	return err == nil && failed == nil && os.SameFile(one, other)
}
