package node

import (
	"context"
	"errors"
	"iter"
	"os"
	"time"

	"holdfast/ledger"
	"holdfast/node/backupwatch"
	"holdfast/node/book"
	"holdfast/node/clock"
	"holdfast/node/drain"
	"holdfast/node/members"
	"holdfast/node/policy"
	"holdfast/node/traffic"
	"holdfast/node/upkeep"
	"holdfast/node/volume"
	"holdfast/node/wayin"
	"holdfast/p2p"
	"holdfast/placement/margin"
)

// States of a node.
const (
	StateServing  = "serving"
	StatePaused   = "paused"   // the volume is not there; nothing is taken, nothing is written elsewhere
	StateStopping = "stopping" // shutdown has begun
	StateDraining = "draining" // it serves, and what it holds goes to others
	StateAway     = "away"     // its operator has announced that it will be down
)

// nodeStates are all of them.
func nodeStates() []string {
	return []string{StateServing, StatePaused, StateStopping, StateDraining, StateAway}
}

// volumeStates are those of a volume.
func volumeStates() []string {
	return []string{volume.StateServing, volume.StatePaused, volume.StateDraining, volume.StateDrained}
}

// Status is what a node says of itself to its operator.
type Status struct {
	Node     string        `json:"node"` // its key
	PeerID   string        `json:"peer_id"`
	Operator string        `json:"operator"` // its operator's key
	Name     string        `json:"name"`     // of its operator
	Network  string        `json:"network"`
	Zone     string        `json:"zone"`
	Version  string        `json:"version"`          // of its program
	State    string        `json:"state"`            // of the node
	Reason   string        `json:"reason,omitempty"` // for that state
	PID      int           `json:"pid"`              // of its process
	Started  time.Time     `json:"started"`          // when the process began
	Expires  time.Time     `json:"certificate_expires"`
	Serial   int64         `json:"certificate_serial"`       // the number of its certificate
	Addrs    []string      `json:"addrs"`                    // at which others dial it
	Peers    int           `json:"peers"`                    // to which it is connected
	Skew     float64       `json:"clock_skew_seconds"`       // this clock less the peers' median
	ClockBad bool          `json:"clock_unusable,omitempty"` // it distrusts its clock, and deletes nothing
	Doubt    string        `json:"clock_doubt,omitempty"`    // why the clock is not believed
	Capacity int64         `json:"capacity"`                 // bytes that it offers
	Used     int64         `json:"used"`                     // bytes of those
	Free     int64         `json:"free"`                     // bytes that it can still take
	Shards   int64         `json:"shards"`                   // that it holds
	Trash    int64         `json:"trash"`                    // the part of used that waits to be erased
	Budget   int64         `json:"deletion_budget"`          // bytes that may be erased in 24 hours
	Erased   int64         `json:"erased_24h"`               // bytes that were
	Vaults   []VaultStatus `json:"vaults"`                   // what it keeps of each

	Backups *backupwatch.Report `json:"backups,omitempty"` // of the participants of a closed network

	Logs LogStatus `json:"logs,omitzero"` // of buckets, that are in no commit yet

	Page       string   `json:"page"`        // the URL of the node's page, on its own machine
	LocalAddrs []string `json:"local_addrs"` // addresses that work on its own machine, whatever it announces

	Reach ReachStatus `json:"reach"` // whether others can dial this node

	Announce        int `json:"announcements_due"`     // vaults that the network is to be told of
	AnnounceOverdue int `json:"announcements_overdue"` // of these, since so long that they are hard to find

	// These segments are not repaired, because their writers have coded them wrongly.
	IllCoded []upkeep.IllCodedStatus `json:"ill_coded,omitempty"`

	Volumes []volume.Status     `json:"volumes"`         // its disks
	Repair  upkeep.RepairStatus `json:"repair"`          // what it rebuilds as a member
	Traffic traffic.Status      `json:"traffic"`         // what it has moved since its start
	Alerts  []Alert             `json:"alerts"`          // what its operator should know
	Limits  []LimitStatus       `json:"limits"`          // of what others can use up
	Drain   *drain.Status       `json:"drain,omitempty"` // of a node that gives away what it holds

	PartialDrain *drain.PartialStatus `json:"partial_drain,omitempty"` // until its space has returned

	Standing []upkeep.Standing  `json:"standing"` // by vault: what its members say of this node
	Audits   AuditStatus        `json:"audits"`   // what it has found as a member
	Scrub    volume.ScrubStatus `json:"scrub"`    // how far it has read its own shards

	owned    ownedVaults // behind Backups; nil if the volumes could not be read
	largest  policy.LargestUser
	doubt    error        // behind Doubt
	wayIn    wayin.Report // behind Reach
	why      error        // behind Reason, of a paused node
	refusals int          // nodes that answer and let this one not in
	refusal  string       // why, as one of them says
}

