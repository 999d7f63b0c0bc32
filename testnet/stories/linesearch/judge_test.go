//go:build slow

package linesearch

import (
	"cmp"
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"time"

	"holdfast/ledger"
	"holdfast/node"
	"holdfast/testnet/stories/streettest"
)

// The aims are 1.3 times the least time, and 1.25 times k bytes for each lost byte. They are only printed.
// A seed fails beyond these bounds, which no choice of sources or stewards should reach.
const (
	timeFactor   = 3                // times what all of an operation's bytes take over the slowest uplink
	timeAllowed  = 5 * time.Minute  // beside that, for round trips and fixed waits
	tripsAllowed = 100              // and so many waits in a queue that other traffic fills
	sickAllowed  = 10 * time.Minute // and for the deadlines that a sick node uses up
	repairFactor = 2.5              // times k bytes for each lost byte
	changeBytes  = mb / 2           // beside that, for each member of each vault
)

// proofBytes is what the proof for one challenge costs a line.
const proofBytes = 17_600

// measurement is what the timed part of an operation has cost.
type measurement struct {
	took time.Duration
	sent int64
}

// perform runs an operation, and judges it.
func (w *world) perform(op operation) {
	w.op, w.troubled = op.name, nil
	completed := w.completed()
	l := op.run(w)
	name := op.name
	if w.troubled != nil {
		name += "+trouble"
	}
	w.Logf("%v: %v for %v; %.1f MB sent for %.1f; until %s", ratio{name, w.timed.took.Seconds() / l.least().Seconds()},
		w.timed.took.Round(time.Second/10), l.least().Round(time.Second/10), float64(w.timed.sent)/mb, float64(l.up.sum())/mb, time.Now().Format(time.TimeOnly))
	if w.timed.took > w.limit(l) {
		w.Errorf("%s has taken longer than %v", op.name, w.limit(l))
	}
	if w.troubled == nil && w.completed()+w.lacking() > completed {
		w.Errorf("%s has given up shards although all nodes are healthy", op.name)
	}
	w.heal() // also of what came after the timed part, such as a gateway's last commit
	w.judgeStandings()
}

// measure times the main part of an operation, and lets its trouble strike meanwhile.
func (w *world) measure(work func()) {
	func() {
		if t, has := w.troubles[w.op]; has {
			defer w.strike(t)()
		}
		began, before := time.Now(), w.sent()
		work()
		w.timed = measurement{time.Since(began), w.sent() - before}
	}()
	if w.troubled != nil {
		w.heal()
	}
}

// heal has the shards completed that a trouble has left unplaced.
func (w *world) heal() {
	w.quickly(func() {
		for _, s := range w.owners {
			if w.lackingOf(s) > 0 {
				w.repairAsTold(s)
			}
		}
	})
}

// repairAsTold runs repair. After a gateway's cut commit, that may ask for the gateway, and must succeed beside it.
func (w *world) repairAsTold(s *shop) (neededGateway bool) {
	r := s.Try(w.Context(), "repair")
	if r.Code == 0 {
		return false
	}
	asksForGateway := r.Code == exitBelowTarget && strings.Contains(r.Err, "hint: run holdfast serve s3 on")
	if !asksForGateway || !w.wasCommitCut || s != w.owner {
		w.Fatalf("%s: repair of %s exits with %d after %v\n%s%s", w.op, s.Name, r.Code, r.Took, r.Out, r.Err)
	}
	w.Logf("%s: %s is told to start the gateway", w.op, s.Name)
	g := s.Serve()
	s.Run("repair")
	w.stop(g)
	return true
}

func (w *world) limit(l load) time.Duration {
	t, has := w.troubles[w.op]
	if has && t.kind != outage {
		t.lasts = sickAllowed
	}
	return timeFactor*w.overSlowestLine(l) + timeAllowed + tripsAllowed*w.longestTrip() + t.lasts
}

func (w *world) judgeRepairBytes(sent, lost int64) {
	least := int64(w.code().K) * lost
	w.Logf("%v: %.1f MB for %.1f MB lost at %v", ratio{"repair-bytes", float64(sent) / float64(least)}, float64(sent)/mb, float64(lost)/mb, w.code())
	if most := int64(repairFactor*float64(least)) + int64(w.shops*len(w.owners))*changeBytes; sent > most {
		w.Errorf("the repair has sent more than %d bytes", most)
		for _, s := range w.nodes() {
			status := s.NodeStatus()
			w.Logf("%s, since its start: %+v, %+v, %+v", s.Name, s.Machine.Traffic(), status.Repair, status.Traffic)
		}
	}
}

// sentBesideAudits leaves out the proofs. A change of rules starts audits, whose bytes do not grow with the data.
func (w *world) sentBesideAudits() int64 {
	bytes := w.sent()
	for _, s := range w.nodes() {
		bytes -= s.NodeStatus().Audits.Passed * proofBytes
	}
	return bytes
}

// isToBeSick reports whether a shop's node hangs or drips during the present operation.
func (w *world) isToBeSick(s *shop) bool {
	t, has := w.troubles[w.op]
	return has && t.kind != outage && w.Shops[t.shop] == s
}

// ifTroubled returns exit codes that are right only while another shop than the owner has trouble.
func (w *world) ifTroubled(codes ...int) []int {
	if w.troubled == nil || w.troubled == w.owner {
		return nil
	}
	return codes
}

