package volume

import (
	"errors"
	"io/fs"
	"syscall"

	"holdfast/internal/remedy"
	"holdfast/internal/system/diskfault"
	"holdfast/internal/system/linkguard"
	"holdfast/store"
	"holdfast/store/disk"
	"holdfast/store/probe"
)

// This file holds what an operator is told to do about a volume that is paused, or whose disk
// takes no writes.

// What can be wrong with a volume that is there.
var (
	errForeign   = errors.New("it belongs to another node or vote key")
	errNoLedgers = errors.New("its ledgers are missing, including the record of this node's votes")
)

// mendDisk is the kind of the remedies that keep a volume.
const mendDisk remedy.Kind = "mend_disk"

// mendOr words a step that keeps a volume, and the remedy for one that is lost.
func mendOr(step, ifLost remedy.Remedy) remedy.Remedy {
	return remedy.Stepf("%v; %v", step, ifLost)
}

// ReasonOf is what is said about a volume that is paused. One whose disk has a fault is there.
func ReasonOf(why error) string {
	if f := (*probe.Fault)(nil); errors.As(why, &f) {
		return f.Error()
	}
	return why.Error()
}

// CauseOf says in plain words why a volume is paused or takes no writes, without the system's error.
func CauseOf(why error) string {
	switch {
	case errors.Is(why, errNoLedgers):
		return errNoLedgers.Error()
	case errors.Is(why, errForeign):
		return errForeign.Error()
	case errors.Is(why, disk.ErrMarker):
		return "its marker file is damaged"
	case errors.Is(why, syscall.EMFILE), errors.Is(why, syscall.ENFILE):
		return "too many files are open"
	case errors.Is(why, linkguard.ErrForeignLink):
		return "its path has another user's link, which root does not follow"
	}
	switch kindOf(why) {
	case probe.Still:
		return "its disk is stalled"
	case probe.ReadOnly:
		return "its disk is read-only"
	case probe.Full:
		if diskfault.Of(why) == diskfault.NoInodes {
			return "its disk has no inodes left"
		}
		return "its disk has no space left"
	case probe.Denied:
		return "the node's user may not write to its disk"
	case probe.Failing:
		return "its disk reports errors"
	}
	if errors.Is(why, fs.ErrNotExist) {
		return "its disk is not mounted, or its folder is missing"
	}
	return "it cannot be opened"
}

func kindOf(why error) probe.Kind {
	if f := (*probe.Fault)(nil); errors.As(why, &f) {
		return f.Kind
	}
	return probe.KindOf(why)
}

// AdviceOnOther says what to do about a volume besides the main one.
func AdviceOnOther(why error) remedy.Remedy {
	if why != nil && (errors.As(why, new(*probe.Fault)) || probe.KindOf(why) != 0) {
		return AdviceOn(why)
	}
	return mendOr(remedy.Stepf("mount its disk again, or: %v", remedy.Command{"node", "volume", "resume", "NAME"}), remedy.RemoveVolume("if the disk is lost for good", "NAME"))
}

// AdviceOn says what to do about a fault. What goes by itself needs no command.
func AdviceOn(why error) remedy.Remedy {
	switch {
	case errors.Is(why, errNoLedgers):
		return mendOr(remedy.Stepf("if the folder ledger was moved or is on another disk, put it back"),
			remedy.NewVolume("otherwise stop the node and give it a new vote key; the shards stay"))
	case errors.Is(why, errForeign):
		return mendOr(remedy.Stepf("mount this node's own disk"), remedy.NewVolume("if that is lost, stop the node, move this one elsewhere and run "+remedy.Here))
	case errors.Is(why, disk.ErrMarker):
		return mendOr(remedy.Stepf("restart the node: it recreates the marker if the ledgers on the volume belong to this node"),
			remedy.NewVolume("if they are lost too, stop it and run"))
	case errors.Is(why, syscall.EMFILE), errors.Is(why, syscall.ENFILE):
		return remedy.Stepf("raise the limit of open files (LimitNOFILE= of the service); the node tries again by itself")
	case errors.Is(why, linkguard.ErrForeignLink):
		return remedy.Remedy{Text: linkguard.Advice}
	}
	switch kindOf(why) {
	case probe.Still:
		return remedy.Stepf("look at the system's log (dmesg), the disk and its cable; the node resumes when the disk responds again")
	case probe.ReadOnly:
		return remedy.Stepf("look at the system's log (dmesg) for the error behind it, check the file system (fsck), mount it for writing again, and start the node again")
	case probe.Full:
		const room = "free some space on the disk: bytes (df) or inodes (df -i), whichever is used up; "
		if errors.Is(why, store.ErrPaused) {
			return remedy.Stepf("%sthe node tries again by itself", room)
		}
		return remedy.Stepf("%sstored data is still served", room)
	case probe.Denied:
		return remedy.Stepf("make the user that the node runs as the owner of the volume's folder and its contents (chown -R)")
	case probe.Failing:
		return remedy.Stepf("look at the system's log (dmesg) and at the disk's health (smartctl); the node tries again by itself")
	}
	if errors.Is(why, fs.ErrNotExist) {
		return mendOr(remedy.Stepf("mount the disk again"), remedy.NewVolume("if it is lost, stop the node and run"))
	}
	return mendOr(remedy.Stepf("run %v to find the cause; the node tries again by itself",
		remedy.Command{"node", "doctor"}), remedy.NewVolume("if the disk is lost, stop the node and run"))
}
