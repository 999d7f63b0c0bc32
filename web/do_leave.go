package web

import (
	"cmp"
	"context"
	"slices"
	"time"

	"holdfast/app/leaving"
)

func needsNode(o *order) form {
	if !o.hasNode() {
		return obstacle(say("no_node"))
	}
	return form{}
}

// nodeCommand returns the work of a command below holdfast node. Its texts are DONE and DONE_next.
func nodeCommand(done string, args ...string) func(context.Context, *order) (report, error) {
	return func(_ context.Context, o *order) (report, error) {
		defer o.expireNode()
		return o.runFor(concern{Text: say(done), Next: say(done + "_next")}, slices.Concat([]string{"node"}, args, []string{"--dir=" + o.cfg.NodeDir})...)
	}
}

func leaveForm(o *order) form {
	f := needsNode(o)
	if o.hasNode() {
		f.Fields = []input{ask(inputCheck, "force", "leave_force").optional()}
	}
	return f
}

func beginLeaving(ctx context.Context, o *order) (report, error) {
	args := []string{"leave", "--no-wait"}
	if o.get("force") != "" {
		args = append(args, "--force")
	}
	return nodeCommand("leave_done", args...)(ctx, o)
}

func (s *Server) leavingProgress(wait time.Duration) leaving.Progress {
	return s.leaving.ask(s, question[leaving.Progress]{every: nodeEvery, work: func(ctx context.Context) (leaving.Progress, error) {
		ctx, cancel := context.WithTimeout(ctx, nodeLimit)
		defer cancel()
		return s.askLeaving(ctx)
	}}, wait).Value
}

func (c Config) lookAtLeaving(ctx context.Context) (leaving.Progress, error) {
	p, _, err := leaving.Look(ctx, c.NodeDir, wallClock())
	return p, err
}

// leavingRows says how far a leaving node is, and then what it waits for.
func (s *Server) leavingRows(p leaving.Progress) (concern, []concern) {
	if p.Drain.Left() {
		buttons := []link{s.button("stop"), s.button("stay")}
		if len(p.Drain.Without) > 0 {
			var rows []concern
			for _, id := range p.Drain.Without {
				rows = append(rows, concern{Tone: watch, Text: say("leave_left_out", "vault", id)})
			}
			return concern{Tone: watch, Text: say("leave_partly"), Next: say("leave_partly_next"), Buttons: buttons}, rows
		}
		return concern{Tone: sound, Text: say("leave_safe"), Next: say("leave_safe_next"), Buttons: buttons}, nil
	}
	top := concern{Tone: watch, Text: say("leave_waits"), Next: say("leave_done_next"), Buttons: []link{s.button("stay")}}
	if len(p.Losses) > 0 {
		top.Next, top.Buttons = say("leave_notice_over"), append(top.Buttons, s.button("go-without"))
	}
	var rows []concern
	for _, w := range p.Waits[:min(len(p.Waits), pageRows)] {
		if w.For == leaving.Held {
			rows = append(rows, concern{Tone: still, Text: say("leave_held", "owner", ownerOf(w.Vault)), Next: sayObstacle(w.Step)})
			continue
		}
		key := map[leaving.Cause]string{
			leaving.OwnerReplaces: "leave_owner_replaces", leaving.OwnerAdds: "leave_owner_adds", leaving.Nodes: "leave_nodes",
			leaving.MembersReplace: "leave_members_replace", leaving.OperatorsAdmit: "leave_operators_admit",
		}[w.For]
		rows = append(rows, concern{Tone: still, Text: say(cmp.Or(key, "leave_other"), "owner", ownerOf(w.Vault))})
	}
	if len(p.Drain.CutsOff) > 0 {
		rows = append(rows, concern{Tone: still, Text: say("leave_relay", "names", p.Drain.CutsOff), Next: say("next_relay")})
	}
	return top, rows
}

func ownerOf(v leaving.Vault) string { return cmp.Or(v.Owner, v.ID) }

func withoutForm(o *order) form {
	vaults := input{Kind: inputMany, Name: "without", Label: say("without_vaults")}
	for _, l := range o.leavingProgress(patience).Losses {
		harm := map[leaving.Harm]string{leaving.None: "without_margin", leaving.Margin: "without_margin", leaving.Data: "without_data"}[l.Harm]
		about := say(cmp.Or(harm, "without_unknown"))
		if l.Stops {
			about = say("without_stops", "harm", about)
		}
		vaults.Options = append(vaults.Options, option{Value: l.ID, Label: say("as_is", "text", ownerOf(l.Vault)), About: about})
	}
	if len(vaults.Options) == 0 {
		return obstacle(say("without_none"))
	}
	return form{Fields: []input{vaults}}
}

func goWithout(ctx context.Context, o *order) (report, error) {
	return nodeCommand("leave_done", append([]string{"leave", "--no-wait"}, o.flags("without")...)...)(ctx, o)
}
