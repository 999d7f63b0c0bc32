package friendcmd

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/internal/notify"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/offsite/friend"
	"holdfast/offsite/friend/keptstore"
	"holdfast/p2p/network/invitation"
	"holdfast/store/backupdir"
)

// keeping is one run of the command.
type keeping struct {
	*cli.App
	flags *pflag.FlagSet
	home  friend.Home
	dir   string // absolute; empty if none was given

	name, newName, offer, call, dropAfter, seed string
	now, yes, dry, noService, serve             bool

	listen, hostName, router string
	announce                 []string
	routes                   notify.Config
}

// Command returns holdfast offsite keep.
func Command(a *cli.App) *cobra.Command {
	k := &keeping{App: a}
	c := &cobra.Command{
		Use: "keep [DIR]", Short: "keep a friend's off-site copy on this machine", Args: cli.Between(0, 1),
		Long: "With --offer, it makes a space in DIR, starts a service, and prints a line for\n" +
			"your friend, who gives it to holdfast offsite add. You cannot read the copy.\n" +
			"Your friend's machine cannot destroy it for 60 days, unless it can log in here\n" +
			"or write to DIR. This machine needs no vault, and need not always be on.\n\n" +
			"Without flags, it shows what is kept and when it last arrived, and exits with 8\n" +
			"if something needs you. For several friends, give each a --name.",
		Example: "  holdfast offsite keep /mnt/big --offer 500GB\n  holdfast offsite keep /mnt/big --offer 200GB --name anna\n  holdfast offsite keep\n" +
			"  holdfast offsite keep --name anna --new-line",
		RunE: func(c *cobra.Command, args []string) error { return explain(k.run(c.Context(), args)) },
	}
	k.define(c)
	return c
}

func (k *keeping) define(c *cobra.Command) {
	f := c.Flags()
	k.flags = f
	cli.SizeFlag(f, &k.offer, "offer", "", "disk space to offer, such as 500GB; given again, it changes the offer and withdraws a notice")
	f.StringVar(&k.name, "name", "", "name of the space (default: the only one, or "+defaultName+")")
	f.StringVar(&k.newName, "rename", "", "give the space this `name`; its folder stays, and so its first name works too")
	f.Bool("new-line", false, "print a new line, and end the access of the machine that used the last one")
	f.Bool("read-line", false, "print a line that only lets its holder read the copy, as a guardian must")
	f.Bool("address-line", false, "print a line that tells the owner this machine's new address")
	f.StringVar(&k.call, "call", "", "call an owner who cannot dial this machine; give the owner's `line`, or a file that holds it")
	f.StringVar(&k.seed, "seed", "", "add and lock the copy in this `folder`, which the owner has brought on a disk")
	f.StringVar(&k.dropAfter, "drop-after", "", "delete what a thief has sent after this `time`, such as '2026-12-10 18:00'; shows it, and asks")
	f.Bool("end", false, "take the space back: the copy is deleted after 30 days' notice")
	f.BoolVar(&k.now, "now", false, "with --end: delete the copy at once")
	f.Bool("move-here", false, "use the space's folder in DIR; if it is not there, as after a dead disk, ask to begin empty")
	f.Bool("check", false, "read and check all of the copies now, as the service does over each month")
	f.BoolVar(&k.yes, "yes", false, "do not ask before deleting, or before beginning empty")
	f.BoolVarP(&k.dry, "dry-run", "n", false, "with --drop-after: only show what would go")
	f.Bool("start", false, "install and start the service, or start it again")
	f.Bool("stop", false, "stop and remove the service; the copies stay")
	f.BoolVar(&k.serve, "serve", false, "serve in the foreground instead of installing a service")
	f.BoolVar(&k.noService, "no-service", false, "neither install nor start a service")
	f.StringVar(&k.listen, "listen", "", "port, or IP address and port, to listen on (default: all addresses, at port 4820 or the next free one)")
	f.StringSliceVar(&k.announce, "announce", nil, "public address of this machine as HOST:PORT, if it differs from --listen")
	f.StringVar(&k.hostName, "host-name", "", "DNS name that follows this machine's public address when that changes")
	f.StringVar(&k.router, "router", "", "router to ask for port forwarding by UPnP or NAT-PMP: auto, its address, or off (default: auto; off with --announce and on loopback)")
	unattended.RouteFlags(c.Flags(), &k.routes)
}

// action is a flag that says what to do. A command line has at most one.
type action struct {
	flag string
	do   func(context.Context) error
}

