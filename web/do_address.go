package web

import (
	"context"

	"holdfast/app/messages"
	"holdfast/p2p/network/invitation"
)

func hostNameForm(o *order) form {
	f := needsNode(o)
	f.Fields = []input{ask(inputText, "host-name", "host_name").optional()}
	return f
}

func setHostName(_ context.Context, o *order) (report, error) {
	name := o.get("host-name")
	done := concern{Text: say("host_name_done", "name", name), Next: say("host_name_done_next")}
	if name == "" {
		name, done = "off", concern{Text: say("host_name_off")}
	}
	return o.runFor(done, "node", "hostname", "--dir="+o.cfg.NodeDir, "--", name)
}

func addressForm(o *order) form {
	f := needsNode(o)
	f.Fields = []input{ask(inputText, "ip", "address_ip").optional()}
	return f
}

func showAddress(_ context.Context, o *order) (report, error) {
	heard, err := o.run(append([]string{"node", "address", "--dir=" + o.cfg.NodeDir, "--"}, linesOf(o.get("ip"))...)...)
	m := decoded[messages.NodeAddress](heard)
	if m == nil {
		return o.failed(heard, err)
	}
	done := concern{Tone: sound, Text: say("address_send"), Next: say("address_send_next")}
	return report{concern: done, Lines: []copyLine{{say("address_names", "addresses", m.Addresses), m.Line}}}, nil
}

func mendForm(*order) form {
	return form{Fields: []input{{Kind: inputLines, Name: "line", Label: say("mend_line")}}}
}

func mendAddress(_ context.Context, o *order) (report, error) {
	e, err := invitation.Open([]byte(o.get("line")))
	if err == nil {
		_, err = e.Address()
	}
	if err != nil {
		return report{}, err
	}
	heard, err := o.converse(o.task, o.get("line"), "network", "mend", "-", "--dir="+o.cfg.NodeDir)
	m := decoded[messages.Mended](heard)
	if m == nil {
		return o.failed(heard, err)
	}
	o.expireNode()
	return succeed(say("mend_done", "name", m.Operator), phrase{})
}
