package offline

import (
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/offsite/branch"
	"holdfast/vault/catalog"
)

// This file reads a ledger that has several branches, as a copy has after its machine was set back.

// findRivalCharters looks among a copy's entries, since the folder of the charters has room for only one chain.
func (v *Vault) findRivalCharters() {
	v.allCharters = new(branch.Charters)
	v.allCharters.Include(v.charters.chain)
	if !v.cfg.Offsite || v.charters.chain.Len() < 2 {
		return
	}
	for _, id := range v.digests("entry", ".cert") {
		for file := range readings(v.cfg.Disks, v.ID, ledger.MaxLink, "entry", id.Hex()) {
			v.allCharters.Offer(file)
			if l, err := ledger.ParseLink(file); err == nil && len(l.Acks) == 0 {
				break
			}
		}
	}
	v.allCharters.Settle()
}

// chooseBranch is called when the entries are read. Those of other branches count as void from then on.
func (v *Vault) chooseBranch() (err error) {
	if v.cfg.Offsite || hasRivalCertificates(v.certified) {
		v.Fork = v.split()
	}
	if v.Fork, err = v.Fork.Named(v.cfg.Branch); err != nil || len(v.Fork.All) == 0 {
		return err
	}
	v.charters.chain = v.Fork.All[v.Fork.Chosen].Chain
	for _, e := range v.certified {
		e.void = !v.Fork.Has(e.CID())
	}
	return nil
}

func (v *Vault) split() branch.Fork {
	entries := make([]branch.Entry, len(v.certified))
	for i, e := range v.certified {
		entries[i] = branch.Entry{Entry: e.Entry, Time: e.time}
	}
	return branch.Split(v.allCharters, entries)
}

// hasRivalCertificates reports whether two entries have won the same vote. On members' disks, other rivals are normal.
func hasRivalCertificates(certified []*entry) bool {
	type vote struct {
		charter         ident.CID
		lane            ident.PublicKey
		height, attempt int64
	}
	winners := map[vote]ident.CID{}
	for _, e := range certified {
		at := vote{e.Charter, e.Lane, e.Height, e.attempt}
		if rival, known := winners[at]; known && rival != e.CID() {
			return true
		}
		winners[at] = e.CID()
	}
	return false
}

// isElsewhere reports whether a release was made in another branch than the chosen one.
func (v *Vault) isElsewhere(r ledger.Release) bool {
	if len(v.Fork.All) < 2 {
		return false
	}
	if _, isOwn := v.charters.chain.At(r.Charter); !isOwn {
		return true
	}
	_, request, ok := v.readRequest(r.Request)
	return ok && v.Fork.WasElsewhere(ledger.Time(request.Clock))
}

// LaterElsewhere returns the snapshots, objects and bucket commits of other branches that the chosen one has neither
// carried nor followed with one of their source, newest first. There are none if Config.Branch has made the choice.
func (v *Vault) LaterElsewhere() (later []Snapshot) {
	if v.cfg.Branch != "" {
		return nil
	}
	carried := map[string]bool{}
	for _, s := range v.Snapshots {
		if s.counts() {
			carried[s.Original()] = true
		}
	}
	for _, e := range v.Fork.Later() {
		if i, known := v.byID[e.CID()]; known {
			later = append(later, v.Snapshots[i])
		}
	}
	return slices.DeleteFunc(later, func(s Snapshot) bool {
		return s.Released || s.Info.Partial || s.IsTagRecord() || carried[s.Original()]
	})
}

// newestElsewhere returns the newest backup of each source among LaterElsewhere.
func (v *Vault) newestElsewhere() []catalog.Snapshot {
	var backups []catalog.Snapshot
	for _, s := range slices.Backward(v.LaterElsewhere()) {
		if s.Open && !s.IsBucketCommit() {
			backups = append(backups, s.Snapshot)
		}
	}
	return catalog.HostsOf(backups).Snapshots()
}
