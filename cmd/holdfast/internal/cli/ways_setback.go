package cli

import (
	"context"

	"holdfast/cmd/holdfast/internal/exit"
	"holdfast/internal/vault/denial"
	"holdfast/internal/vault/situation"
	"holdfast/vault"
	"holdfast/vault/local"
)

// behindCopy rewords the failure of a store that was set back; it returns nil for any other. It asks the seats again,
// since they may have learnt of their lost votes only during this command.
func behindCopy(ctx context.Context, a *App, err error) error {
	name, isRefused := a.VaultRef(), denial.In(err)
	if s := a.lastVault.Load(); s != nil {
		name, isRefused = s.Name(), isRefused || denial.In(s.Doubt())
	}
	h, noHome := Home()
	if !isRefused || noHome != nil {
		return nil
	}
	if store := a.Situation(); len(store.Folders) == 0 || store.HasFault() || store.Healing() == nil {
		return nil
	}
	name, _ = h.Find(name) // the situation has found it
	ctx, cancel := context.WithTimeout(ctx, measureLimit)
	defer cancel()
	s, unopened := vault.Open(ctx, h, name, local.Options{Now: a.Options().Now})
	if unopened != nil {
		return nil
	}
	defer s.Close()
	standing, _ := s.Sync(ctx) // without answers, nothing seems set back
	store := situation.Of(h.Dir, s.Charter()).Heard(s.Voters(), standing)
	if !store.IsBehindCopy() {
		return nil
	}
	return exit.WithRemedy(FolderError{store.Cause(), err}, exit.Explain(err).Exit, store.Next()...)
}
