package replica

import (
	"context"
	"errors"
	"maps"
	"path/filepath"
	"time"

	"github.com/zeebo/blake3"

	"holdfast/internal/ident"
	"holdfast/vault/index"
)

// renewIndex begins the index anew.
func (rep *Replica) renewIndex() error {
	if err := rep.Index.Close(); err != nil {
		return err
	}
	if !rep.Options.Serves {
		if err := index.Remove(rep.IndexConfig()); err != nil {
			return err
		}
	}
	if rep.Options.Recurs {
		if err := index.Remove(rep.secondIndex()); err != nil {
			return err
		}
	}
	rep.Index = rep.openIndex()
	return nil
}

// Avoid notes that segments are on their way out: nothing new is built on them.
func (rep *Replica) Avoid(segments []ident.CID) {
	if rep.leaving == nil {
		rep.leaving = map[ident.CID]bool{}
	}
	for _, id := range segments {
		rep.leaving[id] = true
	}
	rep.updateAvoided()
}

// updateAvoided tells the index what nothing is to be built on. What came back by an undo of an earlier
// charter is among it: that may have been kept back until the shards were erased.
func (rep *Replica) updateAvoided() {
	all := maps.Clone(rep.Releases.Segments) // the larger by far, and a clone is quicker than a copy
	maps.Copy(all, rep.leaving)
	for _, c := range rep.Releases.Certs {
		if c.Unsafe(rep.charter.CID()) {
			for _, id := range c.Content.Segments {
				all[id] = true
			}
		}
	}
	rep.Index.SetReleased(all)
	rep.Index.SetSigned(rep.signed)
}

// ReplaceIndex begins a damaged index anew, with where shards are now.
func (rep *Replica) ReplaceIndex(ctx context.Context) {
	if rep.renewIndex() != nil { // Windows keeps the file until this process ends
		rep.Index = index.Mem(rep.Device())
	}
	rep.updateAvoided()
	rep.takeMoves(ctx, rep.askMoves(ctx)(), rep.movesOf)
}

// LeaveIndex gives the index in the cache back to other sessions, and goes on with a temporary one.
// Nothing may be reading meanwhile.
func (rep *Replica) LeaveIndex(ctx context.Context) {
	if !rep.Options.Serves {
		rep.Options.Serves = true
		rep.ReplaceIndex(ctx)
	}
}

// openIndex opens the cache on disk. While another command has it, or where it cannot be
// written, this one does with an index in memory, which it fills from the nodes.
func (rep *Replica) openIndex() *index.Index {
	if rep.Options.Recurs {
		if x, err := index.Open(rep.secondIndex()); err == nil {
			return x
		}
	}
	if rep.Options.Serves {
		return index.Temporary(rep.IndexConfig())
	}
	x, err := index.Open(rep.IndexConfig())
	if err == nil {
		return x
	}
	if !errors.Is(err, index.ErrBusy) {
		rep.Warn("the local index cannot be used, and is read from the nodes: %v", err)
	}
	return index.Mem(rep.Device())
}

// IndexConfig describes this device's index, with the key that authenticates its records.
func (rep *Replica) IndexConfig() index.Config {
	return index.Config{Dir: rep.Home.Cache, Vault: rep.vault, Lane: rep.Device(), Key: rep.CacheKey(indexContext)}
}

// secondIndex describes the index of the sessions that recur. One that finds it in use does not wait.
func (rep *Replica) secondIndex() index.Config {
	c := rep.IndexConfig()
	c.Dir = filepath.Join(rep.Home.CacheDir(rep.vault), "second")
	c.Wait = time.Millisecond
	return c
}

// CacheKey derives the key with which this device authenticates one part of the vault's cache.
func (rep *Replica) CacheKey(purpose string) (key [32]byte) {
	seed := rep.Profile.Device.Seed()
	blake3.DeriveKey(purpose, append(seed[:], rep.vault.Bytes()...), key[:])
	return key
}

const indexContext = "holdfast 2026-12 records of a vault's index in the cache v1"
