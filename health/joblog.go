package health

import (
	"holdfast/internal/prose"
	"holdfast/internal/typed"
	"holdfast/vault/jobs"
)

// LogTrouble says why the log of a job is not kept. It is for a job whose log is turned on.
func LogTrouble(s jobs.State) string {
	switch {
	case !s.LogRuns:
		return "its service does not run"
	case s.Log.Error != "":
		return prose.OneLine(s.Log.Error)
	}
	return "its service sends nothing"
}

// logNote ends the sentence about a job whose log has no alarm; empty for a job without a log.
func logNote(s jobs.State) string {
	switch {
	case s.Log == nil:
		return ""
	case !s.LogRuns, s.Log.Error != "":
		return "; its log is NOT sent: " + LogTrouble(s)
	case s.Log.Standby:
		return "; its log waits while the server is a standby"
	case s.Log.Since.IsZero():
		return "; its log waits for a base"
	}
	return "; its log is sent up to " + typed.FormatTime(s.Log.LastMark)
}
