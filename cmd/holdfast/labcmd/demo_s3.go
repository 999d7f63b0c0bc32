package labcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"holdfast/cmd/holdfast/cli"
	"holdfast/gateway"
	"holdfast/internal/remedy"
	"holdfast/internal/system/shell"
	"holdfast/internal/system/sockets"
	"holdfast/testnet"
)

const demoS3Nodes = 4

// demoS3Message is printed by demo --s3 when its network and vault exist. The lines of serve s3 follow.
type demoS3Message struct {
	Home    string `json:"home"`    // HOLDFAST_HOME for other commands
	Cache   string `json:"cache"`   // HOLDFAST_CACHE
	Kit     string `json:"kit"`     // the file of the recovery kit
	Network string `json:"network"` // --dir for testnet
}

// MessageType implements cli.Message.
func (demoS3Message) MessageType() string { return "demo_s3" }

// Disposable returns serve s3 at an address, for a vault that is thrown away afterwards.
type Disposable func(listen string) (serve func(context.Context, *cli.App) error, _ error)

// demoS3 serves a new vault on a new network until ctx ends, and then removes both.
func demoS3(ctx context.Context, a *cli.App, disposable Disposable, listen string) (err error) {
	if listen == "" {
		listen = freeOrAny(ctx, gateway.S3Listen)
	}
	serve, err := disposable(listen)
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "holdfast-demo-")
	if err != nil {
		return fmt.Errorf("make demo folder: %w", err)
	}
	s := &story{App: a, dir: dir}
	defer func() { err = errors.Join(err, s.cleanUp()) }()
	m := demoS3Message{filepath.Join(dir, oldMachine, "home"), filepath.Join(dir, oldMachine, "cache"), filepath.Join(dir, "kit.txt"), filepath.Join(dir, "net")}
	a.Say("starting %d nodes and a vault; Ctrl-C ends the demo, and removes all that it has stored", demoS3Nodes)
	a.Say("%s; %s", longPastNote(), longPastCost)
	if err := s.startForS3(ctx, m); err != nil {
		return cmp.Or(ctx.Err(), err)
	}
	a.Vault = demoVault
	if err := errors.Join(os.Setenv(cli.EnvHome, m.Home), os.Setenv(cli.EnvCache, m.Cache)); err != nil {
		return err
	}
	a.Report(m, func() {
		a.Printf("# for commands such as %v, and to kill a node:\n", remedy.Command{"bucket", "rewind"})
		a.Printf("export %s=%s\nexport %s=%s\n", cli.EnvHome, shell.Quote(m.Home), cli.EnvCache, shell.Quote(m.Cache))
		a.Printf("# %v kill node-1 --dir %s\n", remedy.Command{"testnet", "break"}, shell.Quote(m.Network))
	})
	return serve(ctx, a)
}

func (s *story) startForS3(ctx context.Context, m demoS3Message) error {
	program, err := os.Executable()
	if err != nil {
		return err
	}
	s.network, err = testnet.Up(ctx, testnet.Config{Dir: m.Network, Nodes: demoS3Nodes, Network: "test-demo", Program: program, Attached: true})
	if err != nil {
		return err
	}
	_, err = s.call(ctx, oldMachine, nil, "vault", "create", demoVault, "--bootstrap", s.network.BootstrapFile(), "--kit", m.Kit,
		"--code", "2/4", "--expiry-after", "30d", "--strict-holds", "10y", "--long-past", "--no-paper", "--yes")
	return err
}

// freeOrAny returns an address of loopback, or one with any port if another program has it.
func freeOrAny(ctx context.Context, address string) string {
	l, err := sockets.Listen(ctx, "tcp", address)
	if err != nil || l.Close() != nil {
		return "127.0.0.1:0"
	}
	return address
}
