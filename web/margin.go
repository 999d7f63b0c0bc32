package web

import (
	"holdfast/health"
	"holdfast/placement/margin"
	"holdfast/web/overview"
)

// marginText words both numbers. It is empty for a margin that was not counted.
func marginText(r margin.Report) phrase {
	if r.Level == "" {
		return phrase{}
	}
	number := func(key string, losses int) phrase {
		if losses == 0 {
			return say(key + "_none")
		}
		return say(key, "n", losses)
	}
	return say("margin", "backups", number("margin_backups", r.BackupsStopAfter), "data", number("margin_data", r.DataGoneAfter))
}

// marginRow leaves the step to the row of its cause, which has the button.
func marginRow(f overview.Facts, c overview.Concern) concern {
	row := concern{Tone: toneOf(c), Text: say("margin_low", "numbers", marginText(f.Margin))}
	if !health.Has(f.Concerns, health.ChangeUrgent, health.VotesLost, health.OperatorLeaving) {
		row.Next = say("next_status")
	}
	return row
}
