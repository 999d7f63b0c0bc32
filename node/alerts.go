package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"holdfast/internal/remedy"
	"holdfast/internal/webpage"
	"holdfast/node/clock"
	"holdfast/node/nodeconfig"
	"holdfast/node/policy"
	"holdfast/node/volume"
)

// Severity says how soon an alert needs somebody.
type Severity string

// The severities, from the least.
const (
	Info     Severity = "info"     // as the operator has asked for; nothing to do
	Warning  Severity = "warning"  // within days
	Critical Severity = "critical" // now: the node does not do its part
)

// Alert is one thing that an operator should know about a node.
type Alert struct {
	Severity Severity  `json:"severity"`         // how urgent it is
	Category string    `json:"category"`         // volume, space, disk, clock, certificate, allowance, configuration, network, segments, margin, backups, eviction, votes, state
	Text     string    `json:"text"`             // one sentence, without any raw error
	Hint     string    `json:"hint,omitempty"`   // the next step
	Detail   string    `json:"detail,omitempty"` // the error or the addresses behind it
	Since    time.Time `json:"since"`            // when the alert began

	Remedy remedy.Remedy `json:"remedy,omitzero"` // the step that hint words

	about string        // which of several, where there can be: a volume, or a file's fault
	wait  time.Duration // before a route is told, if it may end by itself

	ownersToEnd bool // only a vault's owner can end it, so the operator is told once

	occasion string // if not empty, a route is told whenever it changes, and gets no other reminder
}

// Bounds beyond which an operator is told.
const (
	spaceLow = 20               // one part in so many of what is offered
	aloneFor = 10 * time.Minute // other nodes may be restarting, or this one has just been started
)

// raiseEvery is how often the log is told of new alerts.
const raiseEvery = time.Minute

// alarms remembers since when each alert stands, and which the log has been told of.
type alarms struct {
	mu    sync.Mutex
	since map[string]time.Time
	said  map[string]time.Time

	notAlone time.Time // when the node last missed no other; it is looked at every minute
}

// alerts are those of a status, the worst first.
func (n *Node) alerts(s Status) []Alert {
	agreed := clock.Corrected(n.now(), s.othersAhead())
	list := slices.Concat(
		ofState(s), ofDisk(s), ofKeptRoom(s), ofCertificate(s, agreed), ofNetwork(s, n.lonely(s)), ofReach(s), ofEntrance(s),
		ofSegments(s), ofVotes(s), ofMargins(s, n.hostsOf, n.now()), ofBackups(s.Backups, n.orders != nil), ofLimits(s), ofQuota(n.config.VaultQuota),
		n.ofEvictions(n.now()), n.ofConfig(), n.ofRoster(agreed), n.ofParticipants(), n.ofCopies(), ofAllowances(n.policy.Ending(agreed), agreed),
	)
	for _, err := range n.policy.Errors() {
		list = append(list, ofPolicyFile(err))
	}
	return n.alarms.date(append(list, ofRecords(n.stored())...), n.now())
}

// date says since when each alert stands. One of the same category and severity about the
// same thing is the same one, although its text has other numbers now.
func (a *alarms) date(list []Alert, now time.Time) []Alert {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.since == nil {
		a.since = map[string]time.Time{}
	}
	standing := map[string]bool{}
	out := make([]Alert, 0, len(list))
	for _, one := range list {
		key := one.key()
		standing[key] = true
		if _, ok := a.since[key]; !ok {
			a.since[key] = now.UTC()
		}
		one.Since, one.Hint = a.since[key], one.Remedy.String()
		out = append(out, one)
	}
	maps.DeleteFunc(a.since, func(key string, _ time.Time) bool { return !standing[key] })
	slices.SortStableFunc(out, func(x, y Alert) int { return cmp.Compare(x.Severity.rank(), y.Severity.rank()) })
	return out
}

func (a Alert) key() string { return a.Category + " " + string(a.Severity) + " " + a.about }

// raise tells the log of alerts that are new.
func (n *Node) raise(ctx context.Context) error {
	for _, one := range n.alarms.fresh(n.look(ctx).Alerts) {
		level := slog.LevelInfo
		switch one.Severity {
		case Critical:
			level = slog.LevelError
		case Warning:
			level = slog.LevelWarn
		}
		n.log.Log(ctx, level, one.Text, "category", one.Category, "hint", one.Hint, "detail", one.Detail)
	}
	return nil
}

// fresh returns the alerts that it has not returned since they began.
func (a *alarms) fresh(list []Alert) (out []Alert) {
	a.mu.Lock()
	defer a.mu.Unlock()
	said := map[string]time.Time{}
	for _, one := range list {
		if before, ok := a.said[one.key()]; !ok || !before.Equal(one.Since) {
			out = append(out, one)
		}
		said[one.key()] = one.Since
	}
	a.said = said
	return out
}

