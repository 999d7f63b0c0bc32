package vaulttext

import (
	"context"

	"holdfast/cmd/holdfast/cli"
	"holdfast/vault"
	"holdfast/vault/charters"
)

// ReportOn makes a change of a vault's rules, and reports it as holdfast vault change does. Without yes, a person is
// asked before requests are voided.
type ReportOn func(ctx context.Context, a *cli.App, s *vault.Session, yes bool, change func() (charters.Changed, error)) error
