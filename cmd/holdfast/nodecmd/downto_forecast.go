package nodecmd

import (
	"fmt"
	"strings"

	"holdfast/cmd/holdfast/cli"
	"holdfast/health/situation"
	"holdfast/internal/prose"
	"holdfast/node/drain"
)

// forecastMessage is printed first by node drain --down-to.
type forecastMessage struct {
	drain.Forecast
}

func (forecastMessage) MessageType() string { return "node_drain_forecast" }

// printForecast says how much can move, when its space returns, and what keeps the rest.
func printForecast(a *cli.App, f drain.Forecast) {
	a.Report(forecastMessage{f}, func() {
		size := func(bytes int64) string { return prose.Mark(f.Sampled, "about ") + prose.FormatSize(bytes) }
		freed := f.Movable + f.Going
		switch {
		case f.Needed == 0:
			a.PrintSentence(fmt.Sprintf("nothing has to move: apart from its trash, the node holds only %s", prose.FormatSize(f.Used)))
			return
		case f.Movable > 0:
			a.PrintSentence(fmt.Sprintf("%s can move to %s, which leaves %s of %s here",
				size(f.Movable), prose.Some(f.Takers), prose.FormatSize(max(f.Used-freed, 0)), prose.FormatSize(f.Used)))
		case f.Going >= f.Needed:
			a.PrintSentence("nothing more has to move")
		default:
			a.PrintSentence("nothing can move that would free space here")
		}
		if f.Going > 0 {
			a.PrintSentence(size(f.Going) + " have moved already")
		}
		if freed > 0 {
			a.PrintSentence(returnText(f))
		}
		for _, o := range f.Obstacles {
			isGuard := o.Kind != drain.NoTaker
			if isGuard || freed < f.Needed {
				a.PrintSentence(size(o.Bytes) + " stay here: " + obstacleText(o))
			}
		}
		if len(f.Outdated) > 0 {
			a.PrintSentence("members that are not upgraded: " + strings.Join(f.Outdated, ", "))
		}
	})
}

func returnText(f drain.Forecast) string {
	from, by := dayOf(f.FreedFrom), dayOf(f.FreedBy)
	switch {
	case f.Movable == 0:
		return "the space returns by " + by + ", through the trash"
	case from == by:
		return "the space returns on " + from + " at the earliest, after the trash time"
	}
	return "the space returns from " + from + " to " + by + " at the earliest, after the trash time and within the daily deletion budget"
}

func obstacleText(o drain.Obstacle) string {
	vaults := prose.Plural(len(o.Vaults), "vault")
	if len(o.Vaults) == 1 {
		vaults = "vault " + o.Vaults[0]
	}
	switch o.Kind {
	case drain.Unanswered:
		return "too few members of " + vaults + " answer"
	case drain.OutdatedMembers:
		return "too few members of " + vaults + " are upgraded"
	case drain.UnapprovedMember:
		return "no moved shard is freed while " + vaults + " has a member that the recovery kit alone has added"
	case drain.NotChosen:
		return "these shards of buckets have another holder, but this node did not hand them over"
	}
	return "no other node has free space and may hold them without lowering their margin, or one of their holders is down"
}

// obstacleHint is the next step when nothing can move.
func obstacleHint(kind drain.ObstacleKind) string {
	moreSpace := situation.MoreSpace(situation.AskForSpace, "give this node more space", "SIZE").String()
	switch kind {
	case drain.Unanswered:
		return "run this command again when the members are back"
	case drain.OutdatedMembers:
		return "ask the members named above to upgrade, and run this command again"
	case drain.NoTaker:
		return "join another server with this operator's key, and run this command again; or " + moreSpace
	}
	return moreSpace
}
