package node

import (
	"context"

	"holdfast/internal/bg"
	"holdfast/ledger/member"
	"holdfast/node/mailer"
	"holdfast/node/volume"
	"holdfast/p2p"
	"holdfast/p2p/mailrpc"
	"holdfast/p2p/rpc"
	"holdfast/placement/margin/marginrpc"
)

// serveMail tells guardians the margin, and takes their addresses if the operator allows mail to them.
// Otherwise the node never learns an address.
func (n *Node) serveMail() {
	marginrpc.Serve(rpc.Over[p2p.Stream](n.host), n.reportMargin)
	if !n.config.Notify.MailGuardians {
		return
	}
	n.mailer = mailer.Open(mailer.Config{
		Dir: n.dir, Node: n.keys.Cert.Node, Operator: n.keys.Cert.Name, Source: n.host.Source, Send: n.notifier.config.SendLetter, Now: n.now, Log: n.log,
		Margin: n.reportMargin, Evictions: n.evictionsForMail, Participants: n.listOfParticipants, AskTold: mailrpc.Over(n.host).Told,
		Ledgers: func(ctx context.Context, f func(*member.Store) error) error {
			return n.volume.Use(ctx, func(p *volume.Stores) error { return f(p.Member) })
		},
	})
	mailrpc.Serve(rpc.Over[p2p.Stream](n.host), n.mailer)
}

// runMail gives codes a loop of their own, so that mail to invented addresses does not delay a notice.
func (n *Node) runMail(g *bg.Group) {
	if n.mailer == nil {
		return
	}
	for name, send := range map[string]func(context.Context) error{"mail codes": n.mailer.SendCodes, "write to guardians": n.mailer.SendNotices} {
		n.runLoop(g, name, mailer.Every, send)
	}
}
