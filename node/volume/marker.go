package volume

import (
	"crypto/rand"
	"errors"
	"fmt"
	"path/filepath"

	"holdfast/ledger/member"
	"holdfast/node/nodeconfig"
	"holdfast/store/disk"
)

// This file holds the rule of when a volume gets its marker back: a file of a hundred bytes,
// which a power cut or a repair of the file system can take.

// mendMarker makes the marker of the main volume anew, if the ledgers on it prove that they
// are the memory of this node's votes under its present key, and all of it: an emptied volume,
// an older one and another node's have no such ledgers. It is done when the node starts and not
// under one that runs, whose volume may just be being emptied.
func (v *Volume) mendMarker(dir string, why error) (m disk.Marker, err error) {
	node, vote, err := member.Whose(filepath.Join(dir, nodeconfig.LedgerName))
	if err != nil || node != v.Keys.Cert.Node || vote != v.Keys.Cert.Vote {
		return m, why
	}
	m = disk.Marker{Node: node, Vote: vote, Created: v.Now().Unix()}
	if _, err := rand.Read(m.Volume[:]); err != nil {
		return m, err
	}
	if err := disk.Remark(dir, m); err != nil {
		return m, errors.Join(why, err)
	}
	v.Log.Warn("the volume's marker was damaged or lost, and has been recreated: the ledgers belong to this node", "folder", dir, "error", why)
	return disk.ReadMarker(dir)
}

// mendMarker makes the damaged marker of another volume anew: it has shards alone, each of
// which proves itself, and node.toml says which volume is there. A disk that was emptied has
// no marker, and not a damaged one.
func (d *disks) mendMarker(v nodeconfig.VolumeConfig, id disk.VolumeID) (m disk.Marker, err error) {
	if err := disk.Remark(v.Path, disk.Marker{Volume: id, Node: d.node, Vote: d.vote, Created: d.now().Unix()}); err != nil {
		return m, fmt.Errorf("%w: %w", disk.ErrMarker, err)
	}
	d.log.Warn("the volume's marker was damaged, and has been recreated", "volume", v.Name, "path", v.Path)
	return disk.ReadMarker(v.Path)
}
