package backupcmd

import (
	"errors"

	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/cmd/holdfast/internal/exit"
	"holdfast/internal/system/shell"
	"holdfast/internal/vault/oldvault"
	"holdfast/internal/vault/resume"
	"holdfast/vault"
)

// withSettings lets a backup carry this machine's settings, and guards the first dump after a recovery. The function
// that it returns takes the backup's result.
func withSettings(a *cli.App, s *vault.Session, b *vault.Backup) (ended func(error) error) {
	book := resume.Book{Home: s.Home, Vault: oldvault.NameInJobs(s.Home, s.Profile)}
	b.Settings, _, _ = book.Travelling() // doctor names what cannot be read
	if b.Stream == nil {
		return func(result error) error { return result }
	}
	var err error
	if b.Stream, err = book.GuardDump(b.Name, b.Stream); err != nil {
		a.Warn("this dump cannot be compared with a lost machine's: %v; holdfast setup mends that", err)
	}
	return func(result error) error {
		var small resume.SmallDumpError
		if errors.As(result, &small) {
			return exit.WithHint(small, exit.Failed, "load the recovered dump into the database, and run this again; "+
				"if the smaller dump is right: holdfast setup --accept-smaller "+shell.Quote(b.Name))
		}
		if result == nil {
			_, _ = book.AcceptDump(b.Name) // otherwise the next dump is compared too
		}
		return result
	}
}
