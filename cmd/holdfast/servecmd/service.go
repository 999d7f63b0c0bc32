package servecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/gateways"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/gateway"
	"holdfast/internal/remedy"
	"holdfast/internal/system/owner"
	"holdfast/internal/system/timer"
)

// serviceRemovedMessage is printed by s3 service remove, and by ipfs service remove as "ipfs_service_removed".
type serviceRemovedMessage struct {
	Vault  string `json:"vault"`
	Unit   string `json:"unit"`
	Found  bool   `json:"found"` // the service was installed
	DryRun bool   `json:"dry_run"`

	door string
}

func (m serviceRemovedMessage) MessageType() string {
	if m.door == gateway.IPFSDoor {
		return "ipfs_service_removed"
	}
	return "s3_service_removed"
}

func serviceCommand(a *cli.App, p protocol) *cobra.Command {
	c := &cobra.Command{
		Use: "service", Short: "run the " + p.title + " endpoint in the background, also after a reboot",
		Example: "  " + p.command("install") + "\n  " + p.command("remove"),
	}
	c.AddCommand(serviceInstall(a, p), serviceRemove(a, p))
	return cli.Group(c)
}

// installation is one run of service install.
type installation struct {
	unattended.Flags
	process  process
	protocol protocol
	given    doorFlags
	doors    []door
	kept     []string // names of the flags that the service gets

	makesNoKey bool
}

// define adds the flags that the service gets.
func (in *installation) define(c *cobra.Command) {
	in.process.lasting(c)
	in.given.flags(c)
	c.Flags().VisitAll(func(f *pflag.Flag) { in.kept = append(in.kept, f.Name) })
}

func serviceInstall(a *cli.App, p protocol) *cobra.Command {
	in := installation{protocol: p, given: p.newFlags()}
	c := &cobra.Command{
		Use: "install", Short: "start the " + p.title + " endpoint now, after a failure and after a reboot", Args: cli.Exactly(0),
		Long: "Installs holdfast serve " + p.name + ", with the flags given here, as a service of systemd, launchd or the Task\n" +
			"Scheduler, or else of cron, and waits until it is ready. The first " + p.secret + " is printed here, and\n" +
			"never into the service's log. Run it again to change the flags; that restarts the gateway.\n" +
			"If the new flags fail, the earlier service comes back.",
		Example: "  " + p.command("install") + "\n  " + p.command("install") + " " + p.example,
		RunE:    func(c *cobra.Command, _ []string) error { return gateways.Explain(in.run(c.Context(), a, c.Flags())) },
	}
	in.define(c)
	in.AddForService(c.Flags(), unattended.Schedulers)
	return c
}

// serviceOf returns a vault's service without its flags.
func serviceOf(p protocol, c gateway.Config, user bool) (timer.Service, error) {
	program, err := unattended.Program()
	s := gateway.ServiceOf(c.Home, c.Name, p.name, user)
	s.Env = unattended.HomeEnv(c.Home)
	s.Args = []string{program, "serve", p.name, "--vault", c.Name, p.noFirst}
	s.Final = []int{exit.NoVault.Code, exit.NoRight.Code, exit.Usage.Code, exit.Config.Code}
	return s, err
}

// args returns the flags that were given. A service starts in another folder, so paths become absolute.
func (in *installation) args(flags *pflag.FlagSet) (args []string) {
	flags.Visit(func(f *pflag.Flag) {
		values := []string{f.Value.String()}
		switch {
		case !slices.Contains(in.kept, f.Name) || cli.HasNoEffect(f):
			return
		case in.given.repeated(f.Name) != nil:
			values = in.given.repeated(f.Name)
		case slices.Contains([]string{"tls-cert", "tls-key", "access-log", "config"}, f.Name) && values[0] != "-":
			values[0] = cli.Absolute(values[0])
		}
		for _, v := range values {
			args = append(args, "--"+f.Name+"="+v)
		}
	})
	return args
}