// AuditStatus is what this node, as a member, has found of the holders of its vaults.
type AuditStatus struct {
	Holders  int   `json:"holders"`  // that it audits
	Suspect  int   `json:"suspect"`  // do not serve now
	Gone     int   `json:"gone"`     // have not served for too long
	Missing  int64 `json:"missing"`  // shards that their holders do not have
	Issued   int64 `json:"issued"`   // groups that were asked for
	Passed   int64 `json:"passed"`   // groups that were proved
	Failed   int64 `json:"failed"`   // shards that were found missing
	Timeouts int64 `json:"timeouts"` // rounds without an answer
}

// VaultStatus is what a node keeps of one vault.
type VaultStatus struct {
	Vault  string `json:"vault"`
	Member bool   `json:"member"`          // this node votes in the vault
	Bytes  int64  `json:"bytes"`           // that the vault uses here
	Shards int64  `json:"shards"`          // that this node holds
	Quota  int64  `json:"quota,omitempty"` // the limit that is in force; 0 for none

	Custody *CustodyStatus        `json:"custody,omitempty"` // of a member: how safe the segments are
	Catalog *CatalogStatus        `json:"catalog,omitempty"` // of a member: what the ledger has
	Holders []HolderStatus        `json:"holders,omitempty"` // of a member: all that were audited, by node
	Voters  *members.VotersStatus `json:"voters,omitempty"`  // of a member, if any member has lost its votes

	*margin.Report              // of a member: by its own audits
	losses         *vaultMargin // behind Report

	backups *backupwatch.History // of a member in a closed network; nil if it could not be read

	// mayBeSuperseded says that the charter is newer than this node's certificate, and has a vote key that the node
	// cannot use. A rebuilt copy of the node may have made that key.
	mayBeSuperseded bool
}

// CustodyStatus is how safe a member believes the segments of a vault to be: by who
// holds what, and by which holders are there. The margin of a segment is how many of
// its shards can still be lost.
type CustodyStatus struct {
	Segments int64   `json:"segments"`      // in the vault
	Target   int     `json:"target_margin"` // n-k
	Worst    int     `json:"worst_margin"`  // below 0 if a segment is lost
	Margins  []int64 `json:"margins"`       // Margins[i] segments have margin i; a lost one has none
	Below    int64   `json:"below_target"`  // segments that lack a shard
	AtRisk   int64   `json:"at_risk"`       // of these, have a margin of 2 at most, or are lost
	Lost     int64   `json:"unrecoverable"` // segments with too few shards to be rebuilt
}

// HolderStatus is what a member's audits have found of a holder: see audit.Holder.
type HolderStatus struct {
	Node     string    `json:"node"`           // its key
	State    string    `json:"state"`          // of the holder
	Since    time.Time `json:"since,omitzero"` // when this state began
	Proof    time.Time `json:"proof,omitzero"` // when it last proved what it holds
	Weight   int       `json:"weight"`         // how much it is trusted with new shards, of 1000
	Why      string    `json:"why,omitempty"`  // what keeps state and weight from the best
	Shards   int64     `json:"shards"`         // that the ledger places with it
	Missing  int64     `json:"missing"`        // of these, that it does not have
	Passed   int64     `json:"passed"`         // groups that it has proved
	Failed   int64     `json:"failed"`         // shards that were found missing
	Timeouts int64     `json:"timeouts"`       // rounds without an answer
}

// state says how the node is, and why.
func (n *Node) state() (state, reason string) {
	if n.stopping.Load() {
		return StateStopping, ""
	}
	if err := n.volume.Paused(); err != nil {
		return StatePaused, volume.ReasonOf(err)
	}
	return intendedState(n.policy.Intent(), n.now())
}

// serves reports whether a node in this state gives what it holds, and votes.
func serves(state string) bool {
	return state == StateServing || state == StateDraining || state == StateAway
}

// Status says how the node is, and has it look around for what it says next.
func (n *Node) Status(ctx context.Context) Status {
	s := n.look(ctx)
	n.neighbours.Refresh()
	return s
}

