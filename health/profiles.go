package health

import (
	"context"
	"errors"

	"holdfast/health/lossalarm"
	"holdfast/internal/concern"
	"holdfast/internal/ident"
	"holdfast/vault"
	"holdfast/vault/local"
	"holdfast/vault/replica"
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

// seesLess reports whether a session may not read, while another profile of its vault on this machine may.
func seesLess(s *vault.Session) bool {
	names := Profiles(s.Replica.Home, s.Replica.Vault())
	if len(s.Replica.Profile.Identities) > 0 || len(names) == 0 {
		return false
	}
	first, err := s.Replica.Home.Load(names[0])
	return err == nil && len(first.Identities) > 0
}

// foreignSnapshots checks the key of every profile, since a job or a watch looks as only one of them.
func foreignSnapshots(_ context.Context, s *vault.Session) ([]concern.Concern, error) {
	all, failed := lossalarm.OfForeign(s.Replica)
	for _, name := range Profiles(s.Replica.Home, s.Replica.Vault()) {
		p, err := s.Replica.Home.Load(name)
		if failed = errors.Join(failed, err); err != nil || p.Device.Public() == s.Replica.Device() {
			continue
		}
		found, err := lossalarm.OfForeign(&replica.Replica{Home: s.Replica.Home, Profile: p, History: s.Replica.History, Releases: s.Replica.Releases})
		for _, c := range found {
			c.Next += " --vault " + name
			all = append(all, c)
		}
		failed = errors.Join(failed, err)
	}
	return all, failed
}
