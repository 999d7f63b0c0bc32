package overview

import (
	"fmt"
	"slices"

	"holdfast/health/situation"
	"holdfast/ledger/custody"
	"holdfast/p2p/denial"
	"holdfast/vault/status"
)

// operatorsOf sums the holders up. The seats of a store are shown as their disks.
func operatorsOf(st status.Status, store situation.Store) (all []Operator) {
	for _, h := range st.Holders {
		for _, party := range partiesOf(h, st.Places, store) {
			i := slices.IndexFunc(all, func(o Operator) bool { return o.Key == party.Key })
			if i < 0 {
				i, all = len(all), append(all, party)
			}
			o := &all[i]
			o.Shards, o.Missing = o.Shards+h.Shards, o.Missing+h.Missing
			isUnproved := h.Doubted || h.Scant
			o.Silent = o.Silent || party.Silent
			o.Doubted = o.Doubted || isUnproved
			o.Refuses = o.Refuses || denial.Reason(h.Err) != ""
		}
	}
	return all
}

// partiesOf returns a holder's operator, or all disks of a seat. A folder with a fault is to blame for its seat's silence.
func partiesOf(h status.HolderStatus, p *status.Places, store situation.Store) (all []Operator) {
	var disks []status.Disk
	if p != nil {
		disks = slices.DeleteFunc(slices.Clone(p.Disks), func(d status.Disk) bool { return !slices.Contains(d.Nodes, h.Node) })
	}
	if len(disks) == 0 {
		return []Operator{{Key: h.Operator.String(), Name: h.Name, Silent: h.Err != nil}}
	}
	isExplained := slices.ContainsFunc(disks, func(d status.Disk) bool { return len(faultyOn(d, store)) > 0 })
	for _, d := range disks {
		o, faulty := Operator{Key: DiskKey(d), Name: d.Label(), Silent: h.Err != nil}, faultyOn(d, store)
		if isExplained {
			o.Silent = len(faulty) > 0
		}
		if len(faulty) < len(d.Folders) {
			o.Absent = faulty
		}
		all = append(all, o)
	}
	return all
}

// faultyOn returns the folders of a disk that are out of reach.
func faultyOn(d status.Disk, store situation.Store) (paths []string) {
	for _, f := range store.Folders {
		isAway := f.Fault != "" && !f.IsFull
		if isAway && slices.Contains(d.Folders, f.Path) {
			paths = append(paths, f.Path)
		}
	}
	return paths
}

// DiskKey is the Key of the Operator that stands for a disk.
func DiskKey(d status.Disk) string { return fmt.Sprint("disk=", d.Number) }

// partyWith reads such a key.
func partyWith(key string) status.Party {
	if disk, err := status.ParseParty(key); err == nil {
		return disk
	}
	return status.Party{Kind: custody.Operator, Name: key}
}