// look says how the node is.
func (n *Node) look(ctx context.Context) Status {
	cert := n.policy.Certificate()
	s := Status{
		Node: cert.Node.String(), PeerID: p2p.PeerID(cert.Node), Operator: cert.Operator.String(), Name: cert.Name,
		Network: cert.Network, Zone: cert.Zone, Version: Version(), PID: os.Getpid(), Started: n.started,
		Expires: ledger.Time(cert.Expires), Serial: cert.Serial, Addrs: n.host.Addrs(), Capacity: n.volumes.Total(), Vaults: []VaultStatus{},
	}
	s.Page, s.LocalAddrs = "http://"+n.admin.listener.Addr().String()+"/", localAddrs(n.config, s.Addrs, cert.Node)
	s.Repair = n.steward.Status()
	s, err := n.lookInside(ctx, s)
	s.State, s.Reason = n.state()
	s.why = n.volume.Paused()
	if err != nil && s.Reason == "" {
		s.Reason = err.Error()
	}
	s.Traffic = n.throttle.Status()
	s.Standing, s.Scrub = n.standing.Standings(), n.scrub.Status(ctx)
	s.Announce, s.AnnounceOverdue = n.announce.Waiting()
	s.refusals, s.refusal = n.host.Refusals()
	count, skew := n.neighbours.Seen()
	s.Peers, s.Skew, s.ClockBad = count, -skew.Seconds(), clock.Unusable(skew)
	if s.doubt = n.clock.Doubt(); s.doubt != nil {
		s.Doubt = s.doubt.Error()
	}
	s.Reach, s.wayIn = n.reachStatus()
	s.Drain, s.PartialDrain = n.drainer.Status(), n.giver.Load().Status()
	s.Backups = n.judgeBackups(s)
	s.Alerts = n.alerts(s)
	return s
}

// lookPatience is how long a status waits for the disks.
const lookPatience = 3 * time.Second

// lookInside says what is on the volumes, as far as their disks answer in time.
func (n *Node) lookInside(ctx context.Context, s Status) (Status, error) {
	full := s
	err := volume.WithTimeout(lookPatience, func() error { return n.readVolumes(context.WithoutCancel(ctx), &full) })
	if errors.Is(err, volume.ErrSlow) {
		s.Volumes = []volume.Status{} // full is still being written to
		return s, err
	}
	return full, err
}

func (n *Node) readVolumes(ctx context.Context, s *Status) error {
	err := n.volume.Use(ctx, func(p *volume.Stores) error {
		u, err := p.Shelf.Usage(ctx)
		s.Used, s.Free, s.Shards, s.Trash = u.Used, p.Shelf.Room(ctx), u.Shards, u.Trashed
		s.Budget = book.DeletionBudget(n.config.DeletionBudget, u)
		s.Logs = LogStatus(p.Logs.Total())
		s.Erased = p.Book.Erased(n.now())
		t := p.Board.Totals()
		s.Audits = AuditStatus{t.Holders, t.Suspect, t.Gone, t.Missing, t.Issued, t.Passed, t.Failed, t.Timeouts}
		s.Vaults = n.safety.vaults(p, n.policy, n.marginOf)
		s.owned = n.ownedVaults(p, s.Vaults)
		s.largest = n.policy.LargestUser(ctx, p)
		s.Limits = limitsOf(p, s.Vaults)
		addVoters(&n.lostVotes, p, n.keys.Cert, s.Vaults)
		s.IllCoded = upkeep.IllCoded(p)
		s.Repair.IllCoded = int64(len(s.IllCoded))
		return err
	})
	s.Volumes = n.volume.Status(ctx)
	s.Used = 0
	for _, v := range s.Volumes {
		s.Used += v.Used
	}
	return err
}

// Unrecoverable is how many segments of the vaults of which the node is a member have too few shards
// on nodes that serve.
func (s Status) Unrecoverable() (n int64) {
	for c := range s.custody() {
		n += c.Lost
	}
	return n
}

// custody goes through the vaults of which the node is a member.
func (s Status) custody() iter.Seq[CustodyStatus] {
	return func(yield func(CustodyStatus) bool) {
		for _, v := range s.Vaults {
			if v.Custody != nil && !yield(*v.Custody) {
				return
			}
		}
	}
}

// catalogs goes through the ledgers of the same.
func (s Status) catalogs() iter.Seq[CatalogStatus] {
	return func(yield func(CatalogStatus) bool) {
		for _, v := range s.Vaults {
			if v.Catalog != nil && !yield(*v.Catalog) {
				return
			}
		}
	}
}

// holders goes through their holders; one of several vaults comes for each.
func (s Status) holders() iter.Seq[HolderStatus] {
	return func(yield func(HolderStatus) bool) {
		for _, v := range s.Vaults {
			for _, h := range v.Holders {
				if !yield(h) {
					return
				}
			}
		}
	}
}

// intendedState is announced in the words of a node's status.
func intendedState(i policy.Intent, now time.Time) (state, reason string) {
	switch announced, until := i.Announced(now); announced {
	case p2p.Away:
		reason = "until " + until.UTC().Format(time.RFC3339)
		if i.Away.Reason != "" {
			reason += ": " + i.Away.Reason
		}
		return StateAway, reason
	case p2p.Draining:
		return StateDraining, "since " + i.Draining.UTC().Format(time.RFC3339)
	}
	return StateServing, ""
}

// othersAhead is how far the clocks of other nodes are ahead of this one.
func (s Status) othersAhead() time.Duration {
	return time.Duration(-s.Skew * float64(time.Second))
}
