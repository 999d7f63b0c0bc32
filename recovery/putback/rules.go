package putback

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode"

	"holdfast/internal/system/inuse"
)

// Why something stays below the target.
var (
	ErrOddPath  = errors.New("it is no plain absolute path on this system")
	ErrSystem   = errors.New("it belongs to the system")
	ErrOwn      = errors.New("it may hold settings or timers, which setup resumes")
	ErrTarget   = errors.New("the target lies there")
	ErrOccupied = errors.New("the old path is not empty")
	ErrLink     = errors.New("a link could lead elsewhere")
	ErrDenied   = errors.New("this user may not write to the old path")
	ErrInUse    = errors.New("a program is still using a deleted database at the old path")
	ErrServer   = errors.New("it is a database server's folder, and the dump replaces it")
)

// Rules say what may be put back on this machine.
type Rules struct {
	Target string   // absolute
	Own    []string // the absolute paths of this machine's holdfast settings, keys and cache

	PostgreSQL, MySQL bool // a dump may replace the data folders of that product

	Held map[string]error // absolute places below the target that stay there, with the reasons

	InUse *inuse.Finder // nil if databases in use are no obstacle
}

// systemFolders are never filled, nor is anything in or above them.
func systemFolders() []string {
	all := strings.Fields(`/bin /boot /dev /etc /lib /lib32 /lib64 /libx32 /nix /proc /run /sbin /snap /sys /usr
		/var/cron /var/db /var/lock /var/run /var/spool /var/lib/apt /var/lib/dpkg /var/lib/polkit-1 /var/lib/rpm /var/lib/sudo
		/var/lib/systemd /var/lib/holdfast /Library /System /private/etc /private/var/at /private/var/db`)
	for _, name := range []string{"SystemRoot", "ProgramFiles", "ProgramFiles(x86)", "ProgramData"} {
		if dir := os.Getenv(name); dir != "" {
			all = append(all, dir)
		}
	}
	return all
}

// ownEndings are where any user has holdfast's settings, or timers.
func ownEndings() []string {
	return []string{
		"holdfast.toml", ".config/holdfast", ".config/systemd", ".local/share/systemd",
		"Library/Application Support/holdfast", "Library/LaunchAgents", "AppData/Roaming/holdfast", "Start Menu/Programs/Startup",
	}
}

// folded is a path for comparisons. Some file systems ignore case.
func folded(path string) string {
	return strings.TrimSuffix(strings.ToLower(filepath.ToSlash(path)), "/") + "/"
}

// Within reports whether a path is a folder, or lies in it.
func Within(path, folder string) bool {
	rel, err := filepath.Rel(folder, path)
	return err == nil && filepath.IsLocal(rel)
}

func (r Rules) isOwn(path string) bool {
	path = folded(path)
	return slices.ContainsFunc(r.Own, func(own string) bool { return strings.HasPrefix(path, folded(own)) }) ||
		slices.ContainsFunc(ownEndings(), func(end string) bool { return strings.Contains(path, "/"+folded(end)) })
}

// leadsToOwn reports whether a link at a path would decide where settings or timers are read from.
func (r Rules) leadsToOwn(path string) bool {
	for _, end := range ownEndings() {
		for above := filepath.Dir(end); above != "."; above = filepath.Dir(above) {
			if strings.HasSuffix(folded(path), "/"+folded(above)) {
				return true
			}
		}
	}
	return slices.ContainsFunc(r.Own, func(own string) bool { return strings.HasPrefix(folded(own), folded(path)) })
}

// IsPlain reports whether a text is shown as it is.
func IsPlain(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsPrint(r) })
}

// Check returns why an old path cannot be filled now.
//
// SPEC: Only an absent or empty path is filled, and no link is followed.
func (r Rules) Check(path string) error {
	overlaps := func(folder string) bool {
		return strings.HasPrefix(folded(path), folded(folder)) || strings.HasPrefix(folded(folder), folded(path))
	}
	switch {
	case !filepath.IsAbs(path) || path != filepath.Clean(path) || !IsPlain(path):
		return ErrOddPath
	case slices.ContainsFunc(systemFolders(), overlaps):
		return ErrSystem
	case r.isOwn(path):
		return ErrOwn
	}
	if err := checkNoLink("", path); err != nil {
		return err
	}
	if !isVacant(path) {
		return ErrOccupied
	}
	if overlaps(r.Target) {
		return ErrTarget
	}
	if !mayFill(path) {
		return ErrDenied
	}
	return r.checkUnused(path)
}

func (r Rules) checkUnused(path string) error {
	if r.InUse == nil {
		return nil
	}
	if db, found := r.InUse.DeletedIn(path); found {
		return fmt.Errorf("%w: %s (process %d)", ErrInUse, db.Name, db.PID)
	}
	return nil
}

// IsHidden reports whether a name in a path begins with a dot, as .ssh and .profile do.
func IsHidden(path string) bool { return strings.Contains(filepath.ToSlash(path), "/.") }

// checkNoLink looks at each name from below a top folder down to a path. The top may be empty.
func checkNoLink(top, path string) error {
	for ; path != top && path != filepath.Dir(path); path = filepath.Dir(path) {
		info, err := os.Lstat(path)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if err == nil && !info.IsDir() && !info.Mode().IsRegular() {
			return fmt.Errorf("%w: %s", ErrLink, path)
		}
	}
	return nil
}

// lostAndFound is in a file system that has just been made.
const lostAndFound = "lost+found"

func isVacant(path string) bool {
	info, err := os.Lstat(path)
	if err != nil || !info.IsDir() {
		return errors.Is(err, fs.ErrNotExist) || err == nil && info.Size() == 0
	}
	entries, err := os.ReadDir(path)
	return err == nil && !slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() != lostAndFound && e.Name() != stageName })
}

// Left is a part of a source that stays below the target.
type Left struct {
	Path string // below the target
	Why  error
}

// WhyHeld returns the reason if a place below the target is one of Held, or lies in one.
func (r Rules) WhyHeld(place string) error {
	for held, why := range r.Held {
		if Within(place, held) {
			return why
		}
	}
	return nil
}

// survey finds what must stay of the file or folder from, whose old path is to.
func (r Rules) survey(from, to string, kind fs.FileMode) (left []Left, _ error) {
	switch {
	case r.Held[from] != nil:
		return []Left{{from, r.Held[from]}}, nil
	case r.isOwn(to):
		return []Left{{from, ErrOwn}}, nil
	case kind&fs.ModeSymlink != 0 && r.leadsToOwn(to):
		return []Left{{from, ErrLink}}, nil
	case !kind.IsDir():
		return nil, nil
	}
	entries, err := os.ReadDir(from)
	if err != nil {
		return nil, err
	}
	if r.isDumpedServer(entries) {
		return []Left{{from, ErrServer}}, nil
	}
	for _, e := range entries {
		below, err := r.survey(filepath.Join(from, e.Name()), filepath.Join(to, e.Name()), e.Type())
		if err != nil {
			return nil, err
		}
		left = append(left, below...)
	}
	return left, nil
}

func (r Rules) isDumpedServer(entries []fs.DirEntry) bool {
	has := func(name string) bool {
		return slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() == name })
	}
	ofPostgreSQL := r.PostgreSQL && has("PG_VERSION") && has("global")
	ofMySQL := r.MySQL && has("ibdata1")
	return ofPostgreSQL || ofMySQL
}
