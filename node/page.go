package node

import (
	"context"
	"embed"
	"fmt"
	"math"
	"net/http"
	"strings"
	"time"

	"holdfast/internal/webpage"
	"holdfast/ledger"
	"holdfast/node/backupwatch"
	"holdfast/node/drain"
	"holdfast/node/netstatus"
	"holdfast/node/traffic"
	"holdfast/placement/margin"
)

//go:embed page
var pageFiles embed.FS

// page is the node's web page: what Status says, for a person.
type page struct {
	status func(ctx context.Context) Status
	others func(ctx context.Context) networkPart
	now    func() time.Time
	page   *webpage.Page
}

func newPage(status func(ctx context.Context) Status, others func(ctx context.Context) networkPart, now func() time.Time) *page {
	return &page{status: status, others: others, now: now, page: webpage.Parse(pageFiles, "page/*.html", map[string]any{
		"stateClass": stateClass, "holderClass": holderClass, "marginClass": marginClass, "severityClass": severityClass,
		"backupClass": backupClass, "levelClass": levelClass, "sentence": asSentence, "short": short, "className": className, "drained": func(d *drain.Status) float64 { return webpage.Part(d.Of-d.Shards, d.Of) }, "hundredths": func(part float64) float64 { return 100 * part },
		"seconds": func(s float64) string { return webpage.Span(time.Duration(s * float64(time.Second))) },
	})}
}

// ServeHTTP is of http.Handler.
func (p *page) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s := p.status(r.Context())
	others := p.others(r.Context())
	verdict := withNetwork(judge(s), netstatus.Verdict(others.Rows, s.Backups.Findings())[0])
	p.page.Serve(w, shown{Status: s, Up: p.now().Sub(s.Started), Clock: offset(s.Skew), Verdict: verdict, Participants: others})
}

// withNetwork puts the network's worst finding first, unless the node itself does not work.
func withNetwork(own sentence, worst backupwatch.Finding) sentence {
	works := own.Class == classGood || own.Class == classWatch
	if !worst.NeedsPerson || !works {
		return own
	}
	return sentence{classWatch, "The network needs attention: " + worst.Text + ". " + asSentence(worst.Next.String())}
}

// shown is what the page is made of.
type shown struct {
	Status
	Up      time.Duration
	Clock   string
	Verdict sentence

	Participants networkPart
}

// sentence is what stands on top. The class is good, watch (somebody should look) or
// bad (something does not work).
type sentence struct{ Class, Text string }

const (
	classGood  = "good"
	classWatch = "watch"
	classBad   = "bad"
	classStill = "still"
)

// judge says the worst first.
func judge(s Status) sentence {
	var worst Alert
	if len(s.Alerts) > 0 {
		worst = s.Alerts[0]
	}
	said := strings.TrimSpace(asSentence(worst.Text) + " " + asSentence(worst.Hint))
	switch {
	case s.State == StateStopping:
		return sentence{classStill, "The node is stopping."}
	case worst.Severity == Critical:
		return sentence{classBad, said}
	case s.ClockBad:
		return sentence{classBad, "The clock differs by " + offset(s.Skew) + " from that of the other nodes. Correct it."}
	case worst.Severity == Warning, worst.Severity == Info:
		return sentence{classWatch, said}
	case s.Peers == 0:
		return sentence{classWatch, "The node sees no other node yet."}
	case s.Unrecoverable() > 0:
		return sentence{classWatch, fmt.Sprintf("The node is serving. "+
			"Segments of its vaults that cannot be rebuilt from the nodes that are up: %d. "+
			"If nodes are away, their operators must bring them back. If none is, the data is lost: tell the vault's owner.",
			s.Unrecoverable())}
	}
	return sentence{classGood, "The node is serving; there is nothing to do."}
}

// asSentence gives a text a full stop, and a capital unless it begins with the name of a file, a key or the program.
func asSentence(text string) string {
	if text == "" {
		return ""
	}
	if first, _, _ := strings.Cut(text, " "); first != "holdfast" && !strings.ContainsAny(strings.TrimSuffix(first, "."), "._") && 'a' <= text[0] && text[0] <= 'z' {
		text = strings.ToUpper(text[:1]) + text[1:]
	}
	return strings.TrimSuffix(text, ".") + "."
}

// offset writes a number of seconds with its sign.
func offset(seconds float64) string {
	if math.Abs(seconds) < 0.001 {
		return "0 ms"
	}
	sign := "+"
	if seconds < 0 {
		sign = "−"
	}
	return sign + webpage.Span(time.Duration(math.Abs(seconds)*float64(time.Second)))
}

// stateClass is how the state of a node or a volume is coloured.
func stateClass(state string) string {
	switch state {
	case StateServing:
		return classGood
	case StatePaused:
		return classBad
	case StateDraining, StateAway:
		return classWatch
	}
	return classStill
}

// holderClass is how the state of a holder is coloured.
func holderClass(state string) string {
	switch ledger.HolderState(state) {
	case ledger.HolderOK:
		return classGood
	case ledger.HolderGone, ledger.HolderFailed:
		return classBad
	case ledger.HolderAway, ledger.HolderDraining:
		return classStill
	}
	return classWatch
}

// marginClass is how the worst margin of a vault is coloured.
func marginClass(c *CustodyStatus) string {
	switch {
	case c.Worst >= c.Target:
		return classGood
	case c.Worst <= 0:
		return classBad
	}
	return classWatch
}

// levelClass is how the margin of a vault is coloured.
func levelClass(l margin.Level) string {
	switch l {
	case margin.Whole:
		return classGood
	case margin.Critical:
		return classBad
	}
	return classWatch
}

// backupClass is how the state of a participant's backups is coloured.
func backupClass(s backupwatch.State) string {
	switch {
	case s == backupwatch.OnTime:
		return classGood
	case s == backupwatch.Silent:
		return classBad
	case s.NeedsPerson():
		return classWatch
	}
	return classStill
}

func severityClass(s Severity) string {
	switch s {
	case Critical:
		return classBad
	case Warning:
		return classWatch
	}
	return classStill
}

// short is a name by its beginning and its end.
func short(name string) string {
	if len(name) <= 16 {
		return name
	}
	return name[:6] + "…" + name[len(name)-6:]
}

// className says in words what a class of traffic is for.
func className(c string) string {
	switch traffic.Class(c) {
	case traffic.ClassPut:
		return "backups"
	case traffic.ClassGet:
		return "restores"
	case traffic.ClassRepair:
		return "repair"
	case traffic.ClassAudit:
		return "audits"
	case traffic.ClassRelay:
		return "relaying for other nodes"
	}
	return c
}
