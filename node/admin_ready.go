package node

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"holdfast/node/clock"
	"holdfast/node/volume"
	"holdfast/store/probe"
)

// check is a line of /readyz: a part of the node, and how it is.
type check struct {
	name string
	good bool
	text string
}

func (c check) String() string {
	mark := "[+]"
	if !c.good {
		mark = "[-]"
	}
	return mark + c.name + " " + c.text
}

// serveReady fails while the node takes and gives nothing, and while it can write nothing
// down, but for a full disk, which is how many nodes end. With ?verbose it has a line
// for every part; with &exclude=NAME a part is left out, and its fault does not count.
//
// A part that is not well does not make the node unready, as long as it serves: whoever
// asks here decides where to send requests, not whether somebody should be woken.
func (n *Node) serveReady(w http.ResponseWriter, r *http.Request) {
	hasAnswered := n.hasFreshProbe(r.Context())
	checks := n.readiness()
	if !hasAnswered && checks[0].good {
		checks[0] = check{checkVolume, false, probe.ErrWaits.Error()}
	}
	if r.URL.Query().Has("verbose") {
		checks = append(checks, n.checkParts(r)...)
	}
	excluded := r.URL.Query()["exclude"]
	checks = slices.DeleteFunc(checks, func(c check) bool { return slices.Contains(excluded, c.name) })
	var b strings.Builder
	for _, c := range checks {
		fmt.Fprintln(&b, c)
	}
	if len(checks) > 0 && checks[0].name == checkVolume && !checks[0].good {
		http.Error(w, strings.TrimSuffix(b.String(), "\n"), http.StatusServiceUnavailable)
		return
	}
	fmt.Fprint(w, b.String())
}

// checkVolume is the one that decides.
const checkVolume = "volume"

// noNewData stands before the fault of a disk that can still be read.
const noNewData = "accepts no new data: "

// reasonIn returns what a person needs of a refusal. Of the lines of /readyz, that is the text of the one that decides.
func reasonIn(answer string) string {
	lines, isOfChecks := strings.CutPrefix(answer, check{name: checkVolume}.String())
	if !isOfChecks {
		return strings.TrimSpace(answer)
	}
	reason, _, _ := strings.Cut(lines, "\n")
	return strings.TrimPrefix(reason, noNewData)
}

// readiness is what is always said: whether the node serves, and how it sees the others.
func (n *Node) readiness() []check {
	count, skew := n.neighbours.Seen()
	network := check{"network", true, fmt.Sprintf("ok (%d peers)", count)}
	if clock.Unusable(skew) {
		network = check{"clock", false, fmt.Sprintf("differs by %v from that of %d peers", -skew.Round(time.Second), count)}
	}
	state, reason := n.state()
	if fault := n.volume.Fault(); serves(state) && fault != nil {
		return []check{{checkVolume, false, noNewData + fault.Error()}, network}
	}
	if serves(state) {
		return []check{{checkVolume, true, "ok"}, network, n.reachable()}
	}
	return []check{{checkVolume, false, strings.TrimSuffix(state+": "+reason, ": ")}, network, n.reachable()}
}

// checkParts are the rest.
func (n *Node) checkParts(r *http.Request) (all []check) {
	s := n.look(r.Context())
	all = append(all, check{"state", s.State == StateServing, s.State})
	for _, v := range s.Volumes {
		all = append(all, check{"volume-" + v.Name, v.State == volume.StateServing, strings.TrimSuffix(v.State+": "+v.Reason, ": ")})
	}
	doubt := check{"clock-belief", s.Doubt == "", "ok"}
	if s.Doubt != "" {
		doubt.text = s.Doubt
	}
	all = append(all, doubt)
	for _, a := range s.Alerts {
		all = append(all, check{a.Category, a.Severity == Info, string(a.Severity) + ": " + a.Text})
	}
	return all
}
