package offline

import (
	"context"
	"path/filepath"
	"strings"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
)

// readReleases returns the entries that a quorum has released and not brought back, and notes their segments.
// An undo that cannot be verified brings nothing back, since any disk can invent one. It leaves the entries out of v.unneeded.
func (v *Vault) readReleases(ctx context.Context) map[ident.CID]bool {
	targets, expired, undos := map[ident.CID]bool{}, map[ident.CID]bool{}, v.undoNames()
	v.disputed = map[segmentTag]bool{}
	for _, id := range v.digests("release", "") {
		if ctx.Err() != nil {
			break
		}
		r, ok := v.readRelease(id)
		if !ok {
			v.unreadDeletions++
		}
		if !ok || v.isUndone(r) || v.isElsewhere(r) {
			continue
		}
		for _, segment := range r.Segments {
			if v.released[tagOf(segment)] = true; undos[id.Hex()] {
				v.disputed[tagOf(segment)] = true
			}
		}
		_, request, ok := v.readRequest(r.Request)
		if !ok {
			v.unreadDeletions++
		}
		for _, entry := range request.Targets {
			targets[entry], expired[entry] = true, request.Kind == ledger.RequestExpiry
			v.unneeded[entry] = v.unneeded[entry] || !undos[id.Hex()]
		}
	}
	if v.cfg.Offsite {
		v.reviveLastExpired(targets, expired)
	}
	return targets
}

// undoNames returns the names of the releases that have an undo file on any volume, readable or not.
func (v *Vault) undoNames() map[string]bool {
	names := map[string]bool{}
	for _, volume := range v.cfg.Disks.Volumes {
		for e := range v.cfg.Disks.List(filepath.Join(volume.Ledger(v.ID), "release")) {
			if name, ok := strings.CutSuffix(e.Name(), ".undo"); ok {
				names[name] = true
			}
		}
	}
	return names
}

func (v *Vault) readRelease(id ident.CID) (ledger.Release, bool) {
	for p := range readings(v.cfg.Disks, v.ID, ledger.MaxReleaseCertificate, "release", id.Hex()) {
		r, err := ledger.ReadReleaseCertificate(p)
		ch, ok := v.charter(r.Charter)
		if err != nil || !ok || r.CID() != id {
			continue
		}
		if _, err := ledger.VerifyReleaseCertificate(p, ch); err == nil {
			return r, true
		}
	}
	return ledger.Release{}, false
}

func (v *Vault) isUndone(r ledger.Release) bool {
	for p := range readings(v.cfg.Disks, v.ID, ledger.MaxReleaseCertificate, "release", r.CID().Hex()+".undo") {
		u, err := ledger.ReadUndoCertificate(p)
		if err != nil || u.Release != r.CID() || !v.charters.chain.Undoes(u.Charter, r.Charter) {
			continue
		}
		ch, _ := v.charter(u.Charter)
		if _, err := ledger.VerifyUndoCertificate(p, ch); err == nil {
			return true
		}
	}
	return false
}

func (v *Vault) readRequest(request ident.CID) (ident.Signed, ledger.Request, bool) {
	for p := range readings(v.cfg.Disks, v.ID, ledger.MaxRequest+maxCharterFile+ledger.MaxSmall, "request", request.Hex()) {
		var file struct {
			Request ident.Signed `cbor:"request"`
		}
		if wire.Decode(p, &file) != nil {
			continue
		}
		if r, err := ledger.VerifyRequest(file.Request, v.ID); err == nil && r.CID() == request {
			return file.Request, r, true
		}
	}
	return ident.Signed{}, ledger.Request{}, false
}
