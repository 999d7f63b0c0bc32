package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/node/clock"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
	"holdfast/node/peers"
	"holdfast/node/policy"
	"holdfast/p2p"
)

// Result is how one check of an examination went.
type Result string

// The results. Bad is what keeps the node from doing its part.
const (
	Good    Result = "ok"
	Dubious Result = "warning"
	Bad     Result = "bad"
	Skipped Result = "skipped"
)

// Finding is what one check has found out.
type Finding struct {
	Check  string `json:"check"`          // its name
	Result Result `json:"result"`         // of the check
	Text   string `json:"text"`           // what it has found, in words
	Hint   string `json:"hint,omitempty"` // the next step

	Remedy remedy.Remedy `json:"remedy,omitzero"` // the step that hint words
}

// With returns the finding with a step.
func (f Finding) With(step remedy.Remedy) Finding {
	f.Remedy, f.Hint = step, step.String()
	return f
}

func good(check, format string, args ...any) Finding {
	return Finding{Check: check, Result: Good, Text: fmt.Sprintf(format, args...)}
}

func dubious(check string, hint remedy.Remedy, format string, args ...any) Finding {
	return Finding{Check: check, Result: Dubious, Text: fmt.Sprintf(format, args...)}.With(hint)
}

func bad(check string, hint remedy.Remedy, format string, args ...any) Finding {
	return Finding{Check: check, Result: Bad, Text: fmt.Sprintf(format, args...)}.With(hint)
}

func skipped(check, format string, args ...any) Finding {
	return Finding{Check: check, Result: Skipped, Text: fmt.Sprintf(format, args...)}
}

// The names of the checks.
const (
	checkRunning     = "running"
	checkConfig      = "configuration"
	checkCertificate = "certificate"
	checkAllowance   = "allowance"
	checkRoster      = "roster"
	checkClock       = "clock"
	checkDisk        = "disk"
	checkFsync       = "fsync"
	checkLimits      = "limits"
	checkPorts       = "ports"
	checkPeers       = "peers"
	checkDialBack    = "dial-back"
	checkVotes       = "votes"
	checkCopy        = "copy"
)

// Examine looks at the node in dir, which does not run: at all that can be seen without
// other nodes. An error is a folder that holds no node.
func Examine(ctx context.Context, dir string, now time.Time) ([]Finding, error) {
	c, err := nodeconfig.ReadConfig(dir)
	if errors.Is(err, nodeconfig.ErrNoNode) {
		return nil, err
	}
	if err != nil {
		return []Finding{bad(checkConfig, remedy.Stepf("correct node.toml"), "%v", err)}, nil
	}
	found := []Finding{dubious(checkRunning, remedy.Stepf("start its service, or run %v",
		remedy.Command{"node", "run", "--dir", "DIR"}), "the node is not running"), good(checkConfig, "node.toml is valid")}
	cert, _, err := identity.ReadCertificate(dir)
	if err != nil {
		return append(found, bad(checkCertificate, remedy.Stepf("ask the operator for one: %v", remedy.Command{"node", "request", "--dir", "DIR", "--out", "node.req"}), "%v", err)), nil
	}
	found = append(found, examineCertificate(cert, c, now), examineRoster(dir, c, cert, now))
	found = append(found, skipped(checkClock, "clocks can be compared only while the node runs"))
	found = append(found, examineDisks(ctx, dir, c, leastRoom)...)
	found = append(found, examineLimits(), examinePorts(c, true))
	return append(found, skipped(checkDialBack, "incoming connections can be tested only while the node runs")), nil
}

// examine looks at this node, while it runs, and asks others to dial it.
func (n *Node) examine(ctx context.Context) []Finding {
	network := n.examineNetwork(ctx) // first: it takes the new sample of clocks
	cert, s := n.policy.Certificate(), n.look(ctx)
	_, ahead := n.neighbours.Seen()
	now := clock.Corrected(n.now(), ahead)
	found := []Finding{
		n.examineFiles(), examineCertificate(cert, n.config, now), examineRoster(n.dir, n.config, cert, now), n.examineClock(),
	}
	found = append(found, examineDisks(ctx, n.dir, n.volumes.Current(), n.offered(ctx))...)
	found = append(found, examineSpace(s)...)
	found = append(found, examineLimits(), n.examinePorts())
	found = append(found, examineAllowances(ofAllowances(n.policy.Ending(now), now))...)
	found = append(found, examineVotes(s)...)
	for _, a := range n.ofCopies() {
		found = append(found, bad(checkCopy, a.Remedy, "%s; %s", a.Text, a.Detail))
	}
	return withAlerts(append(found, network...), s.Alerts)
}

// withAlerts adds the alerts that no check has found, so that a node with an alert is never called healthy.
func withAlerts(found []Finding, alerts []Alert) []Finding {
	checked := slices.Clone(found)
	others := map[string][]string{"space": {checkDisk}, "network": {checkPeers, checkDialBack}}
	for _, a := range alerts {
		covers := func(f Finding) bool {
			return (f.Result == Dubious || f.Result == Bad) && (f.Check == a.Category || slices.Contains(others[a.Category], f.Check))
		}
		switch {
		case a.Severity == Info, slices.ContainsFunc(checked, covers):
		case a.Severity == Critical && a.Category != categoryMargin: // a vault's margin is no fault of this node
			found = append(found, bad(a.Category, a.Remedy, "%s", a.Text))
		default:
			found = append(found, dubious(a.Category, a.Remedy, "%s", a.Text))
		}
	}
	return found
}

