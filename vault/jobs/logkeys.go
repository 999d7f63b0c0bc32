package jobs

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"holdfast/internal/typed"
)

// LogPrefix begins the keys by which a job keeps the log of a database. The job's command then writes the log's base.
const LogPrefix = "log."

// BaseFlags, in the command of a job, stands for the flags that make a dump of MySQL or MariaDB a base.
const BaseFlags = "$" + EnvBaseFlags

// EnvBaseFlags is the variable that has those flags. It is empty in a run that makes no base.
const EnvBaseFlags = "HOLDFAST_BASE_FLAGS"

// The default and the limits of log.every.
const (
	DefaultLogEvery = 5 * time.Second
	leastLogEvery   = time.Second
	mostLogEvery    = time.Minute // an idle server gets a record that often
)

// LogKeys say how the log of a database is read and sent. The zero value is that of a job without a log.
type LogKeys struct {
	Client          string // a shell command that reads SQL
	Folder, KeyFile string
	Every           time.Duration
}

// HasLog reports whether the job keeps the log of a database.
func (j Job) HasLog() bool { return j.Log != LogKeys{} }

// Edits returns the edits that give a job these keys. The zero value removes them.
func (k LogKeys) Edits(job string) []Edit {
	edit := func(name, value string) Edit {
		if value == "" {
			return Edit{Job: job, Key: LogPrefix + name}
		}
		return Edit{Job: job, Key: LogPrefix + name, Values: []string{value}}
	}
	every := ""
	if k.Every != 0 && k.Every != DefaultLogEvery {
		every = k.Every.String()
	}
	return []Edit{edit("client", k.Client), edit("folder", k.Folder), edit("key-file", k.KeyFile), edit("every", every)}
}

// TakesBaseFlags reports whether the job's command is a dump that some flags make a base.
func (j Job) TakesBaseFlags() bool { return strings.Contains(j.Value("command"), EnvBaseFlags) }

func (j Job) readLogKeys() (LogKeys, error) {
	if !slices.ContainsFunc(j.Settings(), func(s Setting) bool { return strings.HasPrefix(s.Key(), LogPrefix) }) {
		return LogKeys{}, nil
	}
	for _, name := range []string{"log.client", "log.folder", "log.key-file", "command"} {
		if j.Value(name) == "" {
			return LogKeys{}, fmt.Errorf("%s is missing; a database's log needs log.client, log.folder, log.key-file, and a command that writes its base", name)
		}
	}
	k := LogKeys{Client: j.Value("log.client"), Folder: j.AbsolutePaths("log.folder")[0], KeyFile: j.AbsolutePaths("log.key-file")[0], Every: DefaultLogEvery}
	if !j.Has("log.every") {
		return k, nil
	}
	var err error
	if k.Every, err = typed.ParseDuration(j.Value("log.every"), typed.Minutes); err != nil {
		return LogKeys{}, fmt.Errorf("log.every: %w", err)
	}
	if k.Every < leastLogEvery || k.Every > mostLogEvery {
		return LogKeys{}, errors.New(`log.every: give a time from "1s" to "60s"`)
	}
	return k, nil
}

// AsBase returns the job for a run that makes a base: its snapshot has one more tag, and its command some flags.
func (j Job) AsBase(tag string, flags []string) Job {
	j.settings = maps.Clone(j.settings)
	j.baseFlags = flags
	tags, _ := keyNamed("tags") // the table has it
	j.settings[tags.name] = Setting{key: tags, values: append(j.Written(tags.name), tag)}
	if !j.Has("small-chunks") { // whole chunks would cost more each night than the day's log
		j.Override("small-chunks", "true", "default")
	}
	return j
}

// Command returns the program and the arguments that a run starts, and the variables that these get.
func (j Job) Command() (words, env []string) {
	for _, word := range j.Values("command") {
		if word == BaseFlags {
			words = append(words, j.baseFlags...)
		} else {
			words = append(words, word)
		}
	}
	return words, []string{EnvBaseFlags + "=" + strings.Join(j.baseFlags, " ")}
}
