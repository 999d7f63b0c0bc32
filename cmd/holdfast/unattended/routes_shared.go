package unattended

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"

	"holdfast/cmd/holdfast/cli"
	"holdfast/vault/jobs"
)

// NamedFile returns the file that the value of --config or the environment names; empty for the default.
func NamedFile(flag string) string { return cli.Absolute(cmp.Or(flag, os.Getenv(EnvConfig))) }

// Shared returns the [notify] table at the top of that file. With an error it is the last readable one. The default
// file may be missing.
func Shared(flag string) (jobs.Setup, error) {
	h, err := cli.Home()
	if err != nil {
		return jobs.Setup{}, err
	}
	s, err := jobs.OpenBook(cli.Absolute(h.Dir)).Shared(cmp.Or(NamedFile(flag), cli.Absolute(filepath.Join(h.Dir, jobs.FileName))))
	if NamedFile(flag) == "" && errors.Is(err, os.ErrNotExist) {
		err = nil
	}
	return s, err
}
