package web

import (
	"cmp"
	"context"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"holdfast/internal/webpage"
	"holdfast/node"
	"holdfast/node/backupwatch"
	"holdfast/node/netstatus"
)

const (
	nodeEvery = 5 * time.Second
	nodeLimit = 10 * time.Second
)

type nodeView struct {
	verdictView
	Status  *node.Status // nil unless the node has just answered
	Used    float64      // percent
	Network participantsView
	Backups []participantVault
	Actions []link
	age     *ageView
}

func (s *Server) hasNode() bool {
	_, err := os.Stat(filepath.Join(s.cfg.NodeDir, "node.toml"))
	return s.cfg.NodeDir != "" && err == nil
}

func (s *Server) nodeView(wait time.Duration) nodeView {
	a := s.node.ask(s, question[node.Status]{every: nodeEvery, work: func(ctx context.Context) (node.Status, error) {
		ctx, cancel := context.WithTimeout(ctx, nodeLimit)
		defer cancel()
		return s.askNode(ctx, s.cfg.NodeDir)
	}}, wait)
	view := nodeView{age: a.age(s.root()+"/node", s.now())}
	switch {
	case a.Err != nil:
		view.concern, view.Mark, view.Cause = concern{Tone: bad, Text: say("node_down"), Next: say("next_node")}, mark{bad, say("mark_stopped")}, causeOf(a.Err)
		return view
	case !a.isCurrent(s.now()):
		view.concern, view.Mark = concern{Tone: still, Text: say("node_asking")}, mark{still, say("mark_checking")}
		return view
	}
	view.Status, view.Used = &a.Value, webpage.Part(a.Value.Used, a.Value.Capacity)
	view.Backups = participantVaults(a.Value.Backups)
	view.concern, view.Mark = concern{Tone: good, Text: say("node_well", "n", len(a.Value.Vaults)), Next: say("next_none")}, mark{good, say("mark_running")}
	for _, alert := range a.Value.Alerts {
		if a.Value.Drain != nil && a.Value.State == node.StateDraining && alert.Category == "state" {
			continue // leavingRows says it, with a button
		}
		c := concern{Tone: still, Text: gloss("node_"+alert.Category, plainly(alert.Text)), Next: say("as_is", "text", alert.Hint)}
		if alert.Severity != node.Info {
			if c.Tone = watch; alert.Severity == node.Critical {
				c.Tone = bad
			}
			if view.Tone != bad {
				view.concern, view.Mark = concern{Tone: c.Tone, Text: say("node_attention"), Next: say("next_node")}, mark{c.Tone, say("mark_attention")}
			}
		}
		view.Also = append(view.Also, c)
	}
	if len(view.Also) > 0 && view.Tone == good {
		view.Next = phrase{}
	}
	return view
}

func (s *Server) showNode(w http.ResponseWriter, r *http.Request) {
	if !s.hasNode() {
		s.refuse(w, r, http.StatusNotFound, say("no_node"), nil)
		return
	}
	s.node.renewFor(r)
	s.network.renewFor(r)
	view := s.nodeView(patience)
	view.Network, view.Actions = s.participants(), []link{s.button("host-name"), s.button("address"), s.button("mend"), s.button("leave")}
	view.addNetwork()
	view.Also = append(view.Also, s.admissionRows(view.Network)...)
	if view.Network.Admissions.Following {
		view.Actions = append(view.Actions, s.button("unadmit"))
	}
	if view.Status != nil && view.Status.Backups.HasElsewhere() && view.Network.backups != nil {
		view.Backups = participantVaults(view.Network.backups)
	}
	if view.Status != nil && view.Status.Drain != nil {
		p := s.leavingProgress()
		p.Drain = *view.Status.Drain
		top, waits := s.leavingRows(p)
		if view.Actions, view.Also = nil, append(waits, view.Also...); view.Tone != bad {
			view.concern = top
		} else {
			view.Also = append([]concern{top}, view.Also...)
		}
	}
	s.render(w, r, page{Template: "node", Title: say("node_title"), Body: view, Place: s.root() + "/node", Live: 2 * liveQuick, Age: view.age})
}

// addNetwork puts the verdict of network status first, unless the node itself does not work.
func (v *nodeView) addNetwork() {
	if v.Status == nil {
		return
	}
	var found []concern
	for _, f := range netstatus.Verdict(v.Network.View.Rows, cmp.Or(v.Network.backups, v.Status.Backups).Findings()) {
		if f.NeedsPerson {
			key := networkTexts()[f.Kind]
			found = append(found, concern{Tone: watch, Text: say(key, "names", f.Names), Next: say(key + "_next")})
		}
	}
	if len(found) > 0 && v.Tone != bad {
		v.concern, v.Mark, found = found[0], mark{watch, say("mark_attention")}, found[1:]
	}
	v.Also = append(found, v.Also...)
}

func networkTexts() map[backupwatch.FindingKind]string {
	return map[backupwatch.FindingKind]string{
		backupwatch.Unreachable: "network_unreachable", backupwatch.Stopped: "network_stopped", backupwatch.Late: "network_late",
		backupwatch.Weak: "network_weak", backupwatch.Unjudged: "network_unjudged",
	}
}

func (s *Server) checkNode(w http.ResponseWriter, r *http.Request) {
	s.node.expire()
	s.network.expire()
	s.leaving.expire()
	s.goBack(w, r)
}
