package jobs

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/internal/lazy"
	"holdfast/internal/system/tomlfile"
	"holdfast/internal/typed"
)

// FileName is the name of the configuration in the home folder.
const FileName = "holdfast.toml"

// ErrNoJob says that the file has no job of a name.
var ErrNoJob = errors.New("no such job")

// ErrEmpty says that the file has no job at all.
var ErrEmpty = errors.New("there is no job; begin one with a line such as [jobs.shop]")

// A name becomes part of tags, units and files, also on disks that ignore case.
var validName = lazy.Regexp(`^[a-z0-9][a-z0-9_-]{0,63}$`)

// EnvConfig is the variable that names another file with jobs.
const EnvConfig = "HOLDFAST_CONFIG"

// Config is a holdfast.toml.
type Config struct {
	File string // absolute
	Jobs []Job  // by name
}

// Load reads a configuration. The error is ErrWritable if another user could have changed it.
func Load(path string) (Config, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return Config{}, err
	}
	data, err := readTrusted(path)
	if err != nil {
		return Config{}, err
	}
	c, err := parse(path, data)
	if errors.Is(err, ErrEmpty) {
		return Config{}, fmt.Errorf("%s: %w", path, err)
	}
	if err != nil {
		return Config{}, FileError{path + ": " + Redact(err.Error()), tomlfile.LineOf(err)}
	}
	return c, nil
}

// FileError is a mistake in a file of jobs. It wraps no error, since the parser's may quote a secret.
type FileError struct {
	text string
	Line int // 0 if it is not known
}

func (e FileError) Error() string { return e.text }

// Select returns the named jobs, or all without names.
func (c Config) Select(names ...string) (chosen []Job, err error) {
	if len(names) == 0 {
		return c.Jobs, nil
	}
	var have []string
	for _, j := range c.Jobs {
		have = append(have, j.Name)
	}
	for _, name := range names {
		i := slices.Index(have, name)
		if i < 0 {
			return nil, fmt.Errorf("%w: %q; %s has %s", ErrNoJob, name, c.File, strings.Join(have, ", "))
		}
		chosen = append(chosen, c.Jobs[i])
	}
	return chosen, nil
}

func parse(file string, data []byte) (Config, error) {
	var top map[string]any
	meta, err := tomlfile.Decode(typed.Text(data), &top)
	if err != nil {
		return Config{}, err
	}
	tables, _ := top["jobs"].(map[string]any)
	if len(tables) == 0 && (top["notify"] == nil || top["jobs"] != nil) { // a guardian's file has only [notify]
		return Config{}, ErrEmpty
	}
	delete(top, "jobs")
	places := map[string]int{}
	for i, k := range meta.Keys() {
		places[k.String()] = i + 1
	}
	shared := section{file: file, found: map[string]Setting{}}
	if err := shared.read("", top); err != nil {
		return Config{}, err
	}
	c := Config{File: file}
	for _, name := range slices.Sorted(maps.Keys(tables)) {
		table, ok := tables[name].(map[string]any)
		if !ok || !validName().MatchString(name) {
			return Config{}, fmt.Errorf("%q is not a job: write [jobs.NAME], with up to 64 small letters, digits, dashes and underscores", name)
		}
		own := section{file: file, job: "jobs." + name + ".", places: places, found: map[string]Setting{}}
		if err := own.read("", table); err != nil {
			return Config{}, err
		}
		j := Job{Name: name, File: file, settings: presets()}
		maps.Copy(j.settings, shared.found)
		maps.Copy(j.settings, own.found)
		if err := j.finish(); err != nil {
			return Config{}, fmt.Errorf("jobs.%s: %w", name, err)
		}
		c.Jobs = append(c.Jobs, j)
	}
	return c, nil
}

func presets() map[string]Setting {
	all := map[string]Setting{}
	for _, k := range keys() {
		if k.preset != "" {
			all[k.name] = Setting{Origin: "default", key: k, values: []string{k.preset}}
		}
	}
	return all
}

// section collects the settings of one job, or those at the top of the file if job is empty.
type section struct {
	file, job string
	places    map[string]int
	found     map[string]Setting
}

func (s section) read(prefix string, table map[string]any) error {
	for _, name := range slices.Sorted(maps.Keys(table)) {
		if inner, ok := table[name].(map[string]any); ok && prefix == "" && slices.Contains([]string{"keep", "log", "notify"}, name) {
			if err := s.read(name+".", inner); err != nil {
				return err
			}
		} else if err := s.add(prefix+name, table[name]); err != nil {
			return fmt.Errorf("%s%s%s: %w", s.job, prefix, name, err)
		}
	}
	return nil
}

func (s section) add(name string, value any) error {
	k, err := keyNamed(strings.ReplaceAll(name, "_", "-")) // node.toml has underscores
	if err != nil {
		return err
	}
	if s.job == "" && !k.shared {
		return errors.New("this key belongs to one job; move it below [jobs.NAME]")
	}
	if _, twice := s.found[k.name]; twice {
		return errors.New("the key is given twice")
	}
	values, err := k.values(value)
	s.found[k.name] = Setting{Origin: s.file + ": " + s.job + name, key: k, values: values, place: s.places[s.job+name]}
	return err
}
