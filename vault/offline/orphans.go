package offline

import (
	"context"
	"errors"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/seal"
	"holdfast/vault/catalog"
	"holdfast/vault/snapshot"
)

// orphan is a snapshot whose entry no volume has: its metadata segment has a copy of it.
type orphan struct {
	meta ident.CID
	info snapshot.Snapshot
}

// findOrphans surveys the shard files, and looks into the segments that no entry names.
func (v *Vault) findOrphans(ctx context.Context) (found []orphan) {
	var metas []ident.CID
	for segment, files := range v.cfg.Disks.Survey(ctx, v.ID) {
		v.Findings.Segments++
		v.Findings.ShardFiles += files
		if v.bodies.has(segment) {
			continue
		}
		switch parts, err := v.chunks.reader.Parts(ctx, segment); {
		case err == nil && parts.C <= ledger.MaxSealed:
			metas = append(metas, segment)
		case err != nil && isLost(err):
			v.unexplained(segment)
		}
	}
	v.Findings.Foreign += twice(metas, func(meta ident.CID) bool {
		info, err := v.readOrphan(ctx, meta)
		switch {
		case isLost(err):
			v.unexplained(meta)
		case err != nil || !v.knows(info.Lane) && !v.proveDevice(ctx, info, meta):
			return false
		default:
			found = append(found, orphan{meta, info})
		}
		return true
	})
	return found
}

func (v *Vault) unexplained(segment ident.CID) {
	v.Findings.Unexplained++
	v.short.unnamed = appendFew(v.short.unnamed, segment)
}

func (v *Vault) readOrphan(ctx context.Context, meta ident.CID) (snapshot.Snapshot, error) {
	sealed, err := v.chunks.reader.Snapshot(ctx, meta)
	if err != nil {
		return snapshot.Snapshot{}, err
	}
	signed, err := catalog.Unseal(sealed, v.ids)
	if err != nil {
		return snapshot.Snapshot{}, err
	}
	claimed, err := snapshot.ParseSnapshot(signed.Object)
	if err != nil {
		return snapshot.Snapshot{}, err
	}
	return snapshot.VerifySnapshot(signed, claimed.Lane, v.ID)
}

// proveDevice reports whether a snapshot shows that its device belongs to the vault, whose enrolment is
// lost. Anybody can encrypt to the vault and sign with a new key, but only its devices have the key under
// which a root's ID is computed.
func (v *Vault) proveDevice(ctx context.Context, info snapshot.Snapshot, meta ident.CID) bool {
	if err := v.chunks.addCommit(commit{info.Lane, meta}); errors.Is(err, seal.ErrTooLarge) {
		return false
	}
	if _, err := v.chunks.reader.Tree(ctx, info.Root); err != nil {
		return false
	}
	v.device(info.Lane).known = true
	return true
}
