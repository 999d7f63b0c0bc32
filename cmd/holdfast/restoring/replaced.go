package restoring

import (
	"path/filepath"
	"slices"

	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/ident"
	"holdfast/recovery/settings"
	"holdfast/vault/catalog"
)

// successor is the machine that claims the place of a snapshot's machine.
type successor struct {
	device string
	folder string // into which its newest snapshot is restored
}

// findSuccessors returns them by the entries of the replaced snapshots.
//
// SPEC: A replaced machine is restored beside its successor, and marked as `replaced`.
func (r *Restoring) findSuccessors(hosts catalog.AllHosts) map[ident.CID]successor {
	if r.Machines == nil {
		return nil
	}
	all, found := hosts.Snapshots(), map[ident.CID]successor{}
	for entry, newer := range settings.Replaced(all, r.Machines) {
		i := slices.IndexFunc(all, func(s catalog.Snapshot) bool { return s.Link.CID == newer.Link.CID })
		found[entry] = successor{newer.Device, filepath.Join(r.flags.Options.Target, hosts.Folders()[i])}
	}
	return found
}

func (r *Restoring) tellReplaced(snap catalog.Snapshot) {
	if next, isReplaced := r.successors[snap.Link.CID]; isReplaced {
		r.Printf("  replaced: device %s claims to have taken this machine's place\n  its newer files are in %s\n", next.device, cli.FileName(next.folder))
	}
}