func (in *installation) run(ctx context.Context, a *cli.App, flags *pflag.FlagSet) (err error) {
	if in.doors, err = in.given.doors(); err != nil {
		return err
	}
	c, err := in.process.config(a)
	if err == nil {
		err = in.ChooseForService(ctx)
	}
	if err != nil {
		return err
	}
	if uid, known := owner.Of(c.Home.Dir); known && uid != os.Geteuid() { // root must not run what another user can change
		return exit.WithHint(fmt.Errorf("%s belongs to another user", c.Home.Dir), exit.Usage, "run the command as that user")
	}
	own, err := serviceOf(in.protocol, c, in.User)
	if err != nil {
		return err
	}
	own.Args, own.Env = append(own.Args, in.args(flags)...), append(own.Env, unattended.ShellEnv(true)...)
	if file := unattended.NamedFile(""); file != "" && in.process.notifyFile == "" {
		own.Args = append(own.Args, "--config="+file)
	}
	s, err := unattended.PlanService(own)
	if err != nil {
		return err
	}
	m := messages.GatewayService{Vault: c.Name, Unit: s.Name, Scheduler: string(in.Scheduler), Log: in.Scheduler.ServiceLog(s.Service), DryRun: in.Dry, Door: in.protocol.name}
	if !in.Dry {
		return in.install(ctx, a, c, s, m)
	}
	if err := in.PrintService(a, s); err != nil {
		return err
	}
	a.Record(m)
	unattended.SayDry(a)
	return nil
}

func (in *installation) install(ctx context.Context, a *cli.App, c gateway.Config, s unattended.Service, m messages.GatewayService) error {
	if err := in.checkFiles(a); err != nil {
		return err
	}
	var doors []gateway.Door
	var readOnly bool
	var urls map[string]string
	var err error
	m.Lasting, err = in.InstallService(ctx, a, s, unattended.Steps{
		Stop: func(ctx context.Context, from timer.Scheduler) error {
			return stopService(ctx, c, s.Service, from, from.StopService)
		},
		Rehearse: func(ctx context.Context) (err error) {
			doors, readOnly, err = in.rehearse(ctx, a, c)
			return err
		},
		Refused: func(err error) error {
			return exit.WithRemedy(fmt.Errorf("the gateway's service is not installed: %w", err), exit.Failed,
				remedy.Stepf("fix the cause and run the same command again; or start the gateway yourself with %v", remedy.Command{"serve", in.protocol.name}))
		},
		Ready: func(ctx context.Context) (why error) {
			if unattended.AwaitService(ctx, func() bool { urls, why = probe(ctx, c, doors, readOnly); return why == nil }) {
				return nil
			}
			return exit.WithHint(fmt.Errorf("the new service's gateway is not ready: %w", cmp.Or(ctx.Err(), why)), exit.Failed,
				m.Log+"; fix the cause and run the same command again")
		},
	})
	if err != nil {
		return err
	}
	m.Endpoint = urls[in.protocol.name]
	a.Reportf(m, "vault %s is served at %s, by service %s (%s)\n", c.Name, m.Endpoint, m.Unit, m.Scheduler)
	a.Say("%s", m.Log)
	if !readOnly {
		in.process.adviseRoute(a)
	}
	if in.makesNoKey {
		return nil
	}
	for _, d := range doors {
		if _, err := protocolOf(d.Name).makeFirst(ctx, a, c, urls[d.Name]); err != nil {
			return err
		}
	}
	return nil
}

// checkFiles finds a mistyped file while an earlier service still serves.
func (in *installation) checkFiles(a *cli.App) error {
	routes, err := unattended.Shared(in.process.notifyFile)
	if err != nil && in.process.notifyFile != "" {
		return exit.WithHint(err, exit.Config, "give --config a file with a [notify] table")
	}
	unattended.WarnUnkept(a, routes.Notify.Exec)
	if d, ok := in.given.(*s3Door); ok && d.accessLog != "" {
		log := &accessLog{a: a, path: d.accessLog}
		defer log.close()
		return log.open()
	}
	return nil
}

