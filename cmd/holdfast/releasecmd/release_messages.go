package releasecmd

import "holdfast/cmd/holdfast/deleting"

// shownCaseMessage is printed by release show.
type shownCaseMessage struct {
	deleting.CaseMessage
	Unfinished []deleting.Unfinished `json:"unfinished"` // backups that keep segments from being released
}
