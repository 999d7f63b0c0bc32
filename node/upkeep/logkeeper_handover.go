package upkeep

import (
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

// Handed reports whether enough members have a copy of a log, and returns those that have none.
// It knows only of this process's handovers.
func (k *LogKeeper) Handed(charter ledger.Charter, f logs.File) (enough bool, lacking []ident.PublicKey) {
	lacking = k.lacking(charter, f)
	return k.areEnough(charter, len(lacking)), lacking
}

// lacking returns the other members that are not known to have a copy of a file.
func (k *LogKeeper) lacking(charter ledger.Charter, f logs.File) (nodes []ident.PublicKey) {
	for _, m := range k.others(charter) {
		if !k.has(charter.ID(), m.Node, f) {
			nodes = append(nodes, m.Node)
		}
	}
	return nodes
}

// areEnough reports whether a file is handed over if all but so many of the other members have it.
func (k *LogKeeper) areEnough(charter ledger.Charter, lacking int) bool {
	others := len(k.others(charter))
	return others-lacking >= max(1, min(charter.Quorum(), others))
}

func (k *LogKeeper) others(charter ledger.Charter) []ledger.Member {
	return slices.DeleteFunc(slices.Clone(charter.Members), func(m ledger.Member) bool { return m.Node == k.Keys.Cert.Node })
}

func (k *LogKeeper) has(vault ident.CID, node ident.PublicKey, f logs.File) (has bool) {
	k.with(vault, func(s *state) { has = s.given[version{f.Name, f.Size}][node] })
	return has
}

// HandOver gives logs to the members: all uncovered ones in each vault that this node has been leaving for Wait, and
// in other vaults those whose gateway is gone.
func (k *LogKeeper) HandOver(ctx context.Context) error {
	return k.each(ctx, "logs are not handed over to all members yet", slog.LevelWarn, k.handOver)
}

func (k *LogKeeper) handOver(ctx context.Context, vault ident.CID) error {
	var due bool
	k.with(vault, func(s *state) { due = s.handing.over(k.Now(), min(max(k.Wait/10, LogsEvery), handAtLeast)) })
	if !due || k.Intent().LeavesOut(vault) {
		return nil
	}
	leaves, err := k.hasBeenLeaving(ctx, vault)
	if err != nil {
		return err
	}
	err = k.abandon(ctx, vault, leaves) // a leaving node's files are of use without a statement too
	if leaves {
		return errors.Join(err, k.leave(ctx, vault))
	}
	return errors.Join(err, k.heal(ctx, vault))
}

// toOthers calls give for each other member's node.
func (k *LogKeeper) toOthers(chain ledger.Chain, give func(node ident.PublicKey) error) error {
	return errors.Join(fan.Map(k.others(chain.Current()), membersAtOnce, func(m ledger.Member) error {
		if err := give(m.Node); err != nil {
			return fmt.Errorf("%s: %w", m.Name, err)
		}
		return nil
	})...)
}

// hasBeenLeaving reports whether the node has been leaving a vault for Wait.
func (k *LogKeeper) hasBeenLeaving(ctx context.Context, vault ident.CID) (has bool, err error) {
	intent, now := k.Intent(), k.Now()
	leaves := !intent.Draining.IsZero()
	// The drain's date outlasts a restart; the process's own outlasts a clock that was set back.
	hasDrained := leaves && now.Sub(intent.Draining) >= k.Wait
	if !leaves {
		chain, err := k.Charters.Remembered(ctx, vault)
		if err != nil {
			return false, err
		}
		leaves = !chain.Current().Admits(k.Keys.Cert.Operator)
	}
	k.with(vault, func(s *state) {
		if !leaves {
			s.leaving = time.Time{}
		} else if s.leaving.IsZero() {
			s.leaving = now
		}
		has = leaves && now.Sub(s.leaving).Abs() >= k.Wait
	})
	return has || hasDrained, nil
}

// errUnread says that a file of this node could not be read.
var errUnread = errors.New("read log")

// giveAll stops at the first file that the member does not take. One that cannot be read keeps back no other.
func (k *LogKeeper) giveAll(ctx context.Context, chain ledger.Chain, node ident.PublicKey, files []logs.File) (unread error) {
	vault := chain.ID()
	for _, f := range files {
		if k.has(vault, node, f) {
			continue
		}
		data, err := k.read(ctx, vault, f)
		if err != nil {
			unread = fmt.Errorf("%w %v: %w", errUnread, f.Name, err)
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

func (k *LogKeeper) read(ctx context.Context, vault ident.CID, f logs.File) (data []byte, err error) {
	err = k.Volume.Use(ctx, func(p *volume.Stores) error {
		data, err = p.Logs.ReadAll(ctx, vault, f)
		return err
	})
	return data, err
}
