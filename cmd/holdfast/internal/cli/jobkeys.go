package cli

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/spf13/pflag"

	"holdfast/cmd/holdfast/internal/exit"
	"holdfast/vault/jobs"
)

var flagWord = regexp.MustCompile(`--[a-z][a-z-]*`)

// InJobKeys words a usage error by the keys of a job. The flags that stand for them were never typed.
func InJobKeys(j jobs.Job, err error) error {
	if err == nil || exit.Explain(err).Exit != exit.Usage {
		return err
	}
	keys := map[string]string{"--tag": "tags", "--hold": "keep.hold", "--group-by": "keep.group-by"}
	for _, s := range j.Settings() {
		keys["--"+strings.ReplaceAll(s.Key(), ".", "-")] = s.Key()
	}
	keyOf := func(flag string) string {
		if key, isKey := keys[flag]; isKey {
			return key
		}
		return flag
	}
	text := flagWord.ReplaceAllStringFunc(err.Error(), keyOf)
	if invalid := new(pflag.InvalidValueError); errors.As(err, &invalid) {
		text = fmt.Sprintf("%s: %q is not valid: %v", keyOf("--"+invalid.GetFlag().Name), invalid.GetValue(), invalid.Unwrap())
	}
	if text == err.Error() {
		return err
	}
	return exit.WithHint(errors.New(text), exit.Usage, exit.Explain(err).Hint)
}
