package deleting

import (
	"holdfast/cmd/holdfast/cli"
	"holdfast/health/newstext"
	"holdfast/ledger"
	"holdfast/vault/deletion/requests"
)

// CaseMessage is printed by release list and guardian requests for each request, and by forget, rewrite,
// compact and release run for each one that waits.
type CaseMessage struct {
	Request       string             `json:"request"`
	ShortID       string             `json:"short_id"`
	Kind          ledger.RequestKind `json:"kind"`                    // of the request
	State         ledger.CaseState   `json:"state"`                   // how far the request is
	Why           string             `json:"why"`                     // what it waits for, or why it has ended
	Open          bool               `json:"open"`                    // it can still pass
	PartlyUndone  bool               `json:"partly_undone"`           // its snapshots stay deleted despite an undo
	By            string             `json:"by"`                      // the key that signed it
	ByName        string             `json:"by_name,omitempty"`       // of that device, if known
	Owner         bool               `json:"owner"`                   // that key is the owner's
	Reason        string             `json:"reason"`                  // as the requester has written it; it is not verified
	Time          cli.Time           `json:"time,omitzero"`           // of the request
	Snapshots     []string           `json:"snapshots"`               // the IDs that it asks to delete
	Changes       []string           `json:"changes,omitempty"`       // what the requested charter would change
	Approvals     []voice            `json:"approvals"`               // that were given
	Vetoes        []voice            `json:"vetoes"`                  // that were given
	Threshold     int64              `json:"threshold"`               // guardians that must approve
	RetainedUntil *cli.Time          `json:"retained_until,omitzero"` // the end of its snapshots' retention and holds
	CoolingUntil  *cli.Time          `json:"cooling_until,omitzero"`  // the end of its cooling-off
	Segments      int                `json:"segments"`                // released so far
	Members       int                `json:"members"`                 // of the vault
	MembersKnow   int                `json:"members_know"`            // members that have the request
	Quorum        int                `json:"quorum"`
	Views         []memberView       `json:"views"` // how each member judges it
	Vault         string             `json:"vault"`
	VaultName     string             `json:"vault_name,omitempty"` // as a guardian has named it
	Facts         *factsObject       `json:"facts,omitempty"`      // only from release show, and from guardian requests for an open request
}

func (CaseMessage) MessageType() string { return "release" }

// voice is an approval or a veto.
type voice struct {
	Name    string   `json:"name"`          // of the signer
	Key     string   `json:"key"`           // of the signer
	Time    cli.Time `json:"time,omitzero"` // of the signature
	Members int      `json:"members"`       // that have it
}

type memberView struct {
	Member string           `json:"member"`         // its operator's name
	State  ledger.CaseState `json:"state"`          // of the request, in that member's view
	Why    string           `json:"why"`            // the reason for that state
	First  cli.Time         `json:"first,omitzero"` // when the member first saw the request
}

// CaseMessageOf returns a request in its JSON form. The charter is the one in force.
func CaseMessageOf(k requests.Case, ch ledger.Charter) CaseMessage {
	r := k.Request
	m := CaseMessage{
		Request: k.ID(), ShortID: k.ID()[:8], Kind: r.Kind, State: k.State, Why: k.Why, Open: k.State.Open(), PartlyUndone: k.PartlyUndone,
		Vault: ch.ID().String(), By: r.By.String(), ByName: k.Asker, Owner: r.By == ch.Owner, Reason: r.Reason, Time: cli.Time(ledger.Time(r.Clock)),
		Snapshots: []string{}, Changes: newstext.Wanted(k, ch), Approvals: voicesOf(k.Approvals), Vetoes: voicesOf(k.Vetoes), Threshold: ch.Threshold,
		Segments: k.Segments, Members: k.Members, MembersKnow: len(k.Views), Quorum: k.Quorum, Views: []memberView{},
	}
	for _, t := range r.Targets {
		m.Snapshots = append(m.Snapshots, t.Hex())
	}
	m.RetainedUntil = cli.TimeIfSet(k.RetainedUntil)
	if until, ok := k.CoolsUntil(ch); ok {
		m.CoolingUntil = new(cli.Time(until))
	}
	for _, v := range k.Views {
		m.Views = append(m.Views, memberView{Member: v.Member, State: v.State, Why: v.Why, First: cli.Time(v.First)})
	}
	return m
}

func voicesOf(all []requests.Voice) []voice {
	out := []voice{}
	for _, v := range all {
		out = append(out, voice{Name: v.Name, Key: v.Key.String(), Time: cli.Time(v.Time), Members: v.Kept})
	}
	return out
}

// requestMessage is printed by forget, rewrite and compact for each request to delete that they make.
type requestMessage struct {
	Request   string             `json:"request"`
	Kind      ledger.RequestKind `json:"kind"`      // of the request
	Snapshots int                `json:"snapshots"` // that it asks to delete
	Members   int                `json:"members"`   // that have stored it
}

func (requestMessage) MessageType() string { return "release_request" }

// releasedMessage is printed by release run, forget, rewrite and compact for each request that they carry out.
type releasedMessage struct {
	Request      string   `json:"request"`
	Snapshots    int      `json:"snapshots"`     // that were deleted
	Segments     int      `json:"segments"`      // that went into the trash
	SegmentsKept int      `json:"segments_kept"` // that other snapshots still need
	Releases     []string `json:"releases"`      // the IDs of the certified releases
}

func (releasedMessage) MessageType() string { return "released" }

// opinionMessage is printed by the approve and veto commands of release and guardian.
type opinionMessage struct {
	Request string        `json:"request"`
	Stance  ledger.Stance `json:"stance"`  // approve or veto
	Members int           `json:"members"` // that have stored it
	Facts   *factsObject  `json:"facts"`   // what the request would do
}

func (opinionMessage) MessageType() string { return "opinion" }

// undoneMessage is printed by release undo and guardian undo.
type undoneMessage struct {
	Request  string `json:"request"`
	Releases int    `json:"releases"` // that were undone
}

func (undoneMessage) MessageType() string { return "undone" }
