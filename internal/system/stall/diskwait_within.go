package stall

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/gofrs/flock"

	"holdfast/internal/system/linkguard"
	"holdfast/internal/system/mounts"
	"holdfast/internal/system/owner"
	"holdfast/internal/typed"
)

// ErrHung says that a disk has been silent for longer than the caller would wait.
var ErrHung = errors.New("does not answer")

const (
	// SpinUp is the time that a sleeping disk or server is given by those who need it.
	SpinUp = time.Minute
	// Glance is the time that it is given by those who do not.
	Glance = 2 * time.Second

	noteAfter = 200 * time.Millisecond // a call that takes longer is made known to other processes
	noteLasts = time.Minute            // a silence that was last confirmed longer ago has to be found anew
	pollEvery = 50 * time.Millisecond
)

// DiskWatch is the folder in which processes note silent disks. It is made when needed, but its parent never is.
// With the empty Watch, each call waits by itself.
type DiskWatch string

// Within returns what call does, or ErrHung once the disk of a path has been silent for so long. That time counts from
// the first call of any process that the disk left unanswered. A call that hangs goes on in the background, so it must
// only read, and share no variable with its caller.
//
// While one call hangs, no other is made: the kernel may queue it where even a kill cannot end the process.
func Within[T any](w DiskWatch, path string, patience time.Duration, call func() (T, error)) (none T, _ error) {
	began := time.Now()
	hung := fmt.Errorf("%s %w", path, ErrHung)
	if !w.awaitOthers(path, began, patience) {
		return none, hung
	}
	type result struct {
		value T
		err   error
	}
	answer, ended := make(chan result, 1), make(chan struct{})
	go func() {
		defer close(ended)
		value, err := call()
		answer <- result{value, err}
	}()
	select {
	case r := <-answer:
		return r.value, r.err
	case <-time.After(noteAfter):
	}
	since := w.noteOf(path).holdUntil(ended, began)
	select {
	case r := <-answer:
		return r.value, r.err
	case <-time.After(max(time.Until(since.Add(patience)), min(patience, Glance))): // it may have come back just now
		return none, hung
	}
}

// awaitOthers reports whether the calls that hang at a path have ended in time.
func (w DiskWatch) awaitOthers(path string, began time.Time, patience time.Duration) bool {
	if notes, _ := os.ReadDir(string(w)); len(notes) == 0 { // there is usually no such folder
		return true
	}
	for n := w.noteOf(path); n.isHeld(); <-time.After(pollEvery) {
		if time.Since(n.since(began)) >= patience {
			return false
		}
	}
	return true
}

// note is a file that all calls which hang at one path hold a shared lock on. It has the start of the silence.
type note string

// noteOf also goes by the mount, since a call may hang for ever in one that was taken away.
func (w DiskWatch) noteOf(path string) note {
	if w == "" {
		return ""
	}
	sum := sha256.Sum256([]byte(mounts.MountedAt(path) + " " + path))
	return note(filepath.Join(string(w), fmt.Sprintf("%x", sum[:8])))
}

// isHeld also confirms the silence.
func (n note) isHeld() bool {
	file := flock.New(string(n), flock.SetFlag(os.O_RDONLY))
	defer file.Close()
	if free, err := file.TryLock(); free || err != nil {
		return false
	}
	_ = linkguard.Touch(string(n), time.Now()) // or else a later process waits anew
	return true
}

// since returns when the silence began, but no time after latest.
func (n note) since(latest time.Time) time.Time {
	info, err := os.Stat(string(n))
	if err != nil || time.Since(info.ModTime()).Abs() > noteLasts {
		return latest
	}
	text, _ := typed.ReadFile(string(n), 64) // an empty text is no number
	if millis, err := strconv.ParseInt(string(text), 10, 64); err == nil && time.UnixMilli(millis).Before(latest) {
		return time.UnixMilli(millis)
	}
	return latest
}

// holdUntil tells other processes of a call that hangs, if it can, and returns when the silence began.
func (n note) holdUntil(ended <-chan struct{}, began time.Time) time.Time {
	if n == "" {
		return began
	}
	since := n.since(began)
	_ = owner.Mkdir(filepath.Dir(string(n)), 0o700) // it may exist
	if linkguard.WriteFile(string(n), strconv.AppendInt(nil, since.UnixMilli(), 10), 0o600) != nil {
		return since
	}
	_ = owner.Take(string(n)) // or else the home's user cannot share it
	go func() {
		file := flock.New(string(n), flock.SetFlag(os.O_RDONLY))
		defer file.Close()
		_ = file.RLock() // without it, others find out for themselves
		<-ended
		_ = linkguard.Remove(string(n)) // another call may have done that
	}()
	return since
}
