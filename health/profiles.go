package health

import (
	"context"
	"errors"

	"holdfast/health/lossalarm"
	"holdfast/internal/concern"
	"holdfast/internal/ident"
	"holdfast/internal/remedy"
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
			all = append(all, c.Each(inProfile(name)))
		}
		failed = errors.Join(failed, err)
	}
	return all, failed
}

// inProfile makes the command that accepts a loss name a profile. The other commands are for another machine.
func inProfile(name string) func(remedy.Command) remedy.Command {
	return func(c remedy.Command) remedy.Command { return c.WithIf(c[0] == "loss", "--vault", name) }
}