// command types one that must exit with 0, or with one of the other right codes.
func (w *world) command(s *shop, right []int, args ...string) {
	w.Helper()
	w.judgeResult(s, s.Try(w.Context(), append(args, "--json")...), right)
}

func (w *world) judgeResult(s *shop, r streettest.Result, right []int) {
	w.Helper()
	var results string
	named := map[string]bool{}
	for line := range strings.Lines(r.Out + r.Err) {
		var said struct {
			Type    string `json:"message_type"`
			Message string
			Hanging []string
		}
		if json.Unmarshal([]byte(line), &said) != nil || said.Type != "status" {
			results += line
		}
		if said.Type == "warning" || said.Type == "error" {
			w.hear(s, said.Message)
		}
		for _, name := range said.Hanging {
			if !named[name] {
				named[name] = true
				w.hear(s, name+" hangs")
			}
		}
	}
	if r.Code != 0 && !slices.Contains(right, r.Code) {
		w.Errorf("%s: %s exits with %d after %v\n%.6000s", w.op, s.Name, r.Code, r.Took, results)
	}
}

// hear takes a warning, which must name no healthy shop. A shop that is cut off cannot tell whose fault that is.
func (w *world) hear(s *shop, warning string) {
	w.Logf("%s: %s is told: %s", w.op, s.Name, warning)
	if s == w.troubled {
		return
	}
	for _, other := range w.nodes() {
		_, wasTroubled := w.excused[other]
		isNamed := regexp.MustCompile(`(^|[^/])\b` + other.Name + `\b`).MatchString(warning)
		if isNamed && !wasTroubled && other.NodeStatus().Drain == nil {
			w.Errorf("%s: %s blames %s, which is healthy", w.op, s.Name, other.Name)
		}
	}
}

// judgeStandings checks what each member has found of each holder, and returns how many of them have passed an audit.
// An outage may make a holder suspect, and it may make all others suspect to it. It must cost no standing.
func (w *world) judgeStandings() (passed int) {
	byNode, statuses := map[string]*shop{}, map[*shop]node.Status{}
	for _, s := range w.nodes() {
		statuses[s] = s.NodeStatus()
		byNode[statuses[s].Node] = s
	}
	for member, status := range statuses {
		memberWasSick, memberWasTroubled := w.excused[member]
		for _, v := range status.Vaults {
			if v.Report == nil {
				continue // it is no member any more
			}
			for _, h := range v.Holders {
				holder := byNode[h.Node]
				wasSick, wasTroubled := w.excused[holder]
				if holder == nil || wasSick {
					continue
				}
				if h.Passed > 0 {
					passed++
				}
				mayBeSuspect := wasTroubled || memberWasTroubled
				isBlamed := !serves(h) && !mayBeSuspect
				hasLost := hasLostStanding(h) && !memberWasSick
				isWronged, pair := isBlamed || hasLost, [2]*shop{member, holder}
				if isWronged && !w.grudges[pair] {
					w.grudges[pair] = true
					w.Errorf("after %s, %s holds this against %s: %+v", w.op, member.Name, holder.Name, h)
				}
			}
		}
	}
	return passed
}

func serves(h node.HolderStatus) bool {
	return h.State == string(ledger.HolderOK) || h.State == string(ledger.HolderDraining)
}

// hasLostStanding reports whether anything but being new lowers a holder's weight.
func hasLostStanding(h node.HolderStatus) bool {
	why := h.Why
	if h.State == string(ledger.HolderSuspect) {
		_, why, _ = strings.Cut(why, "; ") // the first clause only words the state
	}
	isOnlyNew := strings.HasPrefix(why, "new:") && !strings.Contains(why, ";")
	isLowered := why != "" && !isOnlyNew
	return isLowered || h.Missing > 0 || h.Failed > 0
}

// auditAll has the owner's vault audited once more, so that the standings rest on proofs.
func (w *world) auditAll() {
	w.op, w.troubled = "the last audit", nil
	w.command(w.owner, nil, "repair")
	if w.judgeStandings() == 0 {
		w.Error("no holder has passed an audit")
	}
}

// completed counts the shards that writers have left to the members.
func (w *world) completed() (shards int64) {
	for _, s := range w.nodes() {
		shards += s.NodeStatus().Repair.Completed
	}
	return shards
}

// lacking counts the segments that have fewer shards on the nodes than their code asks for.
func (w *world) lacking() (segments int64) {
	for _, s := range w.owners {
		segments += w.lackingOf(s)
	}
	return segments
}

// lackingOf asks the best informed member. One that was cut off may lack entries or receipts.
func (w *world) lackingOf(owner *shop) int64 {
	var best node.CustodyStatus
	for _, s := range w.nodes() {
		for _, v := range s.NodeStatus().Vaults {
			if v.Vault != w.vaults[owner] || v.Custody == nil || v.Report == nil {
				continue
			}
			if cmp.Or(cmp.Compare(v.Custody.Segments, best.Segments), cmp.Compare(best.Below, v.Custody.Below)) > 0 {
				best = *v.Custody
			}
		}
	}
	return best.Below
}

// isAtRest reports whether no member works on a repair.
func (w *world) isAtRest() bool {
	return !slices.ContainsFunc(w.nodes(), func(s *shop) bool { return s.NodeStatus().Repair.Active > 0 })
}
