package statuscmd

import (
	"slices"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/health"
	"holdfast/internal/prose"
	"holdfast/vault/check"
	"holdfast/vault/datakind"
	"holdfast/vault/status"
)

// checkMessage is printed by check at the end.
type checkMessage struct {
	verdictFields
	Errors             int              `json:"num_errors"`             // bad shards and ill-coded segments; with --compat restic, all damage
	NotProved          int64            `json:"not_proved"`             // shards
	Segments           int              `json:"segments"`               // that were checked
	Shards             int              `json:"shards"`                 // that there should be
	Present            int              `json:"present"`                // shards
	Worst              int              `json:"worst"`                  // shards of the worst segment
	Margin             int              `json:"margin"`                 // of the worst segment: its shards minus k
	K                  int              `json:"k"`                      // shards that rebuild the worst segment
	N                  int              `json:"n"`                      // shards that the worst segment should have
	Operators          int              `json:"operators_may_be_lost"`  // whichever they are, before data is lost
	BytesRead          int64            `json:"bytes_read"`             // from the nodes
	Entries            int              `json:"entries"`                // of the ledger
	Snapshots          int              `json:"snapshots"`              // that were checked
	Buckets            int              `json:"buckets,omitempty"`      // that were checked
	BucketError        string           `json:"bucket_error,omitempty"` // why the buckets could not be checked completely
	Chunks             int64            `json:"chunks"`                 // that the data needs
	ChunksMissing      int64            `json:"chunks_missing"`         // of those, the ones that no segment has
	Lost               []string         `json:"lost"`                   // segments that cannot be rebuilt now
	IllCoded           []string         `json:"ill_coded"`              // segments that their writer has encoded incorrectly
	FalseClaims        []falseClaim     `json:"false_claims"`           // devices that have recorded false chunk locations
	Broken             []string         `json:"broken"`                 // snapshots that cannot be restored completely, with the reason
	Closed             []closedSnapshot `json:"closed"`                 // snapshots that this machine cannot open
	Kinds              datakind.Report  `json:"kinds"`                  // what is checked of each kind of data
	Damaged            int64            `json:"items_damaged"`          // files, objects, versions and IPFS roots that cannot be read whole
	Seconds            float64          `json:"seconds_elapsed"`
	BrokenPacks        []string         `json:"broken_packs"`         // lost and ill_coded together, for restic's wrappers
	SuggestRepairIndex bool             `json:"suggest_repair_index"` // always false
	SuggestPrune       bool             `json:"suggest_prune"`        // always false

	RecoverableFrom []string `json:"recoverable_from,omitempty"` // the off-site copies that have, or may have, data that the nodes have lost
}

func (checkMessage) MessageType() string { return "summary" }

type falseClaim struct {
	Device  string `json:"device"`  // its key
	Name    string `json:"name"`    // of the device
	Chunks  int    `json:"chunks"`  // that it has claimed falsely
	Segment string `json:"segment"` // an example
	Reason  string `json:"reason"`  // what is false, in words
}

type closedSnapshot struct {
	ID     string `json:"id"`     // of the snapshot
	Device string `json:"device"` // the name of the device that made it
	Reason string `json:"reason"` // why it cannot be opened
}

func checkMessageOf(a *cli.App, h check.Health, f status.Findings, st status.Status, took time.Duration) checkMessage {
	m := checkMessage{
		verdictFields: verdictFieldsOf(f, st.Asked), RecoverableFrom: recoverableFrom(st), Errors: len(h.Bad) + len(h.IllCoded), NotProved: f.Missing,
		Segments: h.Segments, Shards: h.Shards, Present: h.Present, Worst: h.Worst, Margin: h.Margin, K: h.K, N: h.N, Operators: h.Operators,
		BytesRead: h.Read, Entries: h.Entries, Snapshots: h.Snapshots, Buckets: h.Buckets, Chunks: h.Chunks, ChunksMissing: h.Missing,
		Lost: h.Lost, IllCoded: h.IllCoded, FalseClaims: []falseClaim{}, Broken: h.Broken, Closed: []closedSnapshot{},
		Kinds: h.Kinds, Damaged: h.DamagedCount, Seconds: took.Seconds(), BrokenPacks: slices.Concat(h.Lost, h.IllCoded),
	}
	if h.BucketErr != nil {
		m.BucketError = prose.OneLine(h.BucketErr.Error())
	}
	if a.LikeRestic() { // wrappers look at no other count
		m.Errors += len(h.Lost) + int(h.Missing) + len(h.False) + len(h.Broken)
	}
	for _, c := range h.False {
		m.FalseClaims = append(m.FalseClaims, falseClaim{Device: c.Lane.String(), Name: c.Name, Chunks: c.Chunks, Segment: c.Segment.String(), Reason: prose.OneLine(c.Why.Error())})
	}
	for _, snap := range h.Closed {
		m.Closed = append(m.Closed, closedSnapshot{ID: snap.ID(), Device: snap.Device, Reason: prose.OneLine(snap.Closed.Error())})
	}
	return m
}

// badShardMessage is printed by check for each shard that is missing or wrong; with --compat restic on standard error.
type badShardMessage struct {
	Message  string     `json:"message"`
	Error    shardError `json:"error"`    // the same message, where restic has it
	Segment  string     `json:"segment"`  // the segment's ID
	Shard    int        `json:"shard"`    // its index in the segment
	Node     string     `json:"node"`     // the key of the shard's holder
	Operator string     `json:"operator"` // the name of that node's operator
	Reason   string     `json:"reason"`   // the message in a few words
}

func (badShardMessage) MessageType() string { return "error" }

type shardError struct {
	Message string `json:"message"`
}

func badShardMessageOf(b check.BadShard) badShardMessage {
	text := prose.OneLine(b.Err.Error())
	return badShardMessage{
		Message: text, Error: shardError{text}, Segment: b.Segment.String(), Shard: b.Index, Node: b.Node.String(), Operator: b.Name, Reason: health.Reason(b.Err),
	}
}
