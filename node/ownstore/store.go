package ownstore

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"holdfast/internal/fan"
	"holdfast/internal/prose"
	"holdfast/p2p/shardrpc"
	"holdfast/store/seats"
)

// What can be wrong with a store, or with a folder for one.
var (
	ErrUnfit      = errors.New("cannot hold a store")
	ErrAbsent     = errors.New("is its disk mounted?")
	ErrSuperseded = errors.New("was replaced, and is never used again")
	ErrForeign    = errors.New("is not a folder of this machine's store")
	ErrJoined     = errors.New("this machine belongs to another network")
	ErrBusy       = errors.New("the store is in use")
)

// Store is the store of one HOLDFAST_HOME. It need not exist.
type Store struct {
	Home string
	Now  func() time.Time // time.Now if nil
	Log  *slog.Logger     // of nodes that run in this process; silent if nil

	Process *shardrpc.Process // lists the nodes that run in this process; may be nil

	Terms prose.Terms // words what Add and Replace tell; may be nil

	AcceptsOlder bool // Plan takes a folder under a new path even if it is an older copy
}

// Layout returns the newest layout, or seats.ErrNone.
func (s Store) Layout() (seats.Layout, error) { return seats.Load(s.Home) }

// file returns a path in the home's folder for the store.
func (s Store) file(name string) string { return filepath.Join(seats.HomeDir(s.Home), name) }

func (s Store) now() time.Time {
	if s.Now == nil {
		return time.Now()
	}
	return s.Now()
}

func (s Store) log() *slog.Logger { return cmp.Or(s.Log, slog.New(slog.DiscardHandler)) }

// commit saves a layout in the folders that are present, and then in the home. A folder that refuses it gets it
// when its seats next start.
func (s Store) commit(l seats.Layout) error {
	for _, f := range l.Folders {
		if err := writeLayout(l, f); err != nil {
			s.log().Warn("a folder keeps an older layout", "error", err)
		}
	}
	return seats.File{Layout: l}.Write(seats.HomeDir(s.Home))
}

// change calls edit with the newest layout, while no other process changes the store.
func (s Store) change(ctx context.Context, edit func(seats.Layout) error) error {
	unlock, err := s.lock(ctx, changeLock, patience)
	if err != nil {
		return err
	}
	defer unlock()
	if l, err := s.Layout(); err == nil { // a disk that is spinning up may have the newest layout
		fan.Each(l.Folders, fan.All, func(f seats.Folder) { _ = CheckFolder(l, f) }) // the edit reports a folder that it needs
	}
	l, err := s.Layout()
	if err != nil {
		return err
	}
	return edit(l)
}

// Retire stops a seat for good, and deletes nothing. The caller has made sure that no vault needs it.
func (s Store) Retire(ctx context.Context, number int) error {
	if number < 1 || number > seats.Count {
		return fmt.Errorf("a store has no seat %d", number)
	}
	return s.change(ctx, func(l seats.Layout) error {
		return s.whileStopped(ctx, l, l.Seats[number-1:number], func() error {
			l.Seats[number-1].Retired = true
			l.Generation++
			return s.commit(l)
		})
	})
}

func randomID(size int) string {
	id := make([]byte, size)
	rand.Read(id) // never fails: crypto/rand ends the program instead
	return hex.EncodeToString(id)
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}
