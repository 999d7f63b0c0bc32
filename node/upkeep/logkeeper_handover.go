package upkeep

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/volume"
	"holdfast/store/logs"
)

// This file holds the rule by which uncovered logs outlast their holder. The node keeps its own files: the
// handover removes nothing.
//
// SPEC: A log is handed over when a quorum of the other members has its copy, or all of them if they are fewer.

const (
	handAtLeast   = time.Minute // the longest time between two attempts, or two looks at the charter
	membersAtOnce = 4           // each has one file in memory
)

// version is a log at one length. A log grows again if a drain is cancelled.
type version struct {
	name logs.Name
	size int64
}

// Handed reports whether enough members have a copy of a log, and returns those that have none. It knows only
// of this process's handovers.
func (k *LogKeeper) Handed(charter ledger.Charter, f logs.File) (enough bool, lacking []ident.PublicKey) {
	others := k.others(charter)
	for _, m := range others {
		if !k.has(charter.ID(), m.Node, f) {
			lacking = append(lacking, m.Node)
		}
	}
	return len(others)-len(lacking) >= max(1, min(charter.Quorum(), len(others))), lacking
}

func (k *LogKeeper) others(charter ledger.Charter) []ledger.Member {
	return slices.DeleteFunc(slices.Clone(charter.Members), func(m ledger.Member) bool { return m.Node == k.Self.Node })
}

func (k *LogKeeper) has(vault ident.CID, node ident.PublicKey, f logs.File) (has bool) {
	k.with(vault, func(s *state) { has = s.given[version{f.Name, f.Size}][node] })
	return has
}

// HandOver gives the uncovered logs to the members, in each vault that this node has been leaving for Wait.
func (k *LogKeeper) HandOver(ctx context.Context) error {
	return k.each(ctx, "logs are not handed over to all members yet", slog.LevelWarn, k.handOver)
}

func (k *LogKeeper) handOver(ctx context.Context, vault ident.CID) error {
	if due, err := k.due(ctx, vault); err != nil || !due {
		return err
	}
	var files []logs.File
	err := k.Volume.Use(ctx, func(p *volume.Stores) error {
		files = p.Logs.Uncovered(vault)
		return nil
	})
	if err != nil || len(files) == 0 {
		return err
	}
	chain, err := k.Charters.Newest(ctx, vault)
	if err != nil {
		return err
	}
	return errors.Join(fan.Map(k.others(chain.Current()), membersAtOnce, func(m ledger.Member) error {
		if err := k.giveAll(ctx, chain, m.Node, files); err != nil {
			return fmt.Errorf("%s: %w", m.Name, err)
		}
		return nil
	})...)
}

// due reports whether the node has been leaving a vault for long enough, and an attempt is due.
func (k *LogKeeper) due(ctx context.Context, vault ident.CID) (due bool, err error) {
	intent, now := k.Intent(), k.Now()
	k.with(vault, func(s *state) { due = s.handing.over(now, min(max(k.Wait/10, LogsEvery), handAtLeast)) })
	if !due || intent.LeavesOut(vault) {
		return false, nil
	}
	leaves := !intent.Draining.IsZero()
	if !leaves {
		chain, err := k.Charters.Remembered(ctx, vault)
		if err != nil {
			return false, err
		}
		leaves = !chain.Current().Admits(k.Self.Operator)
	}
	k.with(vault, func(s *state) {
		if !leaves {
			s.leaving = time.Time{}
		} else if s.leaving.IsZero() {
			s.leaving = now
		}
		// The drain's date outlasts a restart; the process's own outlasts a clock that was set back.
		due = leaves && (now.Sub(s.leaving).Abs() >= k.Wait || !intent.Draining.IsZero() && now.Sub(intent.Draining) >= k.Wait)
	})
	return due, nil
}

// giveAll stops at the first file that the member does not take. One that cannot be read keeps back no other.
func (k *LogKeeper) giveAll(ctx context.Context, chain ledger.Chain, node ident.PublicKey, files []logs.File) (unread error) {
	vault := chain.ID()
	for _, f := range files {
		if k.has(vault, node, f) {
			continue
		}
		data, err := k.read(ctx, vault, f)
		if err != nil {
			unread = fmt.Errorf("read log %v: %w", f.Name, err)
			continue
		}
		if err := k.Give(ctx, chain, node, f.Name, data); err != nil {
			return err
		}
		k.with(vault, func(s *state) { s.gave(version{f.Name, f.Size}, node) })
	}
	return unread
}

func (s *state) gave(v version, node ident.PublicKey) {
	if s.given == nil {
		s.given = map[version]map[ident.PublicKey]bool{}
	}
	if s.given[v] == nil {
		s.given[v] = map[ident.PublicKey]bool{}
	}
	s.given[v][node] = true
}

func (k *LogKeeper) read(ctx context.Context, vault ident.CID, f logs.File) ([]byte, error) {
	data := bytes.NewBuffer(make([]byte, 0, f.Size))
	err := k.Volume.Use(ctx, func(p *volume.Stores) error {
		log, err := p.Logs.Open(ctx, vault, f.Name)
		if err != nil {
			return err
		}
		defer log.Close()
		return log.Copy(data, 0, f.Size)
	})
	return data.Bytes(), err
}
