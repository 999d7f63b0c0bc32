package watchcmd

import (
	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/access"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/internal/notify"
	"holdfast/vault/jobs"
)

func checkRouteFlags(t notify.Config) error {
	if err := t.Check(); err != nil {
		return exit.Usagef("--%w", err)
	}
	return nil
}

// configFile is the value of --config for a command that reads only the [notify] table.
type configFile string

func (f *configFile) add(c *cobra.Command) {
	c.Flags().StringVar((*string)(f), "config", "", "file with the [notify] table (default: $"+unattended.EnvConfig+", or "+jobs.FileName+" in holdfast's home folder)")
}

// named returns the file that the flag or the environment names; empty for the default.
func (f configFile) named() string { return unattended.NamedFile(string(f)) }

// args gives the file again, for a timer.
func (f configFile) args() []string {
	if f.named() == "" {
		return nil
	}
	return []string{"--config", f.named()}
}

// setup returns the table. A file that cannot be used is a warning: the last readable table applies.
func (f configFile) setup(a *cli.App) jobs.Setup {
	s, err := unattended.Shared(string(f))
	if err != nil {
		a.Warn("cannot read [notify]: %v", err)
	}
	return s
}

// testRoutes returns the routes of the flags, or else those of [notify].
func (f WatchFlags) testRoutes(a *cli.App) []notify.Route {
	if f.Tell.HasRoute() {
		return f.Tell.Routes(unattended.ShellFor(""))
	}
	return unattended.RoutesOf(f.config.setup(a))
}

func watchTest(a *cli.App) *cobra.Command {
	var f WatchFlags
	c := &cobra.Command{
		Use: "test", Short: "send a test message on each route", Args: cli.Exactly(0),
		Long: "Sends a test message on the routes that the flags name, or else on those of [notify] in\n" +
			"holdfast.toml. It asks no node. Exits with 1 unless every route accepts the message.",
		Example: "  holdfast watch test --mail anna@example.org --smtp mail.example.org:587",
		RunE: func(c *cobra.Command, _ []string) error {
			if err := checkRouteFlags(f.Tell); err != nil {
				return err
			}
			routes, vault := f.testRoutes(a), ""
			if len(routes) == 0 {
				return exit.Usagef("there is no route to test; give --mail, --webhook or --exec, or write a [notify] table in %s", jobs.FileName)
			}
			if id, err := access.VaultID(a); err == nil {
				vault = id.String()
			}
			if err := unattended.SendTest(c.Context(), a, routes, unattended.TestMessage(vault, "")); err != nil {
				return exit.WithHint(err, exit.Failed, "fix the cause and run the same command again")
			}
			return nil
		},
	}
	f.add(c)
	return c
}
