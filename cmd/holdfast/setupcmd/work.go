package setupcmd

import (
	"context"

	"holdfast/app/setup"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/fromcopy"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/seal"
	"holdfast/vault"
	"holdfast/vault/jobs"
	"holdfast/vault/local"
)

// Work is what setup and a move need of other commands. Each field has the function of that command.
type Work struct {
	RunJob      func(ctx context.Context, a *cli.App, file, name string) error
	ChangeJob   func(context.Context, *cli.App, jobs.Job, setup.Change, unattended.Flags) error
	InstallJobs func(context.Context, *cli.App, jobs.Book, []jobs.Job, unattended.Flags) error
	HasTimer    func(context.Context, jobs.Book, jobs.Job) bool
	EnsureDrill func(ctx context.Context, a *cli.App, config string, with unattended.Flags) (added bool, _ error)
	AddCopy     func(context.Context, *cli.App, fromcopy.AddOptions) error

	InstallGateway func(ctx context.Context, a *cli.App, listen, config string, with unattended.Flags) error

	NoteKit func(context.Context, *cli.App, local.Home, local.Kit, ledger.Charter)
	Inherit func(ctx context.Context, a *cli.App, h local.Home, network string, owner ident.PrivateKey)
	Revoke  func(ctx context.Context, a *cli.App, s *vault.Session, words seal.Entropy, device string, yes bool) error
}
