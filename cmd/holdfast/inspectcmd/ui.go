package inspectcmd

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/internal/webpage"
	"holdfast/node/nodehost"
	"holdfast/vault/jobs"
	"holdfast/vault/local"
	"holdfast/web"
)

// uiMessage is printed by ui when it is ready.
type uiMessage struct {
	URL string `json:"url"` // contains the secret that opens every page
}

func (uiMessage) MessageType() string { return "ui" }

type uiFlags struct {
	address, language, nodeDir, config string
	noOpen                             bool
}

func UICommand(a *cli.App) *cobra.Command {
	var f uiFlags
	c := &cobra.Command{
		Use: "ui", Short: "show this machine's vaults and node in a web browser", Args: cli.Exactly(0),
		Long: "Opens the web UI, which shows whether each vault is safe, who holds it, its backups, jobs and\n" +
			"deletions. It can run a job, find and download files, and restore into a new folder. It can also\n" +
			"change jobs, guardians, machines and operators, and asks for the kit where that is needed.\n" +
			"The web UI is served on this machine only, until Ctrl-C. Its address contains a secret that\n" +
			"opens every file.",
		Example: "  holdfast ui\n  holdfast ui --no-open --listen 127.0.0.1:8080 --language zh-Hans",
		RunE:    func(c *cobra.Command, _ []string) error { return serveUI(c.Context(), a, f) },
	}
	fl := c.Flags()
	fl.StringVar(&f.address, "listen", "127.0.0.1:0", "loopback address and port; port 0 takes a free one")
	fl.BoolVar(&f.noOpen, "no-open", false, "only print the address, and open no browser")
	fl.StringVar(&f.language, "language", "", "language of the pages: en or zh-Hans (default: that of the browser)")
	fl.StringVar(&f.nodeDir, "dir", "", "folder of this machine's node (default: the same as for holdfast node)")
	fl.StringVar(&f.config, "config", "", "file with the jobs (default: $"+unattended.EnvConfig+", or "+jobs.FileName+" in $"+cli.EnvHome+")")
	return c
}

func (f uiFlags) configOf(a *cli.App) (cfg web.Config, err error) {
	h, err := cli.Home()
	if err != nil {
		return cfg, err
	}
	cfg = web.Config{
		Home: local.Home{Dir: cli.Absolute(h.Dir), Cache: cli.Absolute(h.Cache)}, News: newsForPage, Language: f.language, NodeDir: cmp.Or(f.nodeDir, nodehost.DefaultDir()),
		JobsFile: cli.Absolute(cmp.Or(f.config, os.Getenv(unattended.EnvConfig), filepath.Join(h.Dir, jobs.FileName))),
	}
	if ref := a.VaultRef(); ref != "" {
		if cfg.Vault, err = h.Find(ref); err != nil {
			return cfg, err
		}
	}
	cfg.Program, err = os.Executable()
	return cfg, err
}

func serveUI(ctx context.Context, a *cli.App, f uiFlags) error {
	cfg, err := f.configOf(a)
	if err != nil {
		return err
	}
	cfg.HoldStore = func() func() { return holdStore(ctx, a) }
	cfg.UnmountedBy = a.UnmountedBy
	server, err := web.New(cfg)
	if err != nil {
		return exit.BadValue("language", err)
	}
	l, err := webpage.Listen(ctx, f.address)
	if errors.Is(err, webpage.ErrAddress) {
		return exit.BadValuef("listen", "%w; from another machine, use ssh -L", err)
	}
	if err != nil {
		return exit.WithHint(err, exit.Failed, "choose another port, or leave out --listen to get a free one")
	}
	defer l.Close()
	url := server.URL(l)
	a.Reportf(uiMessage{url}, "%s\n", url)
	a.Say("the web UI is at this address; keep it secret; Ctrl-C stops")
	if !f.noOpen {
		remove, err := openBrowser(url)
		defer remove()
		if err != nil {
			a.Warn("no browser could be opened, so open the address yourself: %v", err)
		}
	}
	return server.Serve(ctx, l)
}

// holdStore starts the store's nodes, which run until release is called.
func holdStore(ctx context.Context, a *cli.App) (release func()) {
	ctx, release = thisstore.OnDemand(ctx, a)
	if err := thisstore.Start(ctx); err != nil {
		a.Warn("%v", err)
	}
	return release
}
