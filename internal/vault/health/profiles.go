package health

import (
	"holdfast/internal/ident"
	"holdfast/vault/local"
)

// Profiles names this machine's profiles of a vault, those that may read first. A gateway or a recovery often has
// one beside that of the backups.
func Profiles(h local.Home, id ident.CID) []string {
	names, _ := h.Names() // a guardian's machine has none
	var readers, others []string
	for _, name := range names {
		switch p, err := h.Load(name); {
		case err != nil || p.Vault != id:
		case len(p.Identities) > 0:
			readers = append(readers, name)
		default:
			others = append(others, name)
		}
	}
	return append(readers, others...)
}
