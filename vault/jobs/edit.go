package jobs

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"holdfast/internal/system/tomlfile"
)

// Edit gives one key of a holdfast.toml new values.
type Edit struct {
	Job    string   // empty for the top of the file
	Key    string   // such as paths or keep.daily
	Values []string // nil removes the key
}

// WithEdits returns the draft with some keys changed. All other keys and all comments stay as they were written.
func (d Draft) WithEdits(edits ...Edit) (_ Draft, err error) {
	text := d.text
	for _, e := range edits {
		if text, err = e.apply(text); err != nil {
			return d, fmt.Errorf("%s: %s: %w", d.File, e.Key, err)
		}
	}
	return d.with(text)
}

func (e Edit) apply(text string) (string, error) {
	k, err := keyNamed(e.Key)
	if err != nil {
		return "", err
	}
	path, one := strings.Split(k.name, "."), strings.Join(e.Values, "")
	if e.Job != "" {
		path = append([]string{"jobs", e.Job}, path...)
	}
	switch n, noNumber := strconv.ParseInt(one, 10, 64); {
	case e.Values == nil:
		return tomlfile.Remove(text, path)
	case k.form == list || k.form == words:
		return tomlfile.Set(text, path, e.Values)
	case k.form == boolean && (one == "true" || one == "false"):
		return tomlfile.Set(text, path, one == "true")
	case noNumber == nil && strings.HasPrefix(k.name, "keep."):
		return tomlfile.Set(text, path, n)
	}
	return tomlfile.Set(text, path, one)
}

// Written returns a key's values as the file has them, without ~/ expanded.
func (j Job) Written(name string) []string { return slices.Clone(j.settings[name].values) }

// HasOwnRoutes reports whether the job's own table says anything about alarms, apart from a monitor's URLs.
func (j Job) HasOwnRoutes() bool {
	return slices.ContainsFunc(j.Settings(), func(s Setting) bool {
		return s.place > 0 && s.key.shared && strings.HasPrefix(s.key.name, "notify.")
	})
}
