package unattended

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"

	"github.com/spf13/pflag"

	"holdfast/cmd/holdfast/cli"
	"holdfast/vault/jobs"
)

// ConfigFlag adds --config, which names the file with the jobs.
func ConfigFlag(fl *pflag.FlagSet, file *string) {
	fl.StringVar(file, "config", "", "file with the jobs (default: $"+EnvConfig+", or "+jobs.FileName+" in holdfast's home folder)")
}

// JobFiles are the configuration's path and the records of its jobs.
type JobFiles struct {
	Config string
	Book   jobs.Book
}

// FindJobs takes the value of --config. It also makes the home folder absolute for this process and its hooks: a job
// runs in its file's folder.
func FindJobs(named string) (JobFiles, error) {
	h, err := cli.Home()
	if err != nil {
		return JobFiles{}, err
	}
	path := cmp.Or(named, os.Getenv(EnvConfig), filepath.Join(h.Dir, jobs.FileName))
	return JobFiles{cli.Absolute(path), jobs.OpenBook(cli.Absolute(h.Dir))},
		errors.Join(os.Setenv(cli.EnvHome, cli.Absolute(h.Dir)), os.Setenv(cli.EnvCache, cli.Absolute(h.Cache)))
}
