package health

import (
	"holdfast/health/situation"
	"holdfast/internal/concern"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/vault/status"
)

// RoomLow says that no more than a tenth of the vault's room is left, or too little for a backup like the last one.
const RoomLow concern.Kind = "room_low"

// The ways to more room in a network.
const (
	AddServer  remedy.Kind = "add_capacity"
	HandOver   remedy.Kind = "hand_over"
	AwaitSpace remedy.Kind = "await_space"
	RaiseQuota remedy.Kind = "raise_quota"
)

const keptForOthers = "the rest is kept for participants that use less"

// RoomText says how much room is left, and what limits it.
func RoomText(c status.Capacity) string {
	limit := prose.Some(c.LimitedBy)
	if c.Quota {
		limit = "this device's quota"
	}
	amount := prose.FormatSize(c.Bytes) + " left for new data"
	if c.Bytes == 0 {
		amount = "nothing left for new data with full redundancy"
	}
	return amount + prose.Mark(limit != "", ", limited by "+limit) + prose.Mark(c.Kept && c.Low(), "; "+keptForOthers)
}

// NextForRoom returns what gives a vault in a network more room.
func NextForRoom(c status.Capacity) remedy.Plan {
	if c.Quota {
		renew := remedy.Command{"vault", "device", "renew", "DEVICE", "--quota", "SIZE", "--phrase-file", "KIT"}
		return remedy.Plan{{Kind: RaiseQuota, Text: "ask the owner for a larger quota", Command: renew}}
	}
	ask := "ask " + prose.Some(c.LimitedBy) + " for " + prose.Mark(!c.Kept, "a larger quota or ") + "more space"
	return withPartialDrains(c, remedy.Plan{situation.MoreSpace(AddServer, ask, "SIZE", c.LimitedBy...)})
}

// NextForRoom adds the ways past the kept room to the plan of the function with this name.
func (f Facts) NextForRoom() remedy.Plan {
	plan := NextForRoom(f.Status.Capacity)
	if f.Status.Capacity.Kept {
		plan = append(plan, situation.BesideKeptRoom(f.Vault.String(), !f.LacksQuorum())...)
	}
	return plan
}

// NextForOwnServer is the way to more servers that needs no change of the vault.
func NextForOwnServer() remedy.Plan {
	return remedy.Plan{{
		Kind: AddServer, Command: remedy.Command{"network", "join", "CODE", "--offer", "SIZE", "--operator", "FILE"},
		Text: "a server of a present operator needs no change of the vault; invite that operator's name again, and join from an empty folder with its key",
	}}
}

// ShowsRoom reports whether the room is worth a line. A store of one's own shows its disks instead.
func (f Facts) ShowsRoom() bool { return f.hasData() && f.Status.Capacity.Known && !f.Store.Alone }

// ofRoom leaves a vault that takes no backups to the verdict. An absent node may bring room back.
func (f Facts) ofRoom() []concern.Concern {
	room := f.Status.Capacity
	if !f.ShowsRoom() || !room.Low() || !f.Status.Room.Enough() {
		return nil
	}
	c := warning(RoomLow, "", "the vault is nearly full: "+RoomText(room), f.NextForRoom()...)
	c.Wait = waitIf(len(f.Silent()) > 0)
	return []concern.Concern{c}
}
