package memory

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/gofrs/flock"

	"holdfast/internal/system/linkguard"
)

// This file holds the rule of how a kill for memory becomes known. A process keeps a locked note while it works. A note
// without its lock is that of a process that has vanished, and its Mark says whether memory was the cause.

const (
	notePrefix = ".running-"
	noteLimit  = 16 << 10
	// keepKill is how long a kill is remembered at most.
	keepKill = 7 * 24 * time.Hour
)

// Kill is a command that the kernel has killed for memory.
type Kill struct {
	Command string    `json:"command"`
	Started time.Time `json:"started"`
	Cause   string    `json:"cause,omitempty"` // see Mark.Cause
	File    string    `json:"-"`
}

type note struct {
	Kill
	Mark Mark `json:"mark"`
}

// Notes is a folder in which running commands keep their notes, beside other files.
type Notes struct {
	Dir  string
	root string // of /proc; empty for the real one
}

// Begin notes that a command runs, until end is called. The folder must exist.
func (n Notes) Begin(command string, now time.Time) (end func(), err error) {
	mark := markAt(n.root+"/", Current().Limit)
	if mark == (Mark{}) {
		return func() {}, nil
	}
	path := filepath.Join(n.Dir, notePrefix+rand.Text())
	f, err := linkguard.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o644) // the folder's owner reads the notes of root too
	if err != nil {
		return nil, err
	}
	lock := lockOf(path)
	end = func() { _ = linkguard.Remove(path); _ = lock.Close() } // a note that stays is judged, and removed, later
	// The lock comes first: an empty note is left alone.
	if err = lock.Lock(); err == nil {
		err = json.NewEncoder(f).Encode(note{Kill{Command: command, Started: now}, mark})
	}
	if err = errors.Join(err, f.Close()); err != nil {
		end()
		return nil, err
	}
	return end, nil
}

func lockOf(path string) *flock.Flock { return flock.New(path, flock.SetFlag(os.O_RDONLY)) }

// Kills returns the last kill of each command, the latest first. It removes the notes that say nothing more.
func (n Notes) Kills(now time.Time) (kills []Kill) {
	entries, _ := os.ReadDir(n.Dir) // without the folder there are none
	var all []Kill
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), notePrefix) && e.Type().IsRegular() {
			if k, killed := n.judge(filepath.Join(n.Dir, e.Name()), now); killed {
				all = append(all, k)
			}
		}
	}
	slices.SortFunc(all, func(a, b Kill) int { return b.Started.Compare(a.Started) })
	for _, k := range all {
		if slices.ContainsFunc(kills, func(later Kill) bool { return later.Command == k.Command }) {
			k.Forget()
		} else {
			kills = append(kills, k)
		}
	}
	return kills
}

// judge settles the cause at first sight, since the counts go on rising, and a reboot resets them.
func (n Notes) judge(path string, now time.Time) (_ Kill, killed bool) {
	lock := lockOf(path)
	defer lock.Close()
	info, err := os.Lstat(path)
	if err != nil || info.Size() > noteLimit {
		return Kill{}, false
	}
	var found note
	found.File = path
	if info.Size() == 0 {
		if now.Sub(info.ModTime()) > keepKill {
			found.Forget()
		}
		return Kill{}, false
	}
	if free, _ := lock.TryRLock(); !free {
		return Kill{}, false
	}
	switch {
	case json.Unmarshal([]byte(readText(path, "")), &found) != nil:
		found.Cause = ""
	case found.Cause == "":
		found.Cause = found.Mark.causeAt(n.root + "/")
		found.save()
	case now.Sub(info.ModTime()) > keepKill:
		found.Cause = ""
	}
	if found.Cause == "" {
		found.Forget()
	}
	return found.Kill, found.Cause != ""
}

// save replaces a note that has got its cause. If that fails, the note is judged again.
func (n note) save() {
	text, err := json.Marshal(n)
	if n.Cause == "" || err != nil {
		return
	}
	next := filepath.Join(filepath.Dir(n.File), notePrefix+rand.Text())
	if linkguard.WriteFile(next, text, 0o644) != nil || linkguard.Rename(next, n.File) != nil {
		_ = linkguard.Remove(next)
	}
}

// Forget removes a kill from its folder, if this user may.
func (k Kill) Forget() { _ = linkguard.Remove(k.File) }
