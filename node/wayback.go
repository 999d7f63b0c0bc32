package node

import (
	"holdfast/internal/format/prose"
	"holdfast/internal/ident"
	"holdfast/node/volume"
)

const checkVersion = "version"

func addVersions(p *volume.Stores, vaults []VaultStatus) {
	for i, v := range vaults {
		if id, err := ident.ParseCID(v.Vault); err == nil && v.Member {
			ch, _ := p.Member.Charter(id) // one that cannot be read has no version
			vaults[i].Version = ch.V
		}
	}
}

// WayBack says whether the node can still go back to a program that knows only version 1 of the charter.
func (s Status) WayBack() string {
	const older = "go back to an older holdfast that lacks the command serve"
	newer := 0
	for _, v := range s.Vaults {
		if v.Version > 1 {
			newer++
		}
	}
	if newer == 0 {
		return "once a new or upgraded vault is stored here, this node cannot " + older
	}
	return "this node cannot " + older + ", because it has " + prose.Plural(newer, "vault") + " of version 2"
}
