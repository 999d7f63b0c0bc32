package web

import (
	"cmp"
	"context"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"time"

	"holdfast/internal/webpage"
	"holdfast/node"
	"holdfast/node/backupwatch"
	"holdfast/node/netstatus"
	"holdfast/p2p/network/census"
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

// nodeView begins with the verdict of network status, unless the node itself does not answer.
func (s *Server) nodeView(wait time.Duration) nodeView {
	own := s.node.ask(s, question[node.Status]{every: nodeEvery, work: func(ctx context.Context) (node.Status, error) {
		ctx, cancel := context.WithTimeout(ctx, nodeLimit)
		defer cancel()
		return s.askNode(ctx, s.cfg.NodeDir)
	}}, wait)
	others := s.participants(wait)
	view := nodeView{Network: others.Value, age: own.age(s.root()+"/node", s.now())}
	if others.Err != nil {
		view.Network = participantsView{}
	} else if others.Have && others.At.Before(own.At) {
		view.age = others.age(s.root()+"/node", s.now())
	}

	isAsking := others.Err == nil && !others.isCurrent(s.now())
	asking := concern{Tone: still, Text: say("node_asking")}
	o := outcome{claim: asking, isUnconfirmed: true}
	switch {
	case own.Err != nil:
		o = outcome{claim: concern{Tone: bad, Text: say("node_down"), Next: say("next_node")}, word: say("mark_stopped")}
	case own.isCurrent(s.now()):
		view.Status, view.Used = &own.Value, webpage.Part(own.Value.Used, own.Value.Capacity)
		backups := cmp.Or(view.Network.backups, own.Value.Backups)
		view.Backups = participantVaults(backups)
		o = networkOutcome(own.Value, view.Network.View.Rows, backups)
		o.isUnconfirmed = isAsking || own.Outdated || others.Outdated
		if isAsking {
			o.claim = asking
		} else if others.Err != nil {
			o.present = append(o.present, concern{Tone: watch, Text: say("network_unread"), Next: say("next_node")})
		}
		if own.Value.Drain != nil {
			progress := s.leavingProgress(wait)
			progress.Drain = *own.Value.Drain
			top, waits := s.leavingRows(progress)
			o.claim, o.word, o.present = top, phrase{}, append(o.present, waits...)
		}
		o.present = slices.Concat(o.present, alertRows(own.Value), s.admissionRows(view.Network))
	}
	view.verdictView = judge(o)
	view.Cause = causeOf(cmp.Or(own.Err, others.Err))
	return view
}

// networkOutcome words the verdict of network status. An open network has no rows.
func networkOutcome(st node.Status, rows []census.Row, backups *backupwatch.Report) outcome {
	o := outcome{claim: concern{Tone: sound, Text: say("node_well", "n", len(st.Vaults)), Next: say("next_none")}, word: say("mark_running")}
	if len(rows) > 0 {
		count := netstatus.HeadcountOf(rows)
		o.claim.Text = say("network_reached", "able", count.Reachable(), "n", count.Operators).followedBy(o.claim.Text)
	}
	keys := map[backupwatch.FindingKind]string{
		backupwatch.Unreachable: "network_unreachable", backupwatch.Stopped: "network_stopped", backupwatch.Late: "network_late",
		backupwatch.Weak: "network_weak", backupwatch.Unjudged: "network_unjudged",
	}
	for _, f := range netstatus.Verdict(rows, backups.Findings()) {
		if f.NeedsPerson {
			o.present = append(o.present, concern{Tone: watch, Text: say(keys[f.Kind], "names", f.Names), Next: say(keys[f.Kind] + "_next")})
		}
	}
	return o
}

func alertRows(st node.Status) (rows []concern) {
	tones := map[node.Severity]tone{node.Info: still, node.Critical: bad}
	for _, alert := range st.Alerts {
		if st.Drain != nil && st.State == node.StateDraining && alert.Category == "state" {
			continue // leavingRows says it, with a button
		}
		rows = append(rows, concern{
			Tone: cmp.Or(tones[alert.Severity], watch), Text: gloss("node_"+alert.Category, alert.Text), Next: say("as_is", "text", alert.Hint),
		})
	}
	return rows
}

func (s *Server) showNode(w http.ResponseWriter, r *http.Request) {
	if !s.hasNode() {
		s.refuse(w, r, http.StatusNotFound, say("no_node"), nil)
		return
	}
	s.node.renewFor(r)
	s.network.renewFor(r)
	view := s.nodeView(patience)
	if view.Status == nil || view.Status.Drain == nil {
		view.Actions = []link{s.button("host-name"), s.button("address"), s.button("mend"), s.button("leave")}
		if view.Network.Admissions.Following {
			view.Actions = append(view.Actions, s.button("unadmit"))
		}
	}
	s.render(w, r, page{Template: "node", Title: say("node_title"), Body: view, Place: s.root() + "/node", Live: 2 * liveQuick, Age: view.age})
}

// expireNode includes the vaults, whose marks stand beside the network's verdict and depend on the same nodes.
func (s *Server) expireNode() {
	s.node.expire()
	s.network.expire()
	s.leaving.expire()
	names, _ := s.names() // the first page says why they cannot be read
	for _, name := range names {
		s.vault(name).changed()
	}
}
