package offline

import (
	"context"
	"errors"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
)

// orphan is a snapshot whose entry no volume has: its metadata segment has a copy of it.
type orphan struct {
	meta ident.CID
	info snapshot.Snapshot
}

// findOrphans surveys the shard files, and looks into the segments that no certified entry names:
// without a certificate, any device could name another's metadata segment and so hide its snapshot.
func (v *Vault) findOrphans(ctx context.Context) (found []orphan) {
	var metas []ident.CID
	data := map[segmentTag]bool{}
	for segment, files := range v.shelf.Survey(ctx) {
		v.Findings.Segments++
		v.Findings.ShardFiles += files
		if v.certifies(segment) || v.noteLog(segment) {
			continue
		}
		switch parts, err := v.chunks.reader.Parts(ctx, segment); {
		case err == nil && parts.C <= ledger.MaxSealed:
			metas = append(metas, segment)
		case err != nil && (isLost(err) || !v.isData(ctx, segment)):
			v.unexplained(segment)
		case err != nil && !v.bodies.has(segment) && !v.released[tagOf(segment)] && !v.isLeftover(segment):
			data[tagOf(segment)] = true
		}
	}
	locked, isOutrun := map[ident.CID]bool{}, v.outrun()
	unproved := twice(metas, func(meta ident.CID) bool {
		info, name, err := v.readOrphan(ctx, meta)
		locked[meta] = errors.Is(err, seal.ErrSealed)
		switch {
		case isLost(err), err != nil && !v.seemsWhole(meta):
			v.unexplained(meta)
		case err != nil || !v.knows(info.Lane) && !v.proveDevice(ctx, info, meta):
			return false
		case isOutrun(info):
		case v.signed[name]: // any holder can put a sealed snapshot into a segment of its own
			v.chunks.waiting = append(v.chunks.waiting, commit{lane: info.Lane, meta: meta})
		default:
			v.signed[name] = true
			found = append(found, orphan{meta, info})
		}
		return true
	})
	v.Findings.Foreign += len(unproved)
	for _, meta := range unproved {
		if locked[meta] && !v.cfg.AllKeys {
			v.Findings.Locked++
		}
		if !v.seemsWhole(meta) { // the lost part may be the proof of its device
			v.unexplained(meta)
		}
	}
	v.Findings.Unclaimed = v.unclaimed(ctx, data, found)
	return found
}

// noteLog reports whether a segment is a closed log of the buckets. It then says nothing about snapshots.
func (v *Vault) noteLog(segment ident.CID) bool {
	h, ok := v.shelf.FirstRecord(segment)
	if ok {
		v.looseLogs[segment] = logID{epoch: h.Epoch, number: h.At.Log}
	}
	return ok
}

// unclaimed counts the data segments that no orphan's index lists.
func (v *Vault) unclaimed(ctx context.Context, data map[segmentTag]bool, orphans []orphan) int {
	for i := 0; i < len(orphans) && len(data) > 0; i++ {
		if parts, err := v.chunks.reader.Parts(ctx, orphans[i].meta); err != nil || parts.B > maxIndexPart {
			continue
		}
		part, _ := v.chunks.reader.Index(ctx, orphans[i].meta) // an unreadable one lists none
		for _, s := range part.Segments {
			delete(data, tagOf(s.Segment))
		}
	}
	return len(data)
}

// isData reports whether a segment in which no trailer was found has none. Of damaged shards its last
// bytes may be a wrong guess, unless they can be decrypted.
func (v *Vault) isData(ctx context.Context, segment ident.CID) bool {
	if v.seemsWhole(segment) {
		return true
	}
	l, err := v.shelf.Locate(segment)
	if err != nil || l.Descriptor.Size > maxIndexPart {
		return false
	}
	_, err = v.chunks.reader.Directory(ctx, segment, int64(l.Descriptor.Size))
	return err == nil
}

func (v *Vault) seemsWhole(segment ident.CID) bool {
	stock, err := v.shelf.Stock(segment)
	return err == nil && stock.Lacking() == 0
}

// unexplained notes a segment that cannot be read, unless an entry or a release names it.
func (v *Vault) unexplained(segment ident.CID) {
	if v.bodies.has(segment) || v.released[tagOf(segment)] {
		return
	}
	v.Findings.Unexplained++
	if !v.isLeftover(segment) {
		v.suspect++
	}
	v.short.unnamed = appendFew(v.short.unnamed, segment)
}

// readOrphan returns the snapshot in a metadata segment, and its CID.
func (v *Vault) readOrphan(ctx context.Context, meta ident.CID) (info snapshot.Snapshot, name ident.CID, err error) {
	sealed, err := v.chunks.reader.Snapshot(ctx, meta)
	if err != nil {
		return info, name, err
	}
	signed, err := catalog.Unseal(sealed, v.ids)
	if err != nil {
		return info, name, err
	}
	if info, err = snapshot.ParseSnapshot(signed.Object); err == nil {
		info, err = snapshot.VerifySnapshot(signed, info.Lane, v.ID)
	}
	return info, signed.CID(), err
}

// proveDevice reports whether a snapshot shows that its device belongs to the vault, whose enrolment is
// lost. Anybody can encrypt to the vault and sign with a new key, but only its devices have the key under
// which a root's ID is computed.
func (v *Vault) proveDevice(ctx context.Context, info snapshot.Snapshot, meta ident.CID) bool {
	if err := v.chunks.addCommit(commit{lane: info.Lane, meta: meta}); errors.Is(err, seal.ErrTooLarge) {
		return false
	}
	if _, err := v.chunks.reader.Tree(ctx, info.Root); err != nil {
		return false
	}
	d := v.device(info.Lane)
	d.known, d.unnamed = true, true
	return true
}