func (s Severity) rank() int { return slices.Index([]Severity{Critical, Warning, Info}, s) }

func ofState(s Status) (list []Alert) {
	switch s.State {
	case StatePaused:
		list = append(list, Alert{Severity: Critical, Category: "volume", Text: "the node stores and serves nothing while its main volume is paused: " + volume.CauseOf(s.why), Remedy: volume.AdviceOn(s.why), Detail: s.Reason})
	case StateDraining:
		list = append(list, Alert{Severity: Info, Category: "state", Text: "the node is moving its data to other nodes, " + s.Reason, Remedy: remedy.Stepf("to stop the drain, run %v",
			remedy.Command{"node", "drain", "--cancel"})})
	case StateAway:
		list = append(list, Alert{Severity: Info, Category: "state", Text: "the node has announced that it is away, " + s.Reason, Remedy: remedy.Stepf("run %v when it is back",
			remedy.Command{"node", "resume"})})
	}
	if s.Doubt != "" {
		list = append(list, ofDoubt(cmp.Or(s.doubt, errors.New(s.Doubt))))
	}
	return list
}

func ofDoubt(doubt error) Alert {
	next := "after a jump, restart the node too"
	if own, ok := errors.AsType[*clock.AdvisedError](doubt); ok {
		doubt, next = own.Cause, own.Next
	}
	return Alert{
		Severity: Critical, Category: "clock", Text: doubt.Error(),
		Remedy: remedy.Stepf("correct this machine's clock and enable a time service (NTP); %s; until then the node approves no deletion and erases nothing", next),
	}
}

func ofPolicyFile(err error) Alert {
	one := Alert{
		Severity: Warning, Category: "configuration", about: err.Error(), Text: "a file in the node's folder cannot be used", Detail: err.Error(),
		Remedy: remedy.Stepf("correct the file; until then the node uses the last valid version. %v shows the fault", remedy.Command{"node", "doctor"}),
	}
	for _, known := range []error{policy.ErrAllow, policy.ErrRoster} {
		if errors.Is(err, known) {
			one.Text = known.Error()
		}
	}
	return one
}

func ofDisk(s Status) (list []Alert) {
	for _, v := range s.Volumes {
		if v.Damaged > 0 {
			list = append(list, Alert{Severity: Warning, Category: "disk", about: v.Name, Text: fmt.Sprintf("volume %s has put %s of corrupt data into quarantine", v.Name, webpage.Size(v.Damaged)), Remedy: remedy.Stepf("check the disk's health; you may delete the quarantined files")})
		}
		if v.State == volume.StatePaused && s.State != StatePaused {
			one := Alert{Severity: Warning, Category: "volume", about: v.Name, Text: fmt.Sprintf("volume %s is paused by its operator", v.Name), Remedy: volume.AdviceOnOther(v.Err)}
			if v.Err != nil {
				one.Text, one.Detail = fmt.Sprintf("volume %s is paused: %s", v.Name, volume.CauseOf(v.Err)), v.Reason
			}
			list = append(list, one)
		}
		if v.Fault != "" && v.State != volume.StatePaused {
			one := Alert{Severity: Warning, Category: "disk", about: v.Name + " takes no writes", Text: fmt.Sprintf("volume %s accepts no new data: %s", v.Name, volume.CauseOf(v.Err)), Remedy: volume.AdviceOn(v.Err), Detail: v.Fault}
			if v.Name == nodeconfig.MainVolume {
				one.Severity = Critical // the ledgers are there
			}
			list = append(list, one)
		}
		if v.Stuck != "" {
			list = append(list, ofStuckDrain(v))
		}
		for _, one := range ofSpace(v, s.Volumes) {
			one.Text += largestUserClause(s)
			list = append(list, one)
		}
	}
	return list
}

func ofStuckDrain(v volume.Status) Alert {
	one := Alert{Severity: Warning, Category: "volume", about: v.Name + " is not drained", Detail: v.Stuck}
	cancel := remedy.Command{"node", "volume", "resume", v.Name}
	one.Text = fmt.Sprintf("the drain of volume %s is stuck: some shards cannot be moved", v.Name)
	one.Remedy = remedy.Stepf("check the disks with %v; or end the drain: %v", remedy.Command{"node", "doctor"}, cancel)
	if v.LacksRoom {
		one.Text = fmt.Sprintf("the drain of volume %s is stuck: the rest does not fit on the other volumes", v.Name)
		one.Remedy = remedy.Stepf("add a disk with %v; or end the drain: %v", remedy.Command{"node", "volume", "add", "FOLDER", "--size", "SIZE"}, cancel)
	}
	return one
}

// oversized reports whether a volume offers more room than its disk has for shards. It decides for the
// alert and for doctor whether the capacity or the disk is the limit.
func oversized(diskFree, room int64) bool { return diskFree-volume.ReservedBytes < room }

