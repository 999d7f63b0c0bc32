package ownstore

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/system/owner"
	"holdfast/store/seats"
)

// Serve runs the nodes until ctx ends or Stop is called. While another process runs them, it waits for its turn.
func (s Store) Serve(ctx context.Context) error {
	if _, err := s.Layout(); err != nil {
		return err
	}
	if err := s.checkUser(); err != nil {
		return err
	}
	release, err := s.lock(ctx, serviceLock, lookEvery)
	if err != nil {
		return fmt.Errorf("%w: its service runs already", err)
	}
	defer release()
	s.endRest()
	var reporting sync.WaitGroup
	defer reporting.Wait()
	ctx, cancel := context.WithCancel(withRounds(ctx))
	defer cancel()
	reporting.Go(func() { s.reportSight(ctx) })
	for !s.isToStop() {
		unlock, err := s.lock(ctx, hostLock, 0)
		if err == nil {
			defer unlock()
			s.host(ctx, s.isToStop)
		}
		if !errors.Is(err, ErrBusy) {
			return err
		}
		if !bg.Sleep(ctx, lookEvery/4) {
			break
		}
	}
	return nil
}

// ServeOnDemand is Serve for a process that a command has started. It ends if another one runs the nodes, and gives
// way to a service once no command is using them.
func (s Store) ServeOnDemand(ctx context.Context) error {
	unlock, err := s.lock(ctx, hostLock, lookEvery/4)
	if errors.Is(err, ErrBusy) {
		return nil
	} else if err != nil {
		return err
	}
	admitUsers := func() {}
	s.host(ctx, func() bool {
		if stop := s.isToStop(); stop || !isHeld(s.file(serviceLock)) {
			return stop
		}
		admitUsers, err = s.lock(ctx, usersLock, 0)
		return err == nil
	})
	unlock()
	admitUsers()
	return nil
}

func (s Store) isToStop() bool { return isHeld(s.file(stopLock)) }

// Stop ends the processes of Serve and ServeOnDemand. It returns ErrBusy while anything is using the nodes.
func (s Store) Stop(ctx context.Context) error {
	admitUsers, err := s.lock(ctx, usersLock, 5*time.Second)
	if err != nil {
		return err
	}
	defer admitUsers()
	unlock, err := s.lock(ctx, stopLock, patience)
	if err != nil {
		return err
	}
	defer unlock()
	_ = linkguard.WriteFile(s.file(restName), nil, 0o600) // without it, a timer may start the nodes sooner
	return await(ctx, patience/2, func() (bool, error) { return !s.Runs(), nil })
}

const (
	restName  = "stopped" // was written by Stop, and lasts until the next start
	restLimit = 24 * time.Hour
)

// Rests reports whether the owner has stopped the store lately, so that a disk may be about to be unplugged.
//
// For a day after `store stop`, scheduled drills and checks leave the store stopped.
func (s Store) Rests() bool {
	info, err := os.Stat(s.file(restName))
	return err == nil && time.Since(info.ModTime()).Abs() < restLimit && !s.Runs()
}

func (s Store) endRest() { _ = linkguard.Remove(s.file(restName)) } // there is usually none

// checkUser keeps root from leaving files among the shards that the store's user cannot open.
func (s Store) checkUser() error {
	if uid, known := owner.Of(seats.HomeDir(s.Home)); known && uid != 0 && os.Geteuid() == 0 {
		return fmt.Errorf("the store of %s belongs to user %d; start it as that user", s.Home, uid)
	}
	return nil
}
