package jobs

import "strings"

// This file holds what another machine needs to know of a job's keys, to take the job over.

// IsOwn reports whether the job's own table has the setting.
func (s Setting) IsOwn() bool { return s.place > 0 }

// IsDefault reports whether no one has given the setting.
func (s Setting) IsDefault() bool { return s.Origin == "default" }

// IsCommand reports whether the setting is run.
func (s Setting) IsCommand() bool { return TakesCommand(s.key.name) }

// TakesCommand reports whether a key's value is run.
func TakesCommand(name string) bool {
	k, err := keyNamed(name)
	return err == nil && k.runs
}

// IsURL reports whether the setting is a URL, which may hold a secret.
func (s Setting) IsURL() bool { return s.key.form == address }

// NamesFiles reports whether each of the setting's values is one path.
func (s Setting) NamesFiles() bool { return s.key.file && !s.key.compound }

// TakesList reports whether a key's values are written as a list.
func TakesList(name string) bool {
	k, err := keyNamed(name)
	return err == nil && (k.form == list || k.form == words)
}

// TakesBoolean reports whether a key's value is true or false.
func TakesBoolean(name string) bool {
	k, err := keyNamed(name)
	return err == nil && k.form == boolean
}

// WithTable is WithEdits for a job that the draft lacks, or for a [notify] table that it lacks if job is empty.
func (d Draft) WithTable(job string, edits ...Edit) (Draft, error) {
	name := "notify"
	if job != "" {
		name = "jobs." + job
	}
	if d.text != "" {
		d.text = strings.TrimSuffix(d.text, "\n") + "\n\n"
	}
	d.text += "[" + name + "]\n"
	return d.WithEdits(edits...)
}

// ValidName reports whether a job can have a name.
func ValidName(name string) bool { return validName().MatchString(name) }

// NameInTag returns the job whose snapshots have a tag.
func NameInTag(tag string) (name string, ok bool) {
	name, ok = strings.CutPrefix(tag, tagPrefix)
	return name, ok && ValidName(name)
}
