package health

import (
	"fmt"

	"holdfast/internal/format/prose"
	"holdfast/internal/system/shell"
	"holdfast/vault/replica"
	"holdfast/vault/status"
)

// Commands that several concerns name.
const (
	HintVerbose = "holdfast status --verbose"
	HintFollow  = "holdfast vault change --follow-network --phrase-file KIT" // for all that a closed network makes due
	hintRenew   = "holdfast vault change --renew --phrase-file KIT"
	hintReplace = "holdfast vault change --replace OLD=NEW --phrase-file KIT"
	HintMove    = "holdfast vault move"
	hintGateway = "run holdfast serve s3 on the gateway's machine; if that is gone: holdfast serve s3 --take-over --phrase-file KIT"
)

// IfOtherCopy comes before the advice for lost data in a vault that has other machines, whose copies are unknown here.
const IfOtherCopy = "if another machine keeps an off-site copy, run " + hintCopyNow + " there; if none does, "

// StepText words a step that brings back backups or shards.
func StepText(s status.Step) string {
	if len(s.Folders) > 0 {
		return "plug in the disk with " + prose.Some(s.Folders) + "; if it is dead: holdfast store replace " + shell.Quote(s.Folders[0]) + " NEW --phrase-file KIT"
	}
	switch s.Kind {
	case status.StepBackup:
		return "holdfast backup PATH"
	case status.StepCheck:
		return "holdfast check --read-data"
	case status.StepListLost:
		return "no repair can bring it back; holdfast check --read-data names what is lost; back that up again, " +
			"and delete the damaged snapshots to end the alarm"
	case status.StepFromCopy:
		return "put it back from the off-site copy: " + hintCopyNow
	case status.StepFetchCopy:
		return "plug in the disk with the off-site copy " + prose.Some(s.Names) + ", then: " + hintCopyNow
	case status.StepOtherCopy:
		return IfOtherCopy + "holdfast check --read-data names what is lost"
	case status.StepMakeRoom:
		return makeRoom(s)
	case status.StepMove:
		return "too few operators have their votes to rescue this vault, so move to a new one: " + HintMove
	case status.StepBackupAgain:
		return "run holdfast backup again; if it fails, its error names the limit"
	case status.StepChangeCode:
		return fmt.Sprintf("holdfast vault change --code %v --phrase-file KIT", s.Code)
	case status.StepCertify:
		return "have " + prose.Some(s.Names) + " renew their nodes' certificates: holdfast operator certify --key FILE --dir DIR"
	case status.StepMoreSpace:
		return "ask the operators for more space" + orReplace(s) + "; holdfast vault device list shows whether this device's quota is used up"
	case status.StepFinishChange:
		return "finish the interrupted change of the vault, or " + hintRenew
	case status.StepRenewVotes:
		return hintRenew
	case status.StepReplace:
		return bringBack(s) + orReplace(s)
	case status.StepStartGateway:
		return hintGateway
	case status.StepAskOperators:
		return "ask the operators whether nodes are away or were restored from old images"
	case status.StepRetry:
		return hintRetry
	case status.StepAskReader:
		return "run holdfast status on a device that may read"
	case status.StepWait:
		return "give the network time to repair, then: holdfast status"
	}
	return bringBack(s)
}

func makeRoom(s status.Step) string {
	if len(s.Full) == 0 {
		return "repair has no room, so ask " + prose.Some(s.Names) + " for more space" + orReplace(s)
	}
	return "delete other files on the disk with " + prose.Some(s.Full) + ", or move to a larger one: holdfast store replace " + shell.Quote(s.Full[0]) + " NEW"
}

func bringBack(s status.Step) string {
	if len(s.Relays) == 0 {
		return "bring back " + prose.Some(s.Names)
	}
	return fmt.Sprintf("bring back %s (%s can be reached only through the relay of %s)", prose.Some(s.Names), prose.Some(s.Behind),
		prose.Some(s.Relays))
}

// orReplace names the way to other operators that this vault allows.
func orReplace(s status.Step) string {
	if s.Irreplaceable {
		return "; only if that cannot be done, move to other operators, since this vault refuses to replace them: " + HintMove
	}
	return ", or " + hintReplace
}

// UntilStuck says how many more members may lose their votes.
func UntilStuck(v replica.Voters) string {
	switch left := v.MayLose(); {
	case left < 0:
		return fmt.Sprintf("no backup is possible any more: %d of %d operators have their votes, and %d are needed",
			v.Members-len(v.Lost), v.Members, v.Quorum)
	case left == 0:
		return "if one more operator loses its votes, no backup is possible"
	default:
		return fmt.Sprintf("if %d more operators lose their votes, no backup is possible", left+1)
	}
}

// RefusesBackups says why nothing can be added now.
func RefusesBackups(st status.Status) string {
	switch v := st.Voters; {
	case v.Accept() && st.Room.Code != nil:
		return fmt.Sprintf("no backup is possible: %v", st.Room.Code)
	case st.OnlyLimited():
		return "operators refused this device's last backup for lack of room for its records"
	case v.Accept():
		return "no backup is possible now: too many nodes are full, or take no data"
	default:
		return fmt.Sprintf("no backup is possible now: %d of %d operators vote, and %d are needed", v.Able, v.Members, v.Quorum)
	}
}