// probe returns the URLs of the service's doors once it is ready. A gateway that only reads is found by its address alone.
func probe(ctx context.Context, c gateway.Config, rehearsed []gateway.Door, readOnly bool) (map[string]string, error) {
	if !readOnly {
		p, err := gateway.ProbeWriter(ctx, c.Home, c.Name)
		return p.Doors, err
	}
	urls := map[string]string{}
	for _, d := range rehearsed {
		urls[d.Name] = d.URL
	}
	return urls, gateway.ProbeDoor(ctx, rehearsed[0])
}

// rehearse starts the gateway here and stops it, so that a refusal is seen by a person and not only by a log.
func (in *installation) rehearse(ctx context.Context, a *cli.App, c gateway.Config) (opened []gateway.Door, readOnly bool, err error) {
	t := &teller{a: a, begun: true}
	c.Opened = t.opened
	g, err := gateway.New(ctx, c)
	if err != nil {
		return nil, false, err
	}
	t.readOnly = g.ReadOnly()
	opened, done, err := openAll(ctx, a, g, c, in.doors)
	for _, f := range done {
		defer f()
	}
	if err == nil {
		_, err = g.Start(ctx, opened...)
	}
	stopping, cancel := context.WithTimeout(context.WithoutCancel(ctx), gateways.StopTime)
	defer cancel()
	_ = g.Close(stopping) // the service commits what is left
	return opened, g.ReadOnly(), err
}

func serviceRemove(a *cli.App, p protocol) *cobra.Command {
	var user, dry bool
	c := &cobra.Command{
		Use: "remove", Short: "stop the " + p.title + " endpoint and remove its service; " + p.stays + " stay", Args: cli.Exactly(0),
		Example: "  " + p.command("remove"),
		RunE:    func(c *cobra.Command, _ []string) error { return removeService(c.Context(), a, p, user, dry) },
	}
	c.Flags().BoolVar(&user, "user", os.Geteuid() != 0, "remove this user's service instead of the system-wide one")
	c.Flags().BoolVarP(&dry, "dry-run", "n", false, "only print what would be removed")
	return c
}

func removeService(ctx context.Context, a *cli.App, p protocol, user, dry bool) error {
	c, err := gateways.Config(a)
	if err != nil {
		return err
	}
	s, err := serviceOf(p, c, user)
	if err != nil {
		return err
	}
	found := unattended.SchedulersWith(ctx, s)
	if !dry {
		for _, from := range found {
			if err := stopService(ctx, c, s, from, from.RemoveService); err != nil {
				return err
			}
		}
		unattended.RemoveProgramCopy(s)
	}
	a.Report(serviceRemovedMessage{Vault: c.Name, Unit: s.Name, Found: len(found) > 0, DryRun: dry, door: p.name}, func() {
		switch {
		case len(found) == 0:
			a.Printf("no service is installed for vault %s\n", c.Name)
		case dry:
			a.Printf("would stop the gateway and remove service %s\n", s.Name)
		default:
			a.Printf("stopped the gateway and removed service %s; %s stay\n", s.Name, p.stays)
		}
	})
	return nil
}

// stopService stops or removes a service by a method of its scheduler, and waits until the gateway that writes has ended.
func stopService(ctx context.Context, c gateway.Config, s timer.Service, from timer.Scheduler,
	stop func(context.Context, timer.Service) error,
) error {
	running, found := gateway.Running(ctx, c.Home, c.Name)
	if err := stop(ctx, s); err != nil {
		return exit.WithHint(fmt.Errorf("stop %s: %w", s.Name, err), exit.Failed, "fix the cause and run the same command again")
	}
	if found && from == timer.Windows { // it ends only its script
		if p, err := os.FindProcess(running.PID); err == nil {
			_ = p.Kill() // a gateway that goes on is reported below
		}
	}
	if found && !unattended.AwaitService(ctx, func() bool { return gateway.Idle(ctx, c.Home, c.Name) }) {
		return exit.WithHint(cmp.Or(ctx.Err(), errors.New("the service is stopped, but the gateway still runs")), exit.Failed,
			fmt.Sprintf("it may have been started by hand; end process %d to stop it", running.PID))
	}
	return nil
}
