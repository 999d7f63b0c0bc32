package offline

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/recovery/disks"
)

// leftovers tells the shards of interrupted backups from those of a snapshot whose entry is lost.
type leftovers struct {
	witnesses map[string]bool // folders of the volumes that would have the entry for each of their shards
	// from is when the vault began; an earlier date of a file is false. Every device has a certified
	// snapshot after until, so an entry that is absent before it shows as a gap.
	from, until time.Time
}

// findLeftovers is called when the entries have been read.
func (v *Vault) findLeftovers() leftovers {
	l := leftovers{witnesses: map[string]bool{}, from: v.begun, until: v.coveredUntil()}
	for _, volume := range v.cfg.Disks.Volumes {
		l.witnesses[volume.Dir] = v.isWitness(volume)
	}
	return l
}

// dropDamagedLedgers takes out of v.databases the volumes that may have lost an entry without a trace:
// in a bad block or the lost end of the database, or with a pack or the folder of entries. A new vault has no entry files anywhere.
func (v *Vault) dropDamagedLedgers() {
	written := slices.ContainsFunc(v.cfg.Disks.Volumes, v.hasEntryFiles)
	for volume := range v.databases {
		info, err := os.Stat(volume.Votes())
		lacks := written && !v.hasEntryFiles(volume) || v.cfg.Disks.Packs(volume, v.ID).Incomplete
		if err != nil || v.isCut(volume.Votes()) || v.cfg.Disks.Damaged(volume.Votes(), info) || lacks {
			delete(v.databases, volume)
		}
	}
}

// isCut reports whether a database may have more pages than were searched. Each of the two meta pages
// that a bbolt file begins with has their size and number.
func (v *Vault) isCut(path string) bool {
	const magic, magicAt, pageSizeAt, pagesAt = 0xed0cdaed, 16, 24, 56
	f, size, err := v.cfg.Disks.OpenWhole(path, disks.MaxFile)
	if err != nil {
		return true
	}
	defer f.Close()
	meta, pageSize, order := make([]byte, pagesAt+8), int64(0), binary.LittleEndian
	for page := range int64(2) {
		if _, err := f.ReadAt(meta, page*pageSize); err != nil || order.Uint32(meta[magicAt:]) != magic {
			return true
		}
		pageSize = int64(order.Uint32(meta[pageSizeAt:]))
		if pageSize == 0 || order.Uint64(meta[pagesAt:]) > uint64(size/pageSize) {
			return true
		}
	}
	return false
}

func (v *Vault) hasEntryFiles(volume *disks.Volume) bool {
	for range v.cfg.Disks.List(filepath.Join(volume.Ledger(v.ID), "entry")) {
		return true
	}
	return false
}

// isWitness reports whether a volume is a member's, and has its ledger and its database.
func (v *Vault) isWitness(volume *disks.Volume) bool {
	if f := v.Findings; f.Members == 0 || f.BrokenChain || f.Damaged > 0 || !v.databases[volume] {
		return false
	}
	for range v.cfg.Disks.List(filepath.Join(volume.Ledger(v.ID), "charter")) {
		return slices.ContainsFunc(v.charters.chain.Current().Members, func(m ledger.Member) bool { return m.Node == volume.Node })
	}
	return false
}

// coveredUntil returns the earliest of the devices' last certified snapshots; for a device without one, its grant counts.
func (v *Vault) coveredUntil() (until time.Time) {
	last := map[ident.PublicKey]time.Time{}
	for _, e := range v.entries {
		if e.certified && e.time.After(last[e.Lane]) {
			last[e.Lane] = e.time
		}
	}
	for lane, d := range v.devices {
		at, ok := last[lane]
		if !ok {
			at = ledger.Time(d.issued)
		}
		if d.known && !d.revoked && (until.IsZero() || at.Before(until)) {
			until = at
		}
	}
	return until
}

// isLeftover reports whether no file of a segment without an entry points to a newer snapshot.
func (v *Vault) isLeftover(segment ident.CID) bool {
	l := v.leftovers
	for volume, path := range v.shelf.Files(segment) {
		if l.witnesses[volume] {
			continue
		}
		info, err := os.Stat(path)
		if err != nil || l.from.IsZero() || info.ModTime().Before(l.from) || !info.ModTime().Before(l.until) {
			return false
		}
	}
	return true
}
