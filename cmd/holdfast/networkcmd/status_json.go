package networkcmd

import (
	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/node/backupwatch"
	"holdfast/node/netstatus"
	"holdfast/p2p/network"
)

// statusMessage is printed by network status.
type statusMessage struct {
	Network      string            `json:"network"`
	ID           string            `json:"network_id"`
	Open         bool              `json:"open,omitempty"` // it has no list, no ID and no votes; a node offers what it has free
	Operators    int               `json:"operators"`      // that are not removed
	Reachable    int               `json:"reachable"`      // of these
	Merchants    int               `json:"merchants"`      // that are not removed
	Majority     int               `json:"votes_needed"`   // to remove a participant
	Participants []participantJSON `json:"participants"`   // the operators and merchants

	Waiting []waitingJSON `json:"awaiting_admission,omitempty"` // servers that some vault which follows its operators does not use yet

	Verdict        []string            `json:"verdict"`           // in words, the worst first
	NeedsAttention bool                `json:"needs_attention"`   // --exit-code fails
	Backups        *backupwatch.Report `json:"backups,omitempty"` // absent unless this machine's node answers
}

func (statusMessage) MessageType() string { return "network_status" }

// inviterJSON is nil for the zero participant, which has invited the founder.
func inviterJSON(p network.Participant) *messages.Participant {
	if p.Key.IsZero() {
		return nil
	}
	return &messages.Participant{Name: p.Name, Fingerprint: p.Fingerprint()}
}

type participantJSON struct {
	Name        string                 `json:"name"` // of the participant
	Fingerprint string                 `json:"fingerprint"`
	Key         string                 `json:"key"`                     // of the participant
	Role        string                 `json:"role"`                    // operator or merchant
	State       string                 `json:"state"`                   // current, departed (all its nodes are leaving) or removed
	Self        bool                   `json:"self"`                    // it is this machine's participant
	Since       *cli.Time              `json:"since,omitzero"`          // when it joined
	InvitedBy   *messages.Participant  `json:"invited_by,omitempty"`    // the founder has none
	Quota       int64                  `json:"quota,omitempty"`         // a merchant's bytes on each node; 0 for no limit
	Votes       []messages.Participant `json:"removal_votes,omitempty"` // the operators that have voted to remove it
	Nodes       []nodeJSON             `json:"nodes,omitempty"`         // that it runs
}

type nodeJSON struct {
	Node    string `json:"node"`              // its key
	Reach   string `json:"reach"`             // open, partly, relayed, shut or unknown; silent if it has not answered
	Through string `json:"through,omitempty"` // the operators of its relays, in words
	Version string `json:"version,omitempty"` // of its program
	Offered int64  `json:"offered"`           // bytes; 0 if it is silent
	Used    int64  `json:"used"`              // bytes
	Leaving bool   `json:"leaving"`           // it is giving its shards away to leave
	Refusal string `json:"refusal,omitempty"` // the reason, if it counts as silent because it has refused

	AwayUntil *cli.Time `json:"away_until,omitempty"` // the end of an absence that it has announced
}

func statusMessageOf(v networkLook) statusMessage {
	m := messageOf(v)
	m.Network, m.ID, m.Majority = v.List.Name(), v.List.ID().String(), v.List.Majority()
	return m
}

// messageOf leaves out what only a list can tell.
func messageOf(v networkLook) statusMessage {
	c := netstatus.HeadcountOf(v.Rows)
	m := statusMessage{
		Operators: c.Operators, Reachable: c.Reachable(), Merchants: c.Merchants,
		NeedsAttention: v.verdict[0].NeedsPerson, Backups: v.backups, Waiting: waitingListJSON(v.Admissions),
	}
	for _, f := range v.verdict {
		m.Verdict = append(m.Verdict, f.Text)
	}
	for _, r := range v.Rows {
		p := participantJSON{
			Name: r.Name, Fingerprint: r.Fingerprint(), Key: r.Key.String(), Role: roleOf(r.Participant), State: string(r.State),
			Self: r.Self, Since: cli.TimeIfSet(r.Since), InvitedBy: inviterJSON(r.Inviter), Quota: r.Quota,
		}
		for _, voter := range r.Voters {
			p.Votes = append(p.Votes, messages.Participant{Name: voter.Name, Fingerprint: voter.Fingerprint()})
		}
		for _, n := range r.Asked {
			p.Nodes = append(p.Nodes, nodeJSON{n.Key.String(), string(n.Reach), n.Through, n.Version, n.Offered, n.Used, n.Leaving, n.Refusal, cli.TimeIfSet(n.AwayUntil)})
		}
		m.Participants = append(m.Participants, p)
	}
	return m
}
