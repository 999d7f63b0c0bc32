package setupcmd

import "holdfast/cmd/holdfast/internal/unattended"

// asScheduled runs a step as the timer will, or as it is if there is to be no timer.
func (s *session) asScheduled(try func() error) error {
	if s.noSchedule {
		return try()
	}
	return unattended.AsTimer(try)
}
