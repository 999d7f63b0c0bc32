package statustext

import (
	"fmt"

	"holdfast/internal/format/prose"
	"holdfast/vault/poll"
	"holdfast/vault/status"
)

func NextForBackups(st status.Status, standing poll.Standing) string {
	return StepText(st.NextForBackups(standing))
}

// StepText words a step that brings back backups or shards.
func StepText(s status.Step) string {
	switch s.Kind {
	case status.StepBackupAgain:
		return "run holdfast backup again; if it fails, its error names the limit"
	case status.StepChangeCode:
		return fmt.Sprintf("holdfast vault change --code %v --phrase-file KIT", s.Code)
	case status.StepCertify:
		return "have " + prose.Some(s.Names) + " renew their nodes' certificates: holdfast operator certify --key FILE --dir DIR"
	case status.StepMoreSpace:
		return "ask the operators for more space, or holdfast vault change --replace OLD=NEW --phrase-file KIT; holdfast vault device list shows whether this device's quota is used up"
	case status.StepFinishChange:
		return "finish the interrupted change of the vault, or holdfast vault change --renew --phrase-file KIT"
	case status.StepRenewVotes:
		return "holdfast vault change --renew --phrase-file KIT"
	case status.StepReplace:
		return bringBack(s) + ", or holdfast vault change --replace OLD=NEW --phrase-file KIT"
	case status.StepStartGateway:
		return hintGateway
	case status.StepAskOperators:
		return "ask the operators whether nodes are away or were restored from old images"
	case status.StepRetry:
		return "try again when more operators answer"
	case status.StepAskReader:
		return "run holdfast status on a device that may read"
	case status.StepWait:
		return "give the members time to repair, then holdfast status"
	}
	return bringBack(s)
}

func bringBack(s status.Step) string {
	return "bring back " + prose.Some(s.Names) + prose.Mark(len(s.Relays) > 0, " ("+prose.Some(s.Behind)+" can be reached only through the relay of "+prose.Some(s.Relays)+")")
}
