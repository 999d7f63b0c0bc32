package web

import (
	"cmp"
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
	if heard, err := o.run("node", "hostname", "--dir="+o.cfg.NodeDir, "--", cmp.Or(o.get("host-name"), "off")); err != nil {
		return o.failed(heard, err)
	}
	if o.get("host-name") == "" {
		return succeed(say("host_name_off"), phrase{})
	}
	return succeed(say("host_name_done", "name", o.get("host-name")), say("host_name_done_next"))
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
	names, _ := o.names() // the first page says why they cannot be read
	for _, name := range names {
		o.vault(name).changed()
	}
	o.network.expire()
	return succeed(say("mend_done", "name", m.Operator), phrase{})
}
