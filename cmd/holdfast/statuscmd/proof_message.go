package statuscmd

import (
	"maps"
	"math"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/prose"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/p2p/poll"
	"holdfast/placement/sites"
	"holdfast/vault/status"
)

// verdictFields is embedded in each message that says whether a vault is safe.
type verdictFields struct {
	Safe      bool           `json:"safe"`                // all data can be read and survives further losses, and the next backup is possible
	Verdict   status.Verdict `json:"verdict"`             // safe, empty, reduced, no_backups, unknown, missing, doubtful, out_of_reach (whatif only), wrong, lost or deleted
	ProofTime cli.Time       `json:"proof_time,omitzero"` // when the holders were asked
	Freshness string         `json:"freshness"`           // how sure it is that the newest snapshot, and the newest write to a bucket, is known
}

func verdictFieldsOf(f status.Findings, asked time.Time) verdictFields {
	v := f.Verdict()
	return verdictFields{Safe: v.Safe(), Verdict: v, ProofTime: cli.Time(asked), Freshness: f.Freshness.String()}
}

// marginFields is how much redundancy is left.
type marginFields struct {
	Segments       int   `json:"segments"`              // in the vault
	Bytes          int64 `json:"bytes"`                 // their size
	Shards         int64 `json:"shards"`                // that there should be
	Doubtful       int   `json:"doubtful"`              // segments that need shards which holders list but have not proved
	Worst          int   `json:"worst"`                 // shards of the worst segment
	Margin         int   `json:"margin"`                // of the worst segment: its shards minus k
	K              int   `json:"k"`                     // shards that rebuild the worst segment
	N              int   `json:"n"`                     // shards that the worst segment should have
	BelowTarget    int   `json:"below_target"`          // segments that lack shards
	Operators      int   `json:"operators_may_be_lost"` // whichever they are, with relays counted; -1 if data is out of reach
	AcceptsBackups bool  `json:"accepts_backups"`       // the next backup is possible

	KitHere   bool `json:"kit_here,omitzero"`   // the only kit may be on this machine; the verdict does not depend on it
	NodesHere bool `json:"nodes_here,omitzero"` // every node runs on this machine, and no copy counts; the verdict does not depend on it

	Relays *reachJSON  `json:"relays,omitempty"`      // if a holder or member depends on relays
	Places *placesJSON `json:"places,omitempty"`      // if a store of the owner has shards; its seats count as one operator
	Zones  *zonesJSON  `json:"zone_losses,omitempty"` // if several zones are declared; not in whatif
}

// zonesJSON says what the loss of one zone would do. The verdict does not depend on it.
type zonesJSON struct {
	Zones   []string `json:"zones"`   // the names of all
	Exposed []string `json:"exposed"` // those whose loss would destroy data now
	Pending []string `json:"pending"` // of these, those for which repair ends that
}

func zonesOf(r sites.Report) *zonesJSON {
	if len(r.Zones) == 0 {
		return nil
	}
	return &zonesJSON{Zones: r.Zones, Exposed: prose.ListOf(r.Exposed()), Pending: prose.ListOf(r.Pending)}
}

func marginFieldsOf(st status.Status) marginFields {
	r := st.Report
	return marginFields{
		Segments: r.Segments, Bytes: r.Bytes, Shards: r.Shards, Doubtful: st.Doubtful, Worst: r.Worst.Live, Margin: r.Worst.Margin(),
		K: r.Worst.Code.K, N: r.Worst.Code.N, BelowTarget: r.Below, Operators: st.MayFail(), AcceptsBackups: st.AcceptsBackups(),
		KitHere: st.OnlyHere.Kit, NodesHere: st.OnlyHere.Nodes,
		Relays: reachOf(st), Places: placesOf(st), Zones: zonesOf(st.Sites),
	}
}

// proofFields is what the holders have shown to status or an audit.
type proofFields struct {
	verdictFields
	marginFields
	Present            int64                        `json:"present"`                   // shards
	Unplaced           int64                        `json:"unplaced"`                  // shards that were never given to a node
	Repairing          int64                        `json:"repairing"`                 // shards that the members know they must rebuild
	Margins            map[int]int                  `json:"margins"`                   // number of segments by their margin; one below 0 is out of reach
	Lost               int                          `json:"lost"`                      // segments that cannot be rebuilt now
	LostBytes          int64                        `json:"lost_bytes"`                // the size of the lost segments
	Nodes              int                          `json:"nodes_may_be_lost"`         // whichever they are, before data is lost
	Alone              map[custody.Domain]worstLoss `json:"alone"`                     // the worst loss of one node, operator and zone
	EffectiveOperators float64                      `json:"effective_operators"`       // how many operators with equal shares would spread the data as well
	EffectiveZones     float64                      `json:"effective_zones"`           // the same for zones
	LargestShare       float64                      `json:"largest_share"`             // of the largest operator, from 0 to 1
	Law                []string                     `json:"law"`                       // the first cases in which a party holds more of a segment than may be lost
	LawCount           int                          `json:"law_count"`                 // all such cases
	AuditsHeard        int                          `json:"audits_heard"`              // members that have reported audit results
	AuditProofTime     *cli.Time                    `json:"audit_proof_time,omitzero"` // the oldest proof of the members' audits
	AuditProofAge      *float64                     `json:"audit_proof_age,omitempty"` // in seconds
	Holders            []holderProof                `json:"holders"`                   // what each node has shown
	Room               room                         `json:"room"`                      // for the next backup
	VotesLost          []lostVotes                  `json:"votes_lost"`                // the members that cannot vote
	VotesMayBeLost     int                          `json:"votes_may_be_lost"`         // further members that may lose their votes
	AllDeleted         []deletedBy                  `json:"all_deleted,omitempty"`     // the requests, if every snapshot was deleted
}

