package friendcmd

import (
	"context"
	"errors"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/offsite/friend"
	"holdfast/p2p/friendrpc"
	"holdfast/p2p/network/invitation"
	"holdfast/p2p/reach"
)

// printLine prints the line alone on standard output.
func (k *keeping) printLine(ctx context.Context, s friend.Space, kind invitation.Kind) error {
	settings, err := k.home.Load()
	if err != nil {
		return err
	}
	found := reach.Find(ctx, settings.Reach)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	line, err := k.home.Line(s.ID, kind, found.Endpoints)
	if err != nil {
		return err
	}
	k.ReportFunc(func() cli.Message {
		names := map[invitation.Kind]string{invitation.Keep: "pairing", invitation.KeepRead: "reading", invitation.KeepAddress: "address"}
		return messages.KeepLine{Name: s.Label(), Kind: names[kind], Line: line, Addresses: textsOf(found.Endpoints), Limit: limitOf(s, found)}
	}, func() {
		k.Printf("%s\n", line)
	})
	k.sayUse(s, kind)
	k.sayReach(s, found, settings.Reach)
	k.warnIfStopped()
	return k.Written(nil, remedy.Stepf("free some space, then: %v", s.Command("--new-line")))
}

func (k *keeping) sayUse(s friend.Space, kind invitation.Kind) {
	switch kind {
	case invitation.KeepRead:
		k.Say("this line reads the encrypted copy until you print another; its holder gives it to %v", remedy.Command{"recover", "--offsite", "LINE"})
	case invitation.KeepAddress:
		k.Say("send this line to the owner, who runs: %v", remedy.Command{"offsite", "add", "LINE"})
	default:
		if s.IsPaired() {
			k.Say("the machine that used the last line has lost its access")
		}
		k.Say("send this line privately; it works once, within %s", prose.Plural(int(friendrpc.LineLife.Hours()/24), "day"))
		k.Say("your friend then runs: %v", remedy.Command{"offsite", "add", "LINE"})
		k.Say("that machine must not be able to log in here or write to this disk, or a thief there could destroy the copy")
		k.Say("offer three times the size of the copy: a new start after a fire needs space for a second one")
		k.adviseRoute()
	}
}

// limitOf is empty if the line has no limit, or if this machine calls its friend.
func limitOf(s friend.Space, found reach.Found) messages.LineLimit {
	switch {
	case len(s.Calls) > 0:
	case found.Scope == reach.Machine:
		return messages.LimitMachine
	case found.Scope == reach.Local:
		return messages.LimitLocal
	case reach.MayChange(found.Endpoints):
		return messages.LimitMayChange
	}
	return ""
}

func (k *keeping) sayReach(s friend.Space, found reach.Found, c reach.Config) {
	switch at := found.Endpoints[0]; limitOf(s, found) {
	case messages.LimitMachine:
		k.Say("only this machine can dial %s", at)
	case messages.LimitLocal:
		k.Say("%s can be dialled only from this network or its VPN%s", at, prose.Mark(found.Router != nil, ", and no router has forwarded the port"))
		k.Say("for a friend elsewhere, forward TCP port %d and give --announce HOST:PORT; or %v will offer to be called",
			c.Listen.Port(), remedy.Command{"offsite", "add"})
	case messages.LimitMayChange:
		k.Say("the line has the address %s, which can change at home; get a dynamic DNS name, as most routers offer, and then: %v", at, s.Command("--host-name", "NAME"))
	}
}

func textsOf(endpoints []reach.Endpoint) (all []string) {
	for _, at := range endpoints {
		all = append(all, at.String())
	}
	return all
}

func (k *keeping) callOwner(context.Context) error {
	envelope, err := invitation.Read([]string{k.call}, k.In)
	if err != nil {
		return exit.Unreadable(err)
	}
	line, err := envelope.Friend(invitation.KeepCall)
	if err != nil {
		return err
	}
	s, err := k.home.Call(line)
	if errors.Is(err, friend.ErrNotOurs) {
		return exit.WithHint(err, exit.Usage, "enter it on the machine, and as the user, that printed the owner's line")
	}
	if err != nil {
		return err
	}
	k.emitSpace(k.home.HoldingOf(s))
	k.Say("this machine now calls the owner of %s at %s, every few seconds", s.Label(), s.Calls[0])
	k.Say("the owner now runs the command again that has printed the line")
	k.warnIfStopped()
	return nil
}