// offered tells how much each volume should still take.
func (n *Node) offered(ctx context.Context) func(v nodeconfig.VolumeConfig) int64 {
	used := map[string]int64{}
	for _, v := range n.volume.Status(ctx) {
		used[v.Name] = v.Used
	}
	return func(v nodeconfig.VolumeConfig) int64 { return v.Capacity - used[v.Name] }
}

// examineFiles says whether what the operator has changed since the start can be used.
func (n *Node) examineFiles() Finding {
	if errs := n.policy.Errors(); len(errs) > 0 {
		return bad(checkConfig, remedy.Stepf("correct the file; until then the node uses the last valid version"), "%v", errors.Join(errs...))
	}
	if _, err := nodeconfig.ReadConfig(n.dir); err != nil {
		return bad(checkConfig, remedy.Stepf("correct node.toml before the next start"), "%v", err)
	}
	if changed := n.ofConfig(); len(changed) > 0 {
		return dubious(checkConfig, changed[0].Remedy, "%s", changed[0].Text)
	}
	return good(checkConfig, "node.toml and the other configuration files are valid")
}

func examineCertificate(cert ledger.NodeCertificate, c nodeconfig.Config, now time.Time) Finding {
	left := ledger.Time(cert.Expires).Sub(now)
	switch {
	case left <= 0:
		return bad(checkCertificate, hintRenew(), "certificate %d expired on %s: the node receives no backups and no repairs", cert.Serial, day(ledger.Time(cert.Expires)))
	case cert.ValidAt(now) != nil:
		return bad(checkCertificate, hintRenew(), "certificate %d is not valid at this time; it ends on %s", cert.Serial, ledger.Time(cert.Expires).UTC().Format(time.DateOnly))
	case cert.Network != c.Network:
		return bad(checkCertificate, hintRenew(), "the certificate is for network %s, and node.toml says %s", cert.Network, c.Network)
	case left < ledger.Notice:
		return dubious(checkCertificate, hintRenew(), "certificate %d ends in %d days", cert.Serial, int(left.Hours()/24))
	case typed.Place(cert.Zone) != typed.Place(c.Zone):
		return dubious(checkCertificate, remedy.Stepf("correct node.toml, or request a new certificate"), "the certificate says zone %q and node.toml says %q; the certificate takes precedence", cert.Zone, c.Zone)
	}
	return good(checkCertificate, "certificate %d of operator %s, zone %s, is valid for %d days", cert.Serial, cert.Name, cert.Zone, int(left.Hours()/24))
}

func examineRoster(dir string, c nodeconfig.Config, cert ledger.NodeCertificate, now time.Time) Finding {
	if c.Admission != nodeconfig.AdmissionRoster {
		return good(checkRoster, "no roster file is in use")
	}
	r, err := policy.ReadAdmission(policy.RosterPath(dir, c))
	if err != nil {
		return bad(checkRoster, remedy.Stepf("correct the roster"), "%v", err)
	}
	if err := r.Admit(cert, now); err != nil {
		return bad(checkRoster, remedy.Stepf("other nodes with the same roster will refuse this one"), "%v", err)
	}
	if ends := ofRosterEnd(r.Until(cert.Operator), now); len(ends) > 0 {
		return dubious(checkRoster, ends[0].Remedy, "%s", ends[0].Text)
	}
	return good(checkRoster, "%d operators are admitted, %s among them", r.Len(), cert.Name)
}

func (n *Node) examineClock() Finding {
	count, skew := n.neighbours.Seen()
	if doubt := n.clock.Doubt(); doubt != nil {
		a := ofDoubt(doubt)
		return bad(checkClock, a.Remedy, "%s", a.Text)
	}
	if count == 0 {
		return skipped(checkClock, "no other node has reported its time")
	}
	if skew.Abs() > clock.Tolerance/10 {
		return dubious(checkClock, remedy.Stepf("enable a time service (NTP)"), "the clock differs by %v from the median of %d other nodes", -skew.Round(time.Second), count)
	}
	return good(checkClock, "within %v of the median of %d other nodes", skew.Abs().Round(time.Millisecond), count)
}

// Worst is the worst result among findings.
func Worst(found []Finding) Result {
	worst := Good
	for _, f := range found {
		switch {
		case f.Result == Bad:
			return Bad
		case f.Result == Dubious:
			worst = Dubious
		}
	}
	return worst
}

// announcedPorts are what others are told, at most p2p.MaxPorts of them.
func (n *Node) announcedPorts() []uint16 {
	ports, err := p2p.ListenPorts(peers.BareAddrs(n.host.Addrs()))
	if err != nil {
		return nil
	}
	return ports[:min(len(ports), p2p.MaxPorts)]
}
