package web

import (
	"context"

	"holdfast/app/messages"
	"holdfast/ledger"
)

// noGateway has no tone while a gateway serves the vault on this machine.
func (s *Server) noGateway(v *vaultState) concern {
	if v.Endpoint(context.Background()) != "" { // it reads only local files
		return concern{}
	}
	c := concern{Tone: still, Text: say("gateway_none"), Next: say("gateway_none_next"), Buttons: []link{v.button("start-gateway")}}
	switch s.rightsIn(v) {
	case ledger.Read: // a gateway here would only read
		c.Next, c.Buttons = say("gateway_only_reads"), []link{v.button("resume")}
	case ledger.Append:
		c.Next, c.Buttons = say("exit_no_right"), nil
	}
	return c
}

// rightsIn returns this machine's rights without asking a node; empty if its profile cannot be read.
func (s *Server) rightsIn(v *vaultState) ledger.Rights {
	p, _ := s.cfg.Home.Load(v.name)   // the overview says why
	g, _ := ledger.ReadGrant(p.Grant) // likewise
	return g.Rights
}

func startGatewayForm(o *order) form {
	if endpoint := o.Vault.Endpoint(context.Background()); endpoint != "" {
		return obstacle(say("gateway_runs", "address", endpoint))
	}
	if rights := o.rightsIn(o.Vault); rights == ledger.Read || rights == ledger.Append {
		return form{Obstacle: o.noGateway(o.Vault)}
	}
	return form{Fields: []input{ask(inputText, "listen", "gateway_listen").optional().folded()}}
}

// startGateway installs no service over an existing one, whose flags would be lost.
func startGateway(ctx context.Context, o *order) (r report, err error) {
	installed, err := o.Vault.ResumeGateway(ctx)
	if err != nil {
		return o.failed(nil, err)
	}
	if !installed {
		heard, err := o.run(append([]string{"s3", "service", "install"}, o.flags("listen")...)...)
		service := decoded[messages.GatewayService](heard)
		if service == nil || err != nil {
			return o.failed(heard, err)
		}
		if !service.Lasting {
			r.Points = []phrase{say("gateway_not_lasting")}
		}
		if first := decoded[messages.KeyAdded](heard); first != nil {
			r.Next = say("gateway_first_key")
			r.Lines = keyLines(first)
		}
	}
	r.Tone = sound
	r.Text = say("gateway_runs", "address", o.Vault.Endpoint(ctx))
	r.Buttons = []link{o.Vault.button("make-bucket"), o.Vault.button("add-key")}
	return r, nil
}

func makeBucketForm(o *order) form {
	return form{Obstacle: o.noGateway(o.Vault), Fields: []input{ask(inputText, "name", "bucket_name")}}
}

func makeBucket(_ context.Context, o *order) (report, error) {
	name := o.get("name")
	done := concern{Text: say("bucket_made", "name", name), Buttons: []link{o.Vault.button("add-key", "bucket", name)}}
	return o.runFor(done, "bucket", "create", "--", name)
}
