package identity

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/ledger"
	"holdfast/ledger/member"
	"holdfast/node/nodeconfig"
	"holdfast/store/disk"
)

// This file holds the rule of what may be put in the place of a main volume.
//
// SPEC: `node resume --new-volume` never replaces a main volume that still has the node's votes. If only the votes
// are lost, the shards stay, and the node votes with a new key. If nothing is left, the new volume is empty.

// replacement returns how the volume is made that takes the place of what is there now.
func replacement(dir string, old ledger.NodeCertificate) (volumeMaker, error) {
	volume := filepath.Join(dir, nodeconfig.VolumeName)
	_, err := disk.ReadMarker(volume)
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, disk.ErrMarker) {
		return nil, err
	}
	if err == nil && !lostLedgers(volume) {
		return nil, fmt.Errorf("%w and intact: %s", ErrVolumeInUse, volume)
	}
	if err == nil || holdsAny(filepath.Join(volume, "shards")) || holdsAny(filepath.Join(volume, nodeconfig.LogsName)) {
		node, vote, unproved := member.Whose(filepath.Join(volume, nodeconfig.LedgerName))
		if unproved == nil && node == old.Node && vote == old.Vote {
			return nil, fmt.Errorf("%w, only its marker is lost: start the node to recreate it: %s", ErrVolumeInUse, volume)
		}
		return keepShards, nil
	}
	if errors.Is(err, disk.ErrMarker) {
		err = linkguard.Remove(filepath.Join(volume, disk.MarkerName)) // nothing stands behind it
		if err != nil {
			return nil, err
		}
	}
	return createVolume, CheckVacant(volume)
}

// lostLedgers reports whether a volume had ledgers and has none.
func lostLedgers(volume string) bool {
	_, err := os.Lstat(filepath.Join(volume, nodeconfig.LedgerMark))
	return err == nil && !holdsAny(filepath.Join(volume, nodeconfig.LedgerName))
}

// holdsAny reports whether there is anything in a folder. Trouble is taken for something.
func holdsAny(folder string) bool {
	entries, err := os.ReadDir(folder)
	return len(entries) > 0 || err != nil && !errors.Is(err, fs.ErrNotExist)
}

// keepShards gives a volume that has shards, and no memory of votes, to a new vote key. What is
// left of ledgers is put aside. After a crash between its steps the volume still counts as one
// that has lost them.
func keepShards(dir string, node, vote ident.PublicKey, now time.Time) error {
	if m, err := disk.ReadMarker(dir); err == nil && m.Node == node && m.Vote == vote && !lostLedgers(dir) {
		return nil
	}
	ledgers := filepath.Join(dir, nodeconfig.LedgerName)
	if holdsAny(ledgers) {
		if err := linkguard.Rename(ledgers, fmt.Sprintf("%s.lost-%d", ledgers, now.Unix())); err != nil {
			return err
		}
	}
	marker := disk.Marker{Node: node, Vote: vote, Created: now.Unix()}
	if _, err := rand.Read(marker.Volume[:]); err != nil {
		return err
	}
	if err := disk.Remark(dir, marker); err != nil {
		return err
	}
	if err := linkguard.Remove(filepath.Join(dir, nodeconfig.LedgerMark)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return atomicfile.SyncDirIfAble(dir)
}