// HintOversized is the step for a volume whose capacity is more than its disk has.
func HintOversized() remedy.Remedy {
	return remedy.Stepf("free some space on the disk, or lower the volume's capacity with %v", remedy.Command{"node", "volume", "resize"})
}

func hasRoom(v volume.Status) bool {
	return v.State == volume.StateServing && v.Free >= v.Capacity/spaceLow
}

// ofSpace judges one of all volumes.
func ofSpace(v volume.Status, all []volume.Status) []Alert {
	if v.State != volume.StateServing || hasRoom(v) {
		return nil
	}
	one := Alert{
		Severity: Warning, Category: "space", about: v.Name, Text: fmt.Sprintf("volume %s has only %s of %s free", v.Name, webpage.Size(v.Free), webpage.Size(v.Capacity)),
		Remedy: remedy.Stepf("%v; a full node still keeps and serves its data", moreSpace(v)),
	}
	switch {
	case oversized(v.DiskFree, v.Capacity-v.Used):
		one.Text, one.Remedy = one.Text+", because its disk has less free space than its capacity offers", HintOversized()
	case v.Fault != "":
		one.Remedy = remedy.Stepf("correct the fault of its disk, which takes no writes")
	case !slices.ContainsFunc(all, hasRoom):
	case v.Name == nodeconfig.MainVolume:
		one.Remedy = remedy.Stepf("it takes all new writes to buckets, so move its data to the other volumes: %v main", remedy.Command{"node", "volume", "drain"})
	default:
		one.Severity, one.Remedy = Info, remedy.Stepf("new data goes to the other volumes")
	}
	return []Alert{one}
}

// leastQuota is what a vault needs to store anything worth the name.
const leastQuota = 1 << 20

// ofQuota tells of a quota whose unit was forgotten, perhaps. It is no error: who wants to take
// nothing new may have written so.
func ofQuota(bytes int64) []Alert {
	if bytes == 0 || bytes >= leastQuota {
		return nil
	}
	return []Alert{{Severity: Warning, Category: "configuration", about: "vault_quota", Text: fmt.Sprintf("vault_quota in node.toml is %d bytes: no vault can store anything here", bytes), Remedy: remedy.Stepf("write a unit, as \"%dGB\"; to refuse new vaults, set vaults = \"listed\"", bytes)}}
}

func (n *Node) ofCopies() []Alert {
	at := n.clones.Addrs()
	if at == "" {
		return nil
	}
	return []Alert{{
		Severity: Critical, Category: "copy", Text: "another process runs with this node's key, so the node accepts no new data until one of them is stopped", Detail: "the other one is at " + at,
		Remedy: remedy.Stepf("shut the copy down permanently; if you need two nodes, create the second with %v", remedy.Command{"node", "init"}),
	}}
}

// ofRoster says that other nodes do not let this one in: all nodes of a network have the same
// roster.
func (n *Node) ofRoster(now time.Time) []Alert {
	if n.policy == nil {
		return nil
	}
	err := n.policy.AdmitAt(n.policy.Certificate(), now)
	if err == nil {
		return ofRosterEnd(n.policy.AdmittedUntil(), now)
	}
	return []Alert{{Severity: Critical, Category: "roster", Text: "the list of operators (`roster` in node.toml) does not admit this operator, so the other nodes refuse this one", Detail: err.Error(), Remedy: remedy.Stepf("ask the list's maintainer to add this operator, then copy the new list here too")}}
}

// ofConfig says that node.toml has been changed since the node was started, or cannot be used.
func (n *Node) ofConfig() []Alert {
	if n.written == nil {
		return nil
	}
	current := n.volumes.WhileUnchanged(func() { n.written.Reload() })
	if err := n.written.Err(); err != nil {
		return []Alert{{Severity: Warning, Category: "configuration", about: nodeconfig.ConfigName, Text: nodeconfig.ErrConfig.Error(), Detail: err.Error(), Remedy: remedy.Stepf("correct node.toml before the next start; until then the node uses the settings it started with. %v shows the fault",
			remedy.Command{"node", "doctor"})}}
	}
	file, started := n.written.Get(), n.config
	if cert, _ := n.policy.SignedCertificate(); cert.Zone == file.Zone { // the node follows its certificate
		started.Zone = file.Zone
	}
	keys := nodeconfig.ChangedKeys(file, started, current)
	if len(keys) == 0 {
		return nil
	}
	return []Alert{{
		Severity: Warning, Category: "configuration", about: nodeconfig.ConfigName, wait: aloneFor, // the restart usually follows
		Text: fmt.Sprintf("node.toml has been changed since the node was started: %s", strings.Join(keys, ", ")), Remedy: remedy.Stepf("restart the node to apply the change"),
	}}
}
