package health

import (
	"fmt"

	"holdfast/internal/format/prose"
	"holdfast/internal/system/shell"
	"holdfast/internal/vault/offsite/destination"
	"holdfast/internal/vault/offsite/remote"
)

// HarmHint says how the alarm about a harmed copy ends. For a bucket with damage it says what that costs.
func HarmHint(r destination.Record) string {
	intruder := "if no one you know has changed it, replace its key and check the vault; "
	if r.Address.IsFriend() {
		intruder = "ask your friend what has happened to the disk; if he does not know, ask for a new line, and check the vault; "
	}
	if r.Harm.Damaged == 0 {
		return intruder + "to mend the copy and end this alarm: " + hintCopyNow + " --verify"
	}
	cause := prose.Mark(r.Harm != destination.Harm{Damaged: r.Harm.Damaged}, intruder)
	readAll := hintCopyNow + " --read-all " + shell.Quote(r.Address.String())
	if r.Address.IsFolder() {
		return cause + "its disk may be failing; a full read that finds no more damage ends this alarm: " + readAll
	}
	if r.Traced >= r.Harm.Damaged {
		return cause + "a disk there may be failing; to end this alarm: " + hintCopyNow + " --verify"
	}
	return fmt.Sprintf("%sonly a full read ends this alarm; it downloads %s in %s%s: %s", cause, prose.FormatSize(r.Bytes),
		prose.Plural(int(r.Objects), "object"), prose.Mark(r.Address.IsBucket(), ", which the provider may bill"), readAll)
}

// FullHint is the next step for a disk that has no room.
func FullHint(at remote.Address) string {
	return "make room there, or add a larger disk; to see what the copy can give up: " +
		hintCopyNow + " " + shell.Quote(at.String()) + " --free-now --phrase-file KIT"
}
