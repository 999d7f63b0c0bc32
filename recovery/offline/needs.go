package offline

import (
	"context"
	"maps"
	"math/bits"
	"path"
	"slices"

	"holdfast/bucket/locked"
	"holdfast/internal/ident"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
)

// This file says which segments a restore will read, so that a download can fetch them beforehand. What cannot be
// read here is left out: the restore reports it.

// Needs is what a restore takes.
type Needs struct {
	segments map[ident.CID]pieces
	Bytes    int64 // of the restored files
}

// A sealed section is read in pieces, of which a full segment has fullPieces.
const (
	pieceSize  = 64 << 10
	fullPieces = 512
)

// pieces has a bit for each piece of a segment that is read.
type pieces [fullPieces / 64]uint64

// add adds the bytes of a segment from an offset on.
func (n *Needs) add(segment ident.CID, offset, length int64) {
	if n.segments == nil {
		n.segments = map[ident.CID]pieces{}
	}
	read := n.segments[segment]
	for i := offset / pieceSize; i*pieceSize < offset+length; i++ {
		read[i%fullPieces/64] |= 1 << (i % 64)
	}
	n.segments[segment] = read
}

// In returns about how many bytes of a segment the restore reads.
func (n *Needs) In(segment ident.CID) (bytes int64) {
	for _, word := range n.segments[segment] {
		bytes += int64(bits.OnesCount64(word)) * pieceSize
	}
	return bytes
}

// Segments returns those that the restore reads.
func (n *Needs) Segments() []ident.CID { return slices.Collect(maps.Keys(n.segments)) }

// Metadata returns the metadata segments of the snapshots, without those that are released. After Prefer, it returns only
// those that its snapshots refer to.
func (v *Vault) Metadata() (all []ident.CID) {
	p := v.preferred.Load()
	for _, s := range v.Snapshots {
		isWanted := len(p.snapshots) == 0 || p.refersTo(s.meta)
		if isWanted && s.meta.Defined() && !s.IsBucketCommit() && !v.released[tagOf(s.meta)] {
			all = append(all, s.meta)
		}
	}
	return all
}

// AddNeeds adds what is at sub in a snapshot. It reads the snapshot's folders.
func (v *Vault) AddNeeds(ctx context.Context, needs *Needs, snap catalog.Snapshot, sub string) {
	src := v.ReadSnapshot(snap, nil)
	defer src.Close()
	needs.walk(ctx, src, snap, sub, func(_ *snapshot.Node, id seal.ChunkID) { src.prefer.addChunk(needs, id) })
}

// walk adds the sizes of the files at sub, and calls chunk for each of their chunks.
func (n *Needs) walk(ctx context.Context, src snapshot.Source, snap catalog.Snapshot, sub string, chunk func(*snapshot.Node, seal.ChunkID)) {
	sub, _ = snap.Info.Spell(ctx, src, path.Clean("/"+sub))
	_ = snapshot.Walk(ctx, src, snap.Info.Root, sub, func(_ string, file *snapshot.Node) error {
		if file.Type != snapshot.File {
			return ctx.Err()
		}
		n.Bytes += file.Size
		_ = snapshot.Rows(ctx, src, file, func(rows []byte) error {
			for row := range slices.Chunk(rows, snapshot.RowSize) {
				chunk(file, snapshot.RowAt(row, 0).ID)
			}
			return nil
		})
		return ctx.Err()
	})
}

// AddChunk adds the place from which the snapshots of Prefer take a chunk.
func (v *Vault) AddChunk(needs *Needs, id seal.ChunkID) { v.preferred.Load().addChunk(needs, id) }

// AddNeeds adds a bucket's current and locked versions, and with all the other versions too.
func (t *Table) AddNeeds(ctx context.Context, needs *Needs, name string, all bool) {
	set, err := t.Locked(ctx)
	if err != nil {
		return
	}
	for v, err := range set.AllVersions(ctx, name) {
		if err != nil {
			return
		}
		if all || v.Served() || v.Locked {
			t.addVersion(needs, v)
		}
	}
}

func (t *Table) addVersion(needs *Needs, v locked.Version) {
	needs.Bytes += v.Size
	chunks, _ := v.Content()
	for _, chunk := range chunks {
		if segment, _ := t.snap.Segment(chunk.Log); segment.Defined() {
			needs.add(segment, 0, fullPieces*pieceSize)
		}
	}
}
