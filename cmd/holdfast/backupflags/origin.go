package backupflags

import (
	"holdfast/internal/system/workdir"
	"holdfast/vault/jobs"
)

// Origin says where settings were given. The zero value is the command line.
type Origin struct {
	Job *jobs.Job   // nil for the command line
	Dir workdir.Dir // at which relative paths and patterns begin
}

// Name returns what an error calls a setting: its key if the job has it, and otherwise its flag.
func (o Origin) Name(setting string) string {
	if o.Job != nil && o.Job.Has(setting) {
		return setting
	}
	return "--" + setting
}
