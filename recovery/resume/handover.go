package resume

import (
	"time"

	"holdfast/recovery/settings"
	"holdfast/snapshot/loss"
	"holdfast/vault/handover"
)

// HandOn has this machine's first backups into the book's vault compared with the last ones of some machines.
//
// SPEC: A move or a recovery hands each source's last backup on to the machine.
func (b Book) HandOn(machines []settings.Machine, now time.Time) error {
	return handover.Save(b.Home.VaultDir(b.Vault), LastBackups(machines), now)
}

// LastBackups returns what some machines have to hand on.
func LastBackups(machines []settings.Machine) (all []handover.Backup) {
	for _, m := range machines {
		for _, s := range m.Sources {
			if s.Stream != "" || s.Original == "" { // GuardDump is for streams, and a source may name no snapshot
				continue
			}
			last := handover.Backup{Original: s.Original, Host: m.Host, Size: loss.Tally{Items: s.Files, Bytes: s.Bytes}, Time: s.Time.UnixMilli()}
			for _, path := range s.Paths {
				last.Paths = append(last.Paths, []byte(path))
			}
			all = append(all, last)
		}
	}
	return all
}
