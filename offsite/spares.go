package offsite

import (
	"context"
	"errors"
	"slices"

	"holdfast/erasure/parity"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
)

// This file holds the rule of a copy's redundancy. A device that may not read cannot tell trees and tables from
// the data of files, so every object has a spare.
//
// SPEC: The spare of a ledger file is a second copy of it. The spare of a shard file is its parity file.

// parityWidth is how many blocks in a row can be rebuilt: 64 KiB, which is 0.4% of a shard of 16 MiB.
const parityWidth = 16

// parityWidth gives a metadata segment a parity that stands for the whole file, since all of its snapshot depends on it.
func (s segment) parityWidth(fileSize int64) int64 {
	if s.IsMetadata && parity.Limit(fileSize) <= parity.MaxLength {
		return parity.Blocks(fileSize)
	}
	return parityWidth
}

func (s segment) parityOf(file []byte) []byte {
	return parity.Make(file, s.parityWidth(int64(len(file))))
}

func isIntactParity(ctx context.Context, s remote.Store, v remote.Version) (bool, error) {
	content, err := readFile(ctx, s, v, parity.MaxLength)
	return parity.IsIntact(content), err
}

func (m *mirror) lacksOnlySpare(o layout.Object) bool { return !m.lacks(o) && m.lacks(o.AsSpare()) }

// addSpares stores those of the ledger's files, and then the parity that was not stored with its shard, as in a
// copy without any. What the vault cannot give now is left to the next run.
func (m *mirror) addSpares(ctx context.Context, p *plan) error {
	bare := p.only(m.lacksOnlySpare)
	files := slices.Concat(bare.chains()...)
	for i, o := range files {
		files[i] = o.AsSpare()
	}
	for _, spares := range []*plan{{Lanes: slices.Collect(slices.Chunk(files, 1))}, {Segments: bare.Segments}} {
		if _, err := m.upload(ctx, spares); err != nil && (ctx.Err() != nil || !errors.Is(err, ErrVault)) {
			return err
		}
	}
	return nil
}
