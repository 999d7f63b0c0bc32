package cli

import (
	"errors"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/internal/exit"
	"holdfast/internal/vault/health"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/replica"
)

// WithAdvice gives the failures of a command, and of all below it, the hints that depend on the state
// of the vault that it opened last. Causes has those that depend on the error alone.
func (a *App) WithAdvice(c *cobra.Command) {
	for _, below := range c.Commands() {
		a.WithAdvice(below)
	}
	if run := c.RunE; run != nil {
		c.RunE = func(c *cobra.Command, args []string) error {
			a.Hints.begin(c)
			err := run(c, args)
			if s := a.lastVault.Load(); err != nil && s != nil && c.Context().Err() == nil && !errors.As(err, new(exit.Hinted)) {
				return a.advise(s, err)
			}
			return err
		}
	}
}

func (a *App) advise(s *vault.Session, err error) error {
	if hint := HintForDevice(s, err); hint != "" {
		return exit.WithHint(err, exit.Explain(err).Exit, hint)
	}
	return a.withWaysOn(s, err)
}

// HintForDevice says how this machine gets back rights that it has lost; empty for any other failure.
func HintForDevice(s *vault.Session, err error) string {
	if !errors.Is(err, replica.ErrNoRight) && !errors.Is(err, ledger.ErrForbidden) {
		return ""
	}
	g, unread := ledger.ReadGrant(s.Profile.Grant)
	_, enrolled := s.History.Grants[s.Device()]
	switch {
	case errors.Is(err, ledger.ErrRevoked):
		return "the owner has revoked this device; to enrol this machine again: holdfast vault join --name " + s.Name() + " --phrase-file KIT; " +
			"if you did not revoke it, someone else has the words: holdfast release list --phrase-file KIT shows what they have requested, " +
			"and holdfast vault move takes the data out of their reach"
	case unread != nil || g.ValidAt(s.Options.Now()) == nil:
		return ""
	case enrolled:
		return health.HintRenewDevice(s.History.DeviceRef(s.Device()))
	}
	return "recover the vault again: holdfast recover --name " + s.Name() + " --phrase-file KIT"
}