type worstLoss struct {
	Name   string `json:"name"`   // of the node, operator or zone
	Margin int    `json:"margin"` // that would be left
}

type room struct {
	Shards int `json:"shards"` // of a segment that would find a node
	Needed int `json:"needed"` // shards for a backup to be acknowledged
	*roomState
}

type lostVotes struct {
	Operator string `json:"operator"` // its name
	Key      string `json:"key"`      // of the operator
	Why      string `json:"why"`      // the member cannot vote
}

type deletedBy struct {
	Request   string    `json:"request"`
	Snapshots int       `json:"snapshots"`           // that it has deleted
	DeletedAt *cli.Time `json:"deleted_at,omitzero"` // when they went into the trash
	UndoUntil *cli.Time `json:"undo_until,omitzero"` // the end of the trash time
}

func proofFieldsOf(st status.Status, standing poll.Standing) proofFields {
	r := st.Report
	p := proofFields{
		verdictFields: verdictFieldsOf(st.Findings(standing), st.Asked), marginFields: marginFieldsOf(st),
		Present: r.Live, Unplaced: st.Unplaced, Repairing: st.Repairing, Margins: map[int]int{}, Lost: r.LostCount, LostBytes: r.LostBytes,
		Nodes: st.Nodes, Alone: map[custody.Domain]worstLoss{}, Law: prose.ListOf(st.Law), LawCount: st.LawCount,
		EffectiveOperators: thousandths(st.Effective.Operators), EffectiveZones: thousandths(st.Effective.Zones), LargestShare: thousandths(st.Effective.Largest),
		AuditsHeard: st.Members, Holders: listOf(st.Holders, holderProofOf), Room: room{Shards: st.Room.Shards, Needed: st.Room.Needed},
		VotesLost: []lostVotes{}, VotesMayBeLost: max(st.Voters.MayLose(), 0),
	}
	maps.Copy(p.Margins, r.Margins)
	for _, x := range st.Alone {
		p.Alone[x.Kind] = worstLoss{Name: x.Name, Margin: x.Margin}
	}
	for _, l := range st.Voters.Lost {
		p.VotesLost = append(p.VotesLost, lostVotes{Operator: l.Name, Key: l.Operator.String(), Why: l.Why})
	}
	for _, d := range st.Deleted {
		p.AllDeleted = append(p.AllDeleted, deletedBy{Request: d.Request.Hex(), Snapshots: d.Snapshots, DeletedAt: cli.TimeIfSet(d.At), UndoUntil: cli.TimeIfSet(d.Until)})
	}
	if oldest, ok := st.Oldest(); ok {
		p.AuditProofTime, p.AuditProofAge = new(cli.Time(oldest)), new(st.Asked.Sub(oldest).Seconds())
	}
	return p
}

// thousandths rounds what is no more exact than that.
func thousandths(x float64) float64 { return math.Round(1000*x) / 1000 }

// listOf converts each element. The result is never null in JSON.
func listOf[From, To any](all []From, convert func(From) To) []To {
	out := make([]To, len(all))
	for i, one := range all {
		out[i] = convert(one)
	}
	return out
}

type holderProof struct {
	Node           string             `json:"node"`     // its key
	Operator       string             `json:"operator"` // its operator's name
	Zone           string             `json:"zone"`
	Shards         int64              `json:"shards"`                    // that it should hold
	Missing        int64              `json:"missing"`                   // shards that it does not have
	Answered       bool               `json:"answered"`                  // it has answered now
	Error          string             `json:"error,omitempty"`           // why it did not answer
	Challenged     int                `json:"challenged"`                // samples asked for
	Proved         int                `json:"proved"`                    // samples with the right bytes
	Lied           int                `json:"lied"`                      // samples with wrong bytes
	Unshown        int                `json:"unshown"`                   // samples not sent, of shards that it lists
	Scant          bool               `json:"scant"`                     // it has proved so little that none of its shards counts
	Doubted        bool               `json:"doubted"`                   // the margin is counted without it
	State          ledger.HolderState `json:"state"`                     // by the members' audits; empty if too few report on it
	Why            string             `json:"why"`                       // the reason for that state
	AuditProofTime *cli.Time          `json:"audit_proof_time,omitzero"` // its last proof in the members' audits
}

func holderProofOf(h status.HolderStatus) holderProof {
	p := holderProof{
		Node: h.Node.String(), Operator: h.Name, Zone: h.Zone, Shards: h.Shards, Missing: h.Missing, Answered: h.Err == nil,
		Challenged: h.Asked, Proved: h.Proved, Lied: h.Lied, Unshown: h.Unshown, Scant: h.Scant, Doubted: h.Doubted,
		State: h.State, Why: h.Why, AuditProofTime: cli.TimeIfSet(h.Proof),
	}
	if h.Err != nil {
		p.Error = prose.OneLine(h.Err.Error())
	}
	return p
}
