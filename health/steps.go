package health

import (
	"fmt"

	"holdfast/internal/remedy"
	"holdfast/vault/replica"
	"holdfast/vault/status"
)

// Commands that several concerns name.
func HintVerbose() remedy.Command { return remedy.Command{"status", "--verbose"} }

func HintFollow() remedy.Command {
	return remedy.Command{"vault", "change", "--follow-network", "--phrase-file", "KIT"}
}

func HintMove() remedy.Command { return remedy.Command{"vault", "move"} }

// PlanFor words a step for a caller that knows nothing of this machine's store.
func PlanFor(s status.Step) remedy.Plan { return Facts{}.PlanFor(s) }

// PlanFor returns the remedies that carry out a step in this vault.
func (f Facts) PlanFor(s status.Step) remedy.Plan {
	if plan := f.PlanForEnds(s); plan != nil {
		return plan
	}
	if plan := f.planWhileFollowing(s); plan != nil {
		return plan
	}
	if plan := f.replacementInNetwork(s); plan != nil {
		return plan
	}
	return f.withRelief(s, f.Store.Plan(s))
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
		return "operators refused this device's last backup for lack of space for its records"
	case v.Accept() && st.Capacity.Kept:
		return "no backup is possible now: the vault has used up its space, and " + keptForOthers
	case v.Accept():
		return "no backup is possible now: too many nodes are full, or take no data"
	case st.StoppedByChange():
		return "no backup is possible now: backups are stopped because a change of the vault was interrupted"
	default:
		return fmt.Sprintf("no backup is possible now: %d of %d operators vote, and %d are needed", v.Able, v.Members, v.Quorum)
	}
}
