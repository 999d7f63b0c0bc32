package statuscmd

import (
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/gateways"
	"holdfast/internal/prose"
	"holdfast/ledger"
	"holdfast/ledger/witness"
)

// receiptMessage is printed by verify-receipt.
type receiptMessage struct {
	Vault      string                  `json:"vault"`
	Network    string                  `json:"network"`
	Charter    string                  `json:"charter"` // the CID of the charter in force at that time
	SnapshotID string                  `json:"snapshot_id"`
	Entry      string                  `json:"entry"`         // the snapshot's ID as a CID
	Lane       string                  `json:"lane"`          // the key of the device that made it
	Height     int64                   `json:"height"`        // its number among that device's entries
	Time       cli.Time                `json:"time,omitzero"` // the median of the voters' clocks
	Partial    bool                    `json:"partial"`       // the snapshot is a checkpoint
	Members    int                     `json:"members"`       // of that charter
	Quorum     int                     `json:"quorum"`
	Voters     []receiptVoter          `json:"voters"`                // the members that have certified the snapshot
	Segments   int                     `json:"segments"`              // that the receipt covers
	Bytes      int64                   `json:"bytes"`                 // their size
	Whole      bool                    `json:"whole"`                 // false if only the data that the snapshot added is covered
	Holders    []receiptHolder         `json:"holders"`               // the nodes that have signed for shards
	Operators  int                     `json:"operators_may_be_lost"` // of the holders' operators, before data is lost
	Checkpoint *receiptCheckpoint      `json:"checkpoint,omitempty"`  // with --checkpoint
	Root       *gateways.RootStatement `json:"ipfs,omitempty"`        // in the receipt of an IPFS root
}

func (receiptMessage) MessageType() string { return "receipt" }

type receiptVoter struct {
	Name     string   `json:"name"`           // of its operator
	Operator string   `json:"operator"`       // its operator's key
	Clock    cli.Time `json:"clock,omitzero"` // its time at the vote
}

type receiptHolder struct {
	Name     string   `json:"name"`     // of its operator
	Operator string   `json:"operator"` // its operator's key
	Node     string   `json:"node"`     // its key
	Zone     string   `json:"zone"`
	Shards   int      `json:"shards"`         // that it has signed for
	Bytes    int64    `json:"bytes"`          // their size
	First    cli.Time `json:"first,omitzero"` // the time of its first signature
	Last     cli.Time `json:"last,omitzero"`  // the time of its last signature
	Until    cli.Time `json:"until,omitzero"` // it has promised to keep them at least until then
}

type receiptCheckpoint struct {
	Size      int64    `json:"size"`      // number of entries
	Root      string   `json:"root"`      // the hash of those entries
	Cosigners []string `json:"cosigners"` // the members that have signed the checkpoint
}

func receiptMessageOf(s ledger.Shown, head *witness.Checkpoint) receiptMessage {
	m := receiptMessage{
		Vault: s.Chain.ID().String(), Network: s.Charter.Network, Charter: s.Charter.CID().String(),
		SnapshotID: s.Entry.CID().Hex(), Entry: s.Entry.CID().String(), Lane: s.Entry.Lane.String(), Height: s.Entry.Height,
		Time: cli.Time(s.Time().UTC()), Partial: s.Partial, Members: len(s.Charter.Members), Quorum: s.Charter.Quorum(),
		Segments: s.Segments, Bytes: s.Bytes, Whole: s.Whole, Operators: s.Losses,
	}
	m.Voters = listOf(s.Voters, func(v ledger.Voter) receiptVoter {
		return receiptVoter{Name: v.Member.Name, Operator: v.Member.Operator.String(), Clock: cli.Time(v.Clock.UTC())}
	})
	m.Holders = listOf(s.Holders, func(h ledger.Holding) receiptHolder {
		return receiptHolder{
			Name: h.Name, Operator: h.Operator.String(), Node: h.Node.String(), Zone: h.Zone, Shards: h.Shards, Bytes: h.Bytes,
			First: cli.Time(h.First.UTC()), Last: cli.Time(h.Last.UTC()), Until: cli.Time(h.Until.UTC()),
		}
	})
	if head != nil {
		m.Checkpoint = &receiptCheckpoint{Size: head.Size, Root: head.Root.String(), Cosigners: prose.ListOf(head.Cosigners)}
	}
	return m
}
