package health

import (
	"fmt"

	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/offsite/destination"
	"holdfast/offsite/remote"
)

// The remedies for a copy that is harmed or full.
const (
	FindIntruder  remedy.Kind = "find_intruder"
	VerifyCopy    remedy.Kind = "verify_copy"
	ReadWholeCopy remedy.Kind = "read_whole_copy"
	RoomForCopy   remedy.Kind = "room_for_copy"
	FreeInCopy    remedy.Kind = "free_in_copy"
)

// NextForHarm returns the remedies for a harmed copy. A failing disk explains damage, but no other harm.
func NextForHarm(r destination.Record) remedy.Plan {
	isOnlyDamaged := r.Harm.Damaged > 0 && r.Harm == destination.Harm{Damaged: r.Harm.Damaged}
	if isOnlyDamaged {
		return remedy.Plan{endOfHarm(r)}
	}
	intruder := "if no one you know has changed it, replace its key and check the vault"
	if r.Address.IsFriend() {
		intruder = "ask your friend what has happened to the disk; if he does not know, ask for a new line, and check the vault"
	}
	return remedy.Plan{{Kind: FindIntruder, Text: intruder}, endOfHarm(r)}
}

// endOfHarm returns the remedy that ends the alarm. For a download it says what that costs.
func endOfHarm(r destination.Record) remedy.Remedy {
	verify := remedy.Command{"offsite", "run", "--verify"}
	readAll := remedy.Command{"offsite", "run", "--read-all", r.Address.String()}
	switch {
	case r.Harm.Damaged == 0:
		return remedy.Remedy{Kind: VerifyCopy, Text: "to repair the copy and end this alarm", Command: verify}
	case r.Address.IsFolder():
		return remedy.Remedy{Kind: ReadWholeCopy, Text: "its disk may be failing; a full read that finds no more damage ends this alarm", Command: readAll}
	case r.Traced >= r.Harm.Damaged:
		return remedy.Remedy{Kind: VerifyCopy, Text: "a disk there may be failing; to end this alarm", Command: verify}
	}
	text := fmt.Sprintf("only a full read ends this alarm; it downloads %s in %s%s", prose.FormatSize(r.Bytes),
		prose.Plural(int(r.Objects), "object"), prose.Mark(r.Address.IsBucket(), ", which the provider may bill"))
	return remedy.Remedy{Kind: ReadWholeCopy, Text: text, Command: readAll}
}

// nextForUnread returns the remedy for a copy whose samples or rotation have fallen behind.
func nextForUnread(r destination.Record) remedy.Plan {
	if r.Address.IsFolder() {
		readAll := remedy.Command{"offsite", "run", "--read-all", r.Address.String()}
		return remedy.Plan{{Kind: ReadWholeCopy, Text: "leave its disk plugged in until this ends", Command: readAll}}
	}
	return remedy.Plan{{Kind: VerifyCopy, Text: "let one verification finish", Command: remedy.Command{"offsite", "run", "--verify"}}}
}

// NextForFullDisk returns the remedies for a copy whose disk has no room.
func NextForFullDisk(at remote.Address) remedy.Plan {
	return remedy.Plan{
		{Kind: RoomForCopy, Text: "free some space there, or add a larger disk"},
		{Kind: FreeInCopy, Destroys: true, Text: "to see what the copy can give up",
			Command: remedy.Command{"offsite", "run", at.String(), "--free-now", "--phrase-file", "KIT"}},
	}
}
