package thisstore

import (
	"os"
	"path/filepath"
	"time"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/ident"
	"holdfast/internal/typed"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/node/nodeconfig"
	"holdfast/node/ownstore"
	"holdfast/store/seats"
)

// WarnOfNewerVault is WarnOfNewerIn for this machine's store.
func WarnOfNewerVault(a *cli.App, vault ident.CID) {
	s, homeless := Of(a)
	l, none := s.Layout()
	if homeless != nil || none != nil {
		return
	}
	var volumes []string
	for _, seat := range ownstore.Present(l) {
		volumes = append(volumes, filepath.Join(l.NodeDir(seat), nodeconfig.VolumeName))
	}
	WarnOfNewerIn(a, volumes, vault)
}

// WarnOfNewerIn tells the holder of a kit that a store's volumes have a later vault with other words, as after a move.
func WarnOfNewerIn(a *cli.App, volumes []string, vault ident.CID) {
	all := firstCharters(volumes)
	own, found := all[vault]
	if !found || !seats.IsNetwork(own.Network) {
		return
	}
	newest := own
	for _, other := range all {
		if other.Owner != own.Owner && other.Created > newest.Created {
			newest = other
		}
	}
	if newest.Owner != own.Owner {
		a.WarnAs(messages.WarnNewerVault, "these disks hold a newer vault, made on %s; if this one was moved there, your later backups need the newer kit, which names vault %s",
			ledger.Time(newest.Created).Local().Format(time.DateOnly), newest.ID())
	}
}

// firstCharters leaves out what cannot be read: it serves only a warning.
func firstCharters(volumes []string) map[ident.CID]ledger.Charter {
	all, read := map[ident.CID]ledger.Charter{}, map[string]bool{}
	for _, volume := range volumes {
		vaults, _ := os.ReadDir(filepath.Join(volume, "ledger"))
		for _, v := range vaults {
			if read[v.Name()] {
				continue
			}
			if c, err := readFirstCharter(filepath.Join(volume, "ledger", v.Name(), "charter", "1")); err == nil {
				all[c.ID()], read[v.Name()] = c, true
			}
		}
	}
	return all
}

func readFirstCharter(path string) (ledger.Charter, error) {
	const limit = 1 << 20
	data, err := typed.ReadFile(path, limit)
	if err != nil {
		return ledger.Charter{}, err
	}
	var signed ident.Signed
	if err := wire.Decode(data, &signed); err != nil {
		return ledger.Charter{}, err
	}
	return ledger.VerifyFirstCharter(signed)
}
