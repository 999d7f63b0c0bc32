package networkcmd

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"holdfast/app/site"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisnode"
	"holdfast/internal/notify"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/typed"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
)

// offerFlags describe the node that create and join make.
type offerFlags struct {
	dir, size, router, operator string
	config                      nodeconfig.Config
	noService                   bool
	mail                        thisnode.Mail

	service thisnode.RunningService // once it runs
}

func (o *offerFlags) add(c *cobra.Command) {
	f := c.Flags()
	thisnode.DirFlag(c, &o.dir)
	cli.SizeFlag(f, &o.size, "offer", "", "disk space to offer, such as 500GB")
	f.StringSliceVar(&o.config.Listen, "listen", nil, thisnode.ListenForms+" (default: all addresses, at port 4710 or the next free one)")
	f.StringSliceVar(&o.config.Announce, "announce", nil, "public address (multiaddr) of the node, if it differs from --listen")
	f.StringVar(&o.config.HostName, "host-name", "", "DNS name that follows this machine's public address when that changes")
	f.StringVar(&o.router, "router", "", "router to ask for port forwarding by UPnP or NAT-PMP: auto, its address, or off (default: auto; off with --announce, on loopback, and in networks named test-*)")
	f.StringVar(&o.config.Zone, "zone", "", "name for the nodes that can fail together: a site, a provider (default: the operator's name)")
	f.StringVar(&o.operator, "operator", "", "key file of an operator that exists, as for its second node (default: a new key)")
	f.BoolVar(&o.noService, "no-service", false, "neither install a service nor start the node")
	f.StringVar(&o.mail.Address, "mail", "", "your mail address: the node sends its alarms there, and warns guardians of requests (default: ask on a terminal)")
	o.mail.ServerFlags(f)
}

// read returns the offer for a network. It notes the size in o.config, and the service once that is started.
func (o *offerFlags) read(ctx context.Context, a *cli.App, network string) (offer site.Offer, err error) {
	if o.size == "" {
		return offer, exit.WithHint(errors.New("--offer is needed"), exit.Usage, "add the disk space that this machine gives to the others, such as --offer 500GB")
	}
	if o.config.Capacity, err = cli.ParseSize(o.size); err != nil {
		return offer, exit.BadValue("offer", err)
	}
	if o.config.Capacity < nodeconfig.MinCapacity {
		return offer, exit.BadValue("offer", fmt.Errorf("%s is less than the %s that a node needs; write a size with its unit, such as 500GB", o.size, prose.FormatSize(nodeconfig.MinCapacity)))
	}
	if o.config.Listen, err = thisnode.Multiaddrs(o.config.Listen); err != nil {
		return offer, err
	}
	o.config.Network, o.config.Zone = network, typed.Name(o.config.Zone)
	if err := cli.PlainName("--zone", o.config.Zone); err != nil {
		return offer, err
	}
	if o.operator != "" {
		if _, _, err := a.OperatorKey(o.operator); err != nil {
			return offer, exit.Unreadable(err)
		}
	}
	if err := o.readMail(ctx, a); err != nil {
		return offer, err
	}
	o.config.HostName = typed.Plain(o.config.HostName)
	o.config.Router = thisnode.RouterOf(o.router, o.config)
	offer = site.Offer{Config: o.config, OperatorKey: o.operator, Now: a.Clock}
	if !o.noService {
		offer.Start = func(ctx context.Context, dir string) (err error) {
			if err := o.saveMail(); err != nil {
				return err
			}
			a.Say("starting the node and testing its connection; this can take half a minute")
			o.service, err = thisnode.StartService(ctx, a, dir)
			return err
		}
	}
	return offer, nil
}

// readMail offers mail on a terminal, and tests it before anything is made. Typed answers that fail do not stop the command.
func (o *offerFlags) readMail(ctx context.Context, a *cli.App) error {
	asks := o.mail.Address == "" && a.IsInteractive()
	if _, err := nodeconfig.ReadConfig(o.dir); asks && errors.Is(err, nodeconfig.ErrNoNode) {
		if err := o.mail.Ask(ctx, a); err != nil {
			return err
		}
	} else if o.mail.Address == "" && o.mail.NamesServer() {
		return exit.Usagef("the mail server needs your own address: add --mail ADDRESS")
	}
	if o.mail.Address == "" {
		return nil
	}
	err := thisnode.TryMail(ctx, a, o.mail.Over(notify.Config{}))
	if err != nil && asks && ctx.Err() == nil {
		a.Warn("the node is made without mail: %v", err)
		o.mail.Address = ""
		return nil
	}
	return err
}

// saveMail writes the mail into the node's folder. It can be repeated.
func (o *offerFlags) saveMail() error {
	if o.mail.Address == "" {
		return nil
	}
	return o.mail.Save(o.dir)
}

// finishMail saves the mail of a node that was not started, and says how to get mail if it has none.
func (o *offerFlags) finishMail(a *cli.App, e site.Entered) error {
	switch {
	case !e.Self.Operator: // a merchant has no node
		return nil
	case e.Config.Notify.MailGuardians && o.mail.Address == "":
	case o.mail.Address == "":
		a.Say("to get the node's alarms by mail, and to let it warn guardians: %v", thisnode.HintMail())
	case e.Again:
		a.Say("a node that was running takes up its mail after: %v", remedy.Command{"node", "restart"})
	}
	return o.saveMail()
}

// refused gives the failures of create and join the hints that name their flags.
func refused(err error) error {
	switch {
	case err == nil || errors.As(err, new(remedy.Error)):
		return err
	case errors.Is(err, identity.ErrNodeExists):
		return exit.WithHint(err, exit.Usage, "name another folder for the new node with --dir")
	case errors.Is(err, identity.ErrKeyFile):
		return exit.WithHint(err, exit.Config, "name the operator's key file with --operator; for a new operator, move that file away or set another HOLDFAST_HOME")
	case errors.Is(err, nodeconfig.ErrConfig):
		return exit.UsageError(err)
	case linkguard.IsDenied(err):
		return exit.WithHint(err, exit.Failed, "run the command as a user that may write there, or name another folder with --dir")
	}
	return err
}