func (k *keeping) actions() []action {
	line := func(kind invitation.Kind) func(context.Context) error {
		return k.onSpace(func(ctx context.Context, s friend.Space) error { return k.printLine(ctx, s, kind) })
	}
	return []action{
		{"offer", k.makeOffer}, {"new-line", line(invitation.Keep)}, {"read-line", line(invitation.KeepRead)},
		{"address-line", line(invitation.KeepAddress)}, {"call", k.callOwner}, {"seed", k.onSpace(k.addSeed)},
		{"drop-after", k.onSpace(k.drop)}, {"end", k.onSpace(k.end)}, {"move-here", k.move}, {"check", k.check},
		{"start", k.start}, {"stop", k.stop}, {"rename", k.onSpace(k.rename)},
	}
}

// has reports whether one of the flags was given, and not as false.
func (k *keeping) has(flags ...string) bool {
	return slices.ContainsFunc(flags, func(name string) bool {
		f := k.flags.Lookup(name)
		return f.Changed && (f.Value.Type() != "bool" || f.Value.String() == "true")
	})
}

func (k *keeping) run(ctx context.Context, args []string) error {
	chosen := slices.DeleteFunc(k.actions(), func(a action) bool { return !k.has(a.flag) })
	if err := k.read(args, chosen); err != nil {
		return err
	}
	if k.CheckOnly {
		return cli.ErrChecked
	}
	if err := k.saveRoutes(ctx); err != nil {
		return err
	}
	if k.has("offer") {
		return k.makeOffer(ctx)
	}
	if k.changesReach() {
		if err := k.changeReach(ctx, len(chosen) == 0); err != nil {
			return err
		}
	}
	switch {
	case len(chosen) > 0:
		return chosen[0].do(ctx)
	case k.serve:
		return k.runService(ctx, nil)
	case k.changesReach(), k.routes.HasRoute():
		return nil
	}
	return k.status()
}

func (k *keeping) read(args []string, chosen []action) error {
	switch {
	case len(chosen) > 1:
		return exit.Usagef("give --%s and --%s in two commands", chosen[0].flag, chosen[1].flag)
	case k.serve && len(chosen) > 0 && chosen[0].flag != "offer":
		return exit.Usagef("give --%s and --serve in two commands", chosen[0].flag)
	case k.now && !k.has("end"):
		return exit.Usagef("--now needs --end")
	case k.dry && !k.has("drop-after"):
		return exit.Usagef("--dry-run needs --drop-after")
	case slices.Contains(args, ""):
		return exit.Usagef("DIR: %w", cli.ErrEmptyValue)
	case k.has("name") && typed.Name(k.name) == "":
		return exit.BadValue("name", cli.ErrEmptyValue)
	}
	k.name = strings.ToLower(typed.Name(k.name))
	if len(args) > 0 {
		k.dir = cli.Absolute(args[0])
	}
	name, isOwnFolder := strings.CutPrefix(filepath.Base(k.dir), backupdir.KeptPrefix)
	if isOwnFolder && (k.name == "" || k.name == name) {
		k.dir, k.name = filepath.Dir(k.dir), name
	}
	h, err := cli.Home()
	k.home = friend.Home{Dir: cli.Absolute(h.Dir), Now: k.Now}
	return err
}

// explain gives a failure its exit code and its next step.
func explain(err error) error {
	switch {
	case err == nil, errors.As(err, new(remedy.Error)):
		return err
	case errors.Is(err, friend.ErrSettings):
		return exit.WithHint(err, exit.Config, "the copies are not harmed; restore that file, or move it away and offer each space again "+
			"with its DIR and --name, which gives its owner a new line")
	case errors.Is(err, friend.ErrUnused):
		return exit.WithRemedy(err, exit.Usage, hintOffer())
	case errors.Is(err, friend.ErrRunning):
		return exit.WithRemedy(err, exit.Busy, remedy.Stepf("to end it: %v", remedy.Command{"offsite", "keep", "--stop"}))
	case errors.Is(err, friend.ErrReach):
		return exit.UsageError(err)
	case errors.Is(err, friend.ErrUnmounted):
		return exit.WithHint(err, exit.Config, "nothing was written there; mount the disk; or, if none belongs there, make a folder in it and name that")
	case errors.Is(err, friend.ErrTaken):
		return exit.WithHint(err, exit.Usage, "give another folder, or another --name")
	case errors.Is(err, keptstore.ErrDiskFull):
		return exit.WithHint(err, exit.Full, "free some space on that disk, and run the command again")
	}
	return err
}
