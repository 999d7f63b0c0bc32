package backup

import (
	"holdfast/internal/remedy"
	"holdfast/recovery/resume"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/oldvault"
)

// dumpGuard compares the first dump after a recovery with the lost machine's. One that is much smaller ends the backup
// with a resume.SmallDumpError.
type dumpGuard struct {
	book resume.Book
	name string // of the stream; empty for a backup of paths
}

// carrySettings lets a backup carry this machine's settings, and guards its stream.
func (req Request) carrySettings(s *vault.Session, b *backuprun.Backup) dumpGuard {
	if b.Object { // it is no backup of this machine
		return dumpGuard{}
	}
	book := resume.Book{Home: s.Replica.Home, Vault: oldvault.NameInJobs(s.Replica.Home, s.Replica.Profile)}
	b.Settings, _, _ = book.Travelling() // doctor names what cannot be read
	if b.Stream == nil {
		return dumpGuard{}
	}
	var err error
	if b.Stream, err = book.GuardDump(b.Name, b.Stream); err != nil {
		req.warn("this dump cannot be compared with a lost machine's: %v; %v fixes that", err, remedy.Command{"setup"})
	}
	return dumpGuard{book, b.Name}
}

// accept ends the guard once the dump is stored.
func (g dumpGuard) accept() {
	if g.name != "" {
		_, _ = g.book.AcceptDump(g.name) // otherwise the next dump is compared too
	}
}
