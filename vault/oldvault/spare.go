package oldvault

import (
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/vault/local"
	"holdfast/vault/replica"
)

// This file holds the rule of whether the new vault has all that an old one has.

// Carried says how much of the old vault the new one has.
type Carried struct {
	Writes // that the old vault had

	Proven bool   `json:"proven"`          // the old vault has no data that the move could not see
	Doubt  string `json:"doubt,omitempty"` // why that is not proven, as one clause
	Whole  bool   `json:"whole"`           // all of its data was read back from the new vault

	// These say why it is not Whole. A later pass can carry only the first two.
	NoRoom      bool `json:"no_room"`                // snapshots or buckets have stayed behind for lack of room
	Unread      bool `json:"unread,omitempty"`       // some data could not be carried
	Chosen      bool `json:"chosen,omitempty"`       // the owner has named what stays behind
	LacksStates bool `json:"lacks_states,omitempty"` // held states of buckets have stayed behind
	KeepsLoss   bool `json:"keeps_loss,omitempty"`   // a bucket's state from before a sudden loss is kept

	SecondsUntil time.Time `json:"seconds_until,omitzero"` // seconds of databases have stayed behind, and count until then
}

// Writes counts what has added data to a vault.
type Writes struct {
	Entries int64 `json:"entries"` // of its devices
	Undos   int64 `json:"undos"`   // of deletions
}

// WritesOf counts as of the last Sync.
func WritesOf(rep *replica.Replica) (w Writes) {
	for _, lane := range rep.DeviceLanes() {
		w.Entries += rep.History.Height(lane)
	}
	for _, r := range rep.Releases.Certs {
		if r.Undo != nil { // also one that no longer holds, so that it cannot hide a later one
			w.Undos++
		}
	}
	return w
}

// Gap is the reason why an old vault is still needed.
type Gap struct {
	Why      string // a clause about the old vault
	Late     string // a sentence about what vault move --late does, with remedy.Here; empty if that cannot help
	Unproven bool   // the old vault may have data that this machine cannot see, so a copy of it proves nothing
}

// Earlier is a vault that earlier moves have carried whole into the old vault of a move.
type Earlier struct {
	Vault ident.CID `json:"vault"`
	Writes
}

func (m Move) isWhole() bool {
	return m.isFinished() && m.Carried != nil && m.Carried.Proven && m.Carried.Whole
}

// CarriedInto returns the vaults of which another one has everything. A move out of that one replaces their note.
func CarriedInto(h local.Home, vault ident.CID) []Earlier {
	if m, found := find(h, func(m Move) bool { return m.isWhole() && m.New == vault }); found {
		return append(m.Earlier, Earlier{m.Old, m.Carried.Writes})
	}
	begun, _ := find(h, func(m Move) bool { return m.Old == vault })
	return begun.Earlier
}

// GapOf is Move.Gap for any old vault of this machine.
//
// SPEC: After a further move, the first vault may be given up only if each move has carried everything.
func GapOf(h local.Home, old ident.CID, writes Writes) (_ Gap, isOpen bool) {
	m, found := Finished(h, old)
	if found {
		return m.Gap(writes)
	}
	later, found := find(h, func(m Move) bool { return slices.Contains(m.Earlier, Earlier{old, writes}) })
	switch {
	case !found:
		return Move{}.Gap(writes)
	case !later.isWhole():
		return Gap{Why: "a later move has not carried everything"}, true
	}
	return Gap{}, false
}

// Gap says what the new vault may lack of the old one, which has these writes by now.
// The zero Move stands for one whose note is gone.
//
// SPEC: A doubt, or a later entry or undo in the old vault, withholds it.
func (m Move) Gap(writes Writes) (_ Gap, isOpen bool) {
	c := m.Carried
	if !m.isFinished() {
		return Gap{Why: "this machine has no record of what the move carried from it"}, true
	}
	if c == nil {
		return Gap{Why: "an older holdfast has not noted what it carried from it", Late: remedy.Here + " checks that"}, true
	}
	carries := remedy.Here + " carries that" + prose.Mark(c.LacksStates, ", except the held states of buckets")
	switch {
	case !c.Proven:
		why := "it may have data that the move could not see" + prose.Mark(c.Doubt != "", " ("+c.Doubt+")")
		return Gap{Why: why, Late: "if that cause ends, " + remedy.Here + " checks again", Unproven: true}, true
	case writes.Entries > c.Entries:
		return Gap{Why: "it was written to after the move", Late: carries}, true
	case writes.Undos > c.Undos:
		return Gap{Why: "it has data that came back from the trash after the move", Late: carries}, true
	case c.Whole:
		return Gap{}, false
	case c.NoRoom:
		return Gap{Why: "it has history for which the new vault had no space", Late: "once there is free space, " + carries}, true
	case c.Unread:
		return Gap{Why: "it has data that could not be carried", Late: "once the cause is removed, " + carries}, true
	case c.Chosen:
		return Gap{Why: "it has what you chose to leave behind"}, true
	case c.LacksStates:
		return Gap{Why: "it has held states of buckets, which can be carried only before the switch"}, true
	case c.KeepsLoss:
		return Gap{Why: "it keeps a bucket's state from before a sudden loss, which no move reads back"}, true
	case !c.SecondsUntil.IsZero():
		why := "only it can restore the databases' seconds from before the move, which count until " + typed.FormatTime(c.SecondsUntil)
		return Gap{Why: why, Late: "after that time, " + remedy.Here + " checks again"}, true
	}
	return Gap{Why: "not all of its data was read back from the new vault", Late: carries}, true
}

// Evict is the kind of Eviction.
const Evict remedy.Kind = "evict_old_vault"

// Eviction returns the step that gives the space of an old vault back. It is only for one whose data is all elsewhere.
func Eviction(old ident.CID) remedy.Remedy {
	return remedy.Remedy{
		Kind: Evict, Destroys: true, Command: remedy.Command{"node", "evict", old.String()},
		Text: "wait until the new vault passes status --exit-code, and ask each operator of the old vault to run this",
	}
}
