package wayin

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"holdfast/internal/ident"
	"holdfast/p2p"
)

// State says whether others can dial a node.
type State string

// The states. A node is shut if no other node gets through to it, and relayed if most of them get
// through only by a relay.
const (
	Unknown State = "unknown"
	Open    State = "open"
	Partly  State = "partly"
	Relayed State = "relayed"
	Shut    State = "shut"
)

// Report is what others have said when they were asked to dial a node. It is their word: one
// that does not get through is contradicted by one that does.
type Report struct {
	Checked time.Time
	Told    []string // the addresses that the node told others, without /p2p/
	Others  int      // operators that could be asked
	Asked   int      // that have answered
	Reached int      // of these, got through
	Seen    []string // IP addresses at which they see the node
	Why     string   // what keeps one of them out

	Relays  []Relay // at which the node held a reservation
	Relayed int     // of those asked, got through by a relay

	// Open are the address families in which some got through. Closed are those in which all failed that tried,
	// now or when the family was last tried.
	Open, Closed p2p.Families

	// Confirmed is true if some get through where the node says that it is.
	Confirmed bool

	// Elsewhere is true if some get through where they see the node, and not where it says
	// that it is.
	Elsewhere bool
}

// Relay is a node through which others reach this one.
type Relay struct {
	Node     ident.PublicKey
	Operator string // its name
}

// NeedsRelays reports whether at least half of those who answered cannot dial the node. A neighbour
// behind the same router gets through where no other node does.
// A node that is open over IPv6 keeps a relay for IPv4 by itself.
func (r Report) NeedsRelays() bool { return r.Asked > 0 && 2*r.Reached <= r.Asked && !r.onlyIPv6() }

// onlyIPv6 reports whether others get through, but machines that have only IPv4 cannot.
func (r Report) onlyIPv6() bool {
	told := p2p.FamiliesOf(r.Told)
	return r.Reached > 0 && told&^r.Closed == p2p.IPv6 && (r.Open != 0 || 2*r.Reached > r.Asked) && !r.onLoopback()
}

func (r Report) onLoopback() bool { return slices.Contains(r.Seen, "::1") }

// agrees reports whether one more answer gives no reason to doubt the report.
func (r Report) agrees(one Report) bool {
	switch {
	case one.Asked == 0, one.Open&r.Closed != 0, one.Closed&^r.Closed != 0:
		return false
	case r.NeedsRelays():
		return one.Reached == 0 && one.Relayed > 0
	}
	return one.Reached > 0
}

// Through names the operators of the relays.
func (r Report) Through() string {
	names := make([]string, len(r.Relays))
	for i, relay := range r.Relays {
		names[i] = relay.Operator
	}
	slices.Sort(names)
	return strings.Join(names, " and ")
}

// add takes an answer in.
func (r *Report) add(d p2p.DialBack) {
	r.Asked++
	if !slices.Contains(r.Seen, d.Observed) {
		r.Seen = append(r.Seen, d.Observed)
	}
	if d.Relayed && len(r.Relays) > 0 {
		r.Relayed++
	}
	r.addFamilies(d)
	r.Confirmed = r.Confirmed || d.Reached
	failure := closed(d.Ports)
	switch {
	case d.Reached, !d.Missed && failure == "":
		r.Reached++
	case failure == "":
		r.Elsewhere = true
		r.Why = "they can connect at " + d.Observed + ", but the node announces only " + strings.Join(r.Told, ", ")
	default:
		r.Why = failure
	}
}

// addFamilies takes in what an answer says of address families. No node judges them for one that claims only one.
// One that gets through contradicts all that do not, so a false answer closes no family that works.
func (r *Report) addFamilies(d p2p.DialBack) {
	both := p2p.IPv4 | p2p.IPv6
	if p2p.FamiliesOf(r.Told) != both {
		return
	}
	if ip, err := netip.ParseAddr(d.Observed); err == nil && closed(d.Ports) == "" && ip.Is4() {
		r.Open |= p2p.IPv4 // its ports were reached over IPv4
	}
	r.Open |= d.Open
	if r.Closed = (r.Closed | d.Closed) &^ r.Open; r.Closed == both && (r.Confirmed || d.Reached) {
		r.Closed = 0
	}
}

// closed names the first port that was not reached, "" for none.
func closed(ports []p2p.PortReported) string {
	for _, p := range ports {
		if p.Failure != "" {
			return fmt.Sprintf("port %d: %s", p.Port, p.Failure)
		}
	}
	return ""
}

// State judges the report. The word of one alone, where there are several, shuts no node.
func (r Report) State() State {
	switch {
	case r.Asked == 0:
		return Unknown
	case r.onlyIPv6() && len(r.Relays) > 0:
		return Relayed
	case r.onlyIPv6():
		return Partly
	case r.Reached == r.Asked:
		return Open
	case r.Relayed > 0 && r.NeedsRelays():
		return Relayed
	case r.Reached > 0:
		return Partly
	case r.Asked < min(r.Others, 2):
		return Unknown
	}
	return Shut
}

// String says it in words.
func (r Report) String() string {
	seen := strings.Join(r.Seen, ", ")
	switch {
	case r.onlyIPv6() && len(r.Relays) > 0:
		return "other nodes connect directly over IPv6, and through " + r.Through() + " over IPv4"
	case r.onlyIPv6():
		return "other nodes can connect only over IPv6; machines with only IPv4 need a relay that has both"
	}
	switch r.State() {
	case Open:
		return fmt.Sprintf("%d nodes can connect at %s", r.Reached, seen)
	case Relayed:
		return fmt.Sprintf("other nodes connect through %s, because they cannot dial this one at %s", r.Through(), seen)
	case Partly:
		return fmt.Sprintf("%d of %d nodes can connect; the others cannot: %s", r.Reached, r.Asked, r.Why)
	case Shut:
		return r.ShutText() + ": " + r.Why
	}
	return "no other node has tried yet"
}

// ShutText words the state Shut without Why, which other nodes have written.
func (r Report) ShutText() string {
	if r.Elsewhere {
		return "no other node can find this one"
	}
	return "no other node can dial this one, which they see at " + strings.Join(r.Seen, ", ")
}
