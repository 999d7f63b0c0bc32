package status

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"holdfast/internal/ident"
	"holdfast/ledger/custody"
	"holdfast/store/seats"
	"holdfast/vault/holders"
)

// Disk is one disk of a person's own store.
type Disk struct {
	Number  int               // as in the zones of its seats
	Folders []string          // known only on the store's machine
	Seats   []string          // the names of their operators
	Nodes   []ident.PublicKey `json:"-"`
}

// Name is what the owner calls the disk.
func (d Disk) Name() string {
	if len(d.Folders) > 0 {
		return d.Folders[0]
	}
	return fmt.Sprintf("disk %d", d.Number)
}

// Label names the disk in a list, with all its folders.
func (d Disk) Label() string { return cmp.Or(strings.Join(d.Folders, " + "), d.Name()) }

// ownStore is where the seats of a vault's store are. It has no disks if the vault uses no store.
type ownStore struct {
	disks  []Disk
	layout seats.Layout // zero on another machine
	unsure []string     // see Places.Unsure

	admitted map[ident.PublicKey]ident.PublicKey // the operator of each node, as far as the charter admits it
}

// findStore reads the zones of the members and holders. Every node that claims a store's zone counts as on one
// machine, so a false claim only lowers the margin.
func (insp *Inspector) findStore(all []custody.Holder) (s ownStore) {
	if !seats.IsNetwork(insp.Charter().Network) {
		return s
	}
	if layout, err := seats.Load(insp.Home.Dir); err == nil && layout.Network() == insp.Charter().Network {
		s.layout, s.unsure = layout.AsMounted()
	}
	s.admitted = map[ident.PublicKey]ident.PublicKey{}
	for _, h := range all {
		if insp.Charter().Admits(h.Operator) {
			s.admitted[h.Node] = h.Operator
		}
		s.add(h.Node, holders.NodeName(insp.Replica, h.Node), insp.newestZone(h.Node, h.Zone))
	}
	for _, member := range insp.Charter().Members {
		s.admitted[member.Node] = member.Operator
		s.add(member.Node, member.Name, insp.newestZone(member.Node, member.Zone))
	}
	slices.SortFunc(s.disks, func(a, b Disk) int { return cmp.Compare(a.Number, b.Number) })
	return s
}

// newestZone follows a seat that has moved to another disk since the ledger noted it.
func (insp *Inspector) newestZone(node ident.PublicKey, noted string) string {
	for _, n := range insp.Host.Known() {
		if _, own := seats.ParseZone(n.Certificate.Zone); own && nodeOf(n) == node {
			return n.Certificate.Zone
		}
	}
	return noted
}

// add notes a node on every disk that it needs, if it is a seat.
func (s *ownStore) add(node ident.PublicKey, name, zoneText string) {
	zone, own := seats.ParseZone(zoneText)
	if !own || slices.Contains(nodesOn(s.disks...), node) {
		return
	}
	folders := s.foldersOf(name)
	if len(folders) == 0 {
		folders = []seats.Folder{{Disk: zone.Disk}}
	}
	for _, f := range folders {
		d := s.diskOf(f)
		d.Nodes = append(d.Nodes, node)
		if !slices.Contains(d.Seats, name) {
			d.Seats = append(d.Seats, name)
			slices.Sort(d.Seats)
		}
		if f.Path != "" && !slices.Contains(d.Folders, f.Path) {
			d.Folders = append(d.Folders, f.Path)
			slices.Sort(d.Folders)
		}
	}
}

// foldersOf returns the folder of a seat of this machine, and those that add space to it.
func (s *ownStore) foldersOf(name string) (all []seats.Folder) {
	for _, seat := range s.layout.Seats {
		for _, f := range s.layout.Folders {
			if seat.Name() == name && (f.ID == seat.Folder || f.VolumeOf == seat.Number) {
				all = append(all, f)
			}
		}
	}
	return all
}

// diskOf enters a folder's disk, unless it is known.
func (s *ownStore) diskOf(f seats.Folder) *Disk {
	number := f.Disk
	at := slices.IndexFunc(s.disks, func(d Disk) bool { return d.Number == number })
	if at < 0 {
		at = len(s.disks)
		s.disks = append(s.disks, Disk{Number: number})
	}
	return &s.disks[at]
}

func nodesOn(disks ...Disk) (nodes []ident.PublicKey) {
	for _, d := range disks {
		nodes = append(nodes, d.Nodes...)
	}
	return nodes
}

// withFolders adds the folders to a step that is only about seats of this machine.
func (st Status) withFolders(step Step) Step {
	var paths []string
	for _, name := range step.Names {
		folders := st.store.foldersOf(name)
		if len(folders) == 0 {
			return step
		}
		for _, f := range folders {
			paths = append(paths, f.Path)
		}
	}
	slices.Sort(paths)
	step.Folders = slices.Compact(paths)
	return step
}
