package web

import (
	"holdfast/ledger"
	"holdfast/node/due"
)

// This file words the steps that are due in the vaults that follow their operators.

func sayStep(s due.Step) phrase {
	switch s.Kind {
	case ledger.StepAdmit:
		return say("change_admit", "name", s.Name)
	case ledger.StepMove:
		return say("change_move", "name", s.Name)
	case ledger.StepSeat:
		return say("change_seat", "name", s.Name)
	default:
		return say("change_out", "name", s.Name)
	}
}

// sayObstacle says what holds a step back, and what helps. A node of a later release may name other obstacles.
func sayObstacle(s due.Step) phrase {
	switch s.Obstacle {
	case ledger.AwaitsTrash:
		if s.Until == 0 {
			return say("obstacle_trash")
		}
		return say("obstacle_trash_until", "time", ledger.Time(s.Until))
	case ledger.AwaitsRequest, ledger.AwaitsAbsence:
		return say("obstacle_"+string(s.Obstacle), "time", ledger.Time(s.Until))
	case ledger.AwaitsMember, ledger.AwaitsZone, ledger.AwaitsCandidate:
		return say("obstacle_"+string(s.Obstacle), "name", s.ByName)
	case ledger.AwaitsOperators, ledger.AwaitsQuorum, ledger.AwaitsSecond, ledger.AwaitsLimit, ledger.AwaitsNewcomer:
		return say("obstacle_" + string(s.Obstacle))
	default:
		return phrase{}
	}
}
