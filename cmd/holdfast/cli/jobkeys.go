package cli

import (
	"encoding/csv"
	"errors"
	"strings"

	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/typed"
	"holdfast/vault/jobs"
)

// ForJob returns the app for a job's backup or keep rules, with the job's vault and its patience for a lock.
func (a *App) ForJob(j jobs.Job) (*App, error) {
	step := a.ForStep(j.Value("vault"))
	step.Twice, step.Silent = a.Twice, a.Twice
	return step, ReadKey(j, "retry-lock", step.Wait.Set)
}

// ReadKey gives each value of a job's key to set, which is what reads the flag of the same meaning.
func ReadKey(j jobs.Job, key string, set func(text string) error) error {
	for _, text := range j.Values(key) {
		if err := set(text); err != nil {
			return KeyError(key, text, err)
		}
	}
	return nil
}

// KeyError is FlagError for the value of a job's key.
func KeyError(key, text string, err error) error {
	if errors.Is(err, typed.ErrSize) || errors.Is(err, typed.ErrDuration) { // these quote the value themselves
		return exit.Usagef("%s: %v", key, err)
	}
	return exit.Usagef("%s: %q is not valid: %v", key, text, err)
}

// AddTo returns what reads values with commas between them into a list, as the flag library does for --tag and --host.
func AddTo(list *[]string) func(text string) error {
	return func(text string) error {
		values, err := csv.NewReader(strings.NewReader(text)).Read()
		*list = append(*list, values...)
		return err
	}
}
