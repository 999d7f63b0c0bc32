package web

import (
	"context"
	"slices"
	"strings"

	"holdfast/app/messages"
	"holdfast/p2p/network/pass"
)

// hasJoined is false on a recovered machine, which knows the network and takes no part in it.
func (s *Server) hasJoined() bool {
	n, err := pass.Open(s.cfg.Home.Dir)
	return err == nil && !n.Self.IsZero()
}

func createForm(o *order) form {
	if o.hasJoined() && o.get("network") == "" { // an interrupted creation can be repeated
		return obstacle(say("create_joined"))
	}
	listen := ask(inputText, "listen", "join_listen").optional().folded()
	return form{Fields: []input{
		ask(inputText, "network", "create_network"), ask(inputText, "name", "create_name"),
		ask(inputNumber, "offer", "join_offer").preset("500"), ask(inputText, "host-name", "host_name").optional(), listen,
	}}
}

func createNetwork(_ context.Context, o *order) (report, error) {
	defer o.expireNode()
	network := strings.ToLower(strings.Join(strings.Fields(o.get("network")), "-"))
	done := concern{Text: say("create_done", "network", network), Next: say("create_done_next")}
	done.Buttons = []link{o.button("invite"), {URL: o.root() + "/setup", Text: say("welcome_setup")}}
	args := []string{"network", "create", "--dir=" + o.cfg.NodeDir, "--offer=" + o.get("offer") + "GB"}
	return o.runFor(done, slices.Concat(args, o.flags("name", "host-name", "listen"), []string{"--", network})...)
}

func inviteForm(o *order) form {
	if !o.hasNode() && !o.hasStore() {
		return obstacle(say("no_node"))
	}
	return form{Fields: []input{
		ask(inputText, "name", "shop_name"),
		{Kind: inputOne, Name: "role", Label: say("shop_role"), Options: []option{
			{"operator", say("shop_operator"), say("shop_operator_about"), true},
			{"merchant", say("shop_merchant"), say("shop_merchant_about"), false},
		}},
		ask(inputNumber, "quota", "shop_quota").preset("50").optional(),
	}}
}

func inviteShop(_ context.Context, o *order) (report, error) {
	args := []string{"network", "invite"}
	if o.hasNode() { // else a seat of the store invites
		args = append(args, "--dir="+o.cfg.NodeDir)
	}
	if o.get("role") == "merchant" {
		if args = append(args, "--merchant"); o.get("quota") != "" {
			args = append(args, "--quota="+o.get("quota")+"GB")
		}
	}
	heard, err := o.run(append(args, "--", o.get("name"))...)
	inv := decoded[messages.Invitation](heard)
	if inv == nil {
		return o.failed(heard, err)
	}
	done := concern{Tone: sound, Text: say("shop_send", "name", inv.Name), Next: say("shop_send_next", "time", inv.Expires)}
	r := report{concern: done, Lines: []copyLine{{say("join_line"), inv.Code}}}
	if known := o.network.peek().Value.Admissions; known.Following && !inv.Merchant {
		r.Points = []phrase{say("shop_admission", "n", known.Quorum, "names", operatorNames(known.Deciders))}
	}
	return r, nil
}
