package nodecmd

import (
	"context"
	"os"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/thisnode"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/internal/remedy"
	"holdfast/internal/system/timer"
)

// serviceMessage is printed by node service install once the node answers, or at the end of a dry run.
type serviceMessage struct {
	Dir       string `json:"dir"` // the node's folder
	Unit      string `json:"unit"`
	Scheduler string `json:"scheduler"`
	Log       string `json:"log"`     // says where the log is
	Lasting   bool   `json:"lasting"` // the node starts after a reboot without a login; false in a dry run
	DryRun    bool   `json:"dry_run"`
}

func (serviceMessage) MessageType() string { return "node_service" }

// serviceRemovedMessage is printed by node service remove.
type serviceRemovedMessage struct {
	Dir    string `json:"dir"` // the node's folder
	Unit   string `json:"unit"`
	Found  bool   `json:"found"` // the service was installed
	DryRun bool   `json:"dry_run"`
}

func (serviceRemovedMessage) MessageType() string { return "node_service_removed" }

func nodeService(a *cli.App) *cobra.Command {
	c := &cobra.Command{
		Use: "service", Short: "run a node in the background, also after a reboot",
		Example: "  holdfast node service install\n  holdfast node service remove",
	}
	c.AddCommand(serviceInstall(a), serviceRemove(a))
	return cli.Group(c)
}

func serviceInstall(a *cli.App) *cobra.Command {
	var dir string
	var f unattended.Flags
	c := &cobra.Command{
		Use: "install", Short: "start the node now, after a failure and after a reboot", Args: cli.Exactly(0),
		Long: "Installs the node as a service of systemd, launchd or the Task Scheduler, or else of cron, and\n" +
			"waits until it answers. As root with the Debian package, it turns on the package's unit. The\n" +
			"command can be repeated. A service that changes is restarted, and comes back if the new one fails.",
		Example: "  holdfast node service install\n  holdfast node service install --dir /mnt/disk/node --dry-run",
		RunE: func(c *cobra.Command, _ []string) error {
			if err := thisnode.NeedDir(dir); err != nil {
				return err
			}
			if err := f.ChooseForService(c.Context()); err != nil {
				return err
			}
			if f.Dry {
				return printService(a, dir, f)
			}
			return installService(c.Context(), a, dir, f)
		},
	}
	thisnode.DirFlag(c, &dir)
	f.AddForService(c.Flags(), unattended.Schedulers)
	return c
}

func installService(ctx context.Context, a *cli.App, dir string, f unattended.Flags) error {
	r, err := thisnode.StartServiceWith(ctx, a, dir, f)
	if err != nil {
		return err
	}
	a.Report(serviceMessage{Dir: dir, Unit: r.Name, Scheduler: string(r.Scheduler), Log: r.Log, Lasting: r.Lasting}, func() {
		a.Printf("the node runs as service %s (%s)\n", r.Name, r.Scheduler)
		a.Say("%s", r.Log)
		a.Say("next: %v", remedy.Command{"node", "status"})
	})
	return nil
}

func printService(a *cli.App, dir string, f unattended.Flags) error {
	s, err := thisnode.PlanService(dir, f)
	if err == nil {
		err = f.PrintService(a, s)
	}
	if err != nil {
		return err
	}
	a.Report(serviceMessage{Dir: dir, Unit: s.Name, Scheduler: string(f.Scheduler), Log: f.Scheduler.ServiceLog(s.Service), DryRun: true}, func() {
		if s.Provided && f.Scheduler == timer.Systemd {
			a.Printf("would turn on the existing unit %s\n", s.Name)
		}
	})
	unattended.SayDry(a)
	return nil
}

func serviceRemove(a *cli.App) *cobra.Command {
	var dir string
	var user, dry bool
	c := &cobra.Command{
		Use: "remove", Short: "stop the node and remove its service; keys and shards stay", Args: cli.Exactly(0),
		Long:    "Stops the node at once. Run holdfast node can-stop first, to see whether any vault needs it now.",
		Example: "  holdfast node can-stop && holdfast node service remove",
		RunE: func(c *cobra.Command, _ []string) error {
			if err := thisnode.NeedDir(dir); err != nil {
				return err
			}
			return removeService(c.Context(), a, dir, user, dry)
		},
	}
	thisnode.DirFlag(c, &dir)
	c.Flags().BoolVar(&user, "user", os.Geteuid() != 0, "remove this user's service instead of the system-wide one")
	c.Flags().BoolVarP(&dry, "dry-run", "n", false, "only print what would be removed")
	return c
}

func removeService(ctx context.Context, a *cli.App, dir string, user, dry bool) error {
	s, err := thisnode.ServiceOf(dir, user)
	if err != nil {
		return err
	}
	found := unattended.SchedulersWith(ctx, s)
	for _, from := range found {
		if dry {
			break
		}
		if err := thisnode.StopService(ctx, s, from, from.RemoveService); err != nil {
			return err
		}
		unattended.RemoveProgramCopy(s)
	}
	a.Report(serviceRemovedMessage{Dir: dir, Unit: s.Name, Found: len(found) > 0, DryRun: dry}, func() {
		switch {
		case len(found) == 0:
			a.Printf("no service is installed for %s\n", cli.FileName(dir))
		case dry:
			a.Printf("would stop the node and remove service %s\n", s.Name)
		default:
			a.Printf("stopped the node and removed service %s; keys and shards stay in %s\n", s.Name, cli.FileName(dir))
		}
	})
	return nil
}
