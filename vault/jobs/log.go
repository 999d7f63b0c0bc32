package jobs

import "time"

const (
	logFile = "log.json"
	logRuns = 30 // that are kept
)

// Logged is a run that has ended.
type Logged struct {
	Started, Ended time.Time
	Error          string // empty after a success
	Cause          Cause  `json:",omitempty"`
}

// Log returns a job's last runs, the newest first. No alarm rests on it, so it is empty if it cannot be read.
func (b Book) Log(job string) (runs []Logged) {
	if !validName().MatchString(job) || b.read(job, logFile, &runs) != nil {
		return nil
	}
	return runs
}

// log is for a caller that holds the job's lock.
func (b Book) log(job string, r Runs) {
	runs := append([]Logged{{r.Started, r.Ended, r.Error, r.Cause}}, b.Log(job)...)
	_ = b.write(job, logFile, runs[:min(len(runs), logRuns)]) // the record of the run says why
}
