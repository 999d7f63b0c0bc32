package jobs

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"holdfast/internal/typed"
)

// tagPrefix and a job's name make the tag of its snapshots.
const tagPrefix = "job:"

// Job is one backup with its hooks, keep rules and notifications. Copies share their settings.
type Job struct {
	Name, File string
	Schedule   Schedule      // zero if it has none
	Timeout    time.Duration // zero for no limit
	Log        LogKeys       // with absolute paths
	settings   map[string]Setting
	baseFlags  []string // see AsBase
}

// Setting is a key's value in force.
type Setting struct {
	Origin string // the flag, variable or place in the file; or "default"
	key    key
	values []string
	place  int // among the file's keys; 0 unless the job's own table has it
}

// Key is the setting's name within its job.
func (s Setting) Key() string { return s.key.name }

// Shown returns the value as a bool, a string or strings, with URLs redacted.
func (s Setting) Shown() any {
	out := []string{}
	for _, v := range s.values {
		out = append(out, Redact(v))
	}
	switch s.key.form {
	case list, words:
		return out
	case boolean:
		return out[0] == "true"
	}
	return out[0]
}

// Settings lists all that has a value.
func (j Job) Settings() (all []Setting) {
	for _, k := range keys() {
		if s, ok := j.settings[k.name]; ok {
			all = append(all, s)
		}
	}
	return all
}

// Override replaces a single value with one from a flag or the environment, unless that is empty.
func (j Job) Override(name, value, origin string) {
	if k, err := keyNamed(name); err == nil && value != "" {
		j.settings[name] = Setting{Origin: origin, key: k, values: []string{value}}
	}
}

// Values returns a key's values, with ~/ expanded in paths, also after the ! of a pattern.
func (j Job) Values(name string) []string {
	s := j.settings[name]
	out := slices.Clone(s.values)
	for i, v := range out {
		if name == "exclude" || name == "iexclude" {
			v = strings.TrimPrefix(v, "!")
		}
		if home, err := os.UserHomeDir(); err == nil && s.key.file && strings.HasPrefix(v+"/", "~/") {
			out[i] = strings.Replace(out[i], "~", home, 1)
		}
	}
	return out
}

// Value returns a key's value; empty if it has none.
func (j Job) Value(name string) string { return strings.Join(j.Values(name), ",") }

// AbsolutePaths returns the values of a key that names paths, as the job's run understands them.
func (j Job) AbsolutePaths(name string) (paths []string) {
	for _, path := range j.Values(name) {
		if !filepath.IsAbs(path) {
			path = filepath.Join(j.Dir(), path)
		}
		paths = append(paths, filepath.Clean(path))
	}
	return paths
}

// Dir is the folder at which the job's relative paths begin, and in which its hooks and its command run.
func (j Job) Dir() string { return filepath.Dir(j.File) }

// finish checks what backup and forget do not check themselves.
func (j *Job) finish() (err error) {
	files, command := j.Value("paths")+j.Value("files-from") != "", j.Value("command") != ""
	switch {
	case files == command:
		return errors.New("give either paths (or files-from) or a command; a dump is a job of its own")
	case command != (j.Value("stdin-name") != ""):
		return errors.New("command and stdin-name, the file name for its output, must be given together")
	case strings.Contains(j.Value("tags"), tagPrefix):
		return errors.New("tags: " + tagPrefix + " is reserved: keep rules find a job's snapshots by it")
	}
	if v := j.Value("schedule"); v != "" {
		if j.Schedule, err = ParseSchedule(v); err != nil {
			return err
		}
	}
	if v := j.Value("timeout"); v != "" {
		if j.Timeout, err = typed.ParseDuration(v, typed.Minutes); err != nil {
			return fmt.Errorf("timeout: %w", err)
		}
	}
	j.Log, err = j.readLogKeys()
	return err
}

// Has reports whether a key is given or has a default. Its list may be empty.
func (j Job) Has(name string) bool {
	_, has := j.settings[name]
	return has
}

// IsOn reports whether a key is true.
func (j Job) IsOn(name string) bool { return j.Value(name) == "true" }

// Tag marks the job's snapshots.
func (j Job) Tag() string { return tagPrefix + j.Name }

// InFileOrder returns those of the keys that the job has, in the order in which they are written.
func (j Job) InFileOrder(names ...string) []string {
	names = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !j.Has(name) })
	slices.SortStableFunc(names, func(a, b string) int { return j.settings[a].place - j.settings[b].place })
	return names
}

// Keeps reports whether the job has keep rules. A keep.group-by counts even with an empty list, which means no grouping.
func (j Job) Keeps() bool {
	return j.Has("keep.group-by") || slices.ContainsFunc(j.Settings(), func(s Setting) bool {
		return strings.HasPrefix(s.Key(), "keep.") && len(s.values) > 0
	})
}
