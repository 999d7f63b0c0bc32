package jobs

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"

	"holdfast/internal/notify"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/system/tomlfile"
	"holdfast/internal/typed"
)

// Draft is a holdfast.toml that gains tables at its end, or has single keys changed. The rest stays as it was written, with its comments.
type Draft struct {
	Config        // with the additions
	Notify Notify // the table at the top
	text   string
	crlf   bool // the file's lines end as on Windows
}

// Keep are keep rules with holds. The zero value has no rules.
type Keep struct {
	Days    int // for which every snapshot is kept
	Monthly int
}

// NewJob is a job that a Draft can add. Empty fields are left out.
type NewJob struct {
	Name       string   `toml:"-"`
	Vault      string   `toml:"vault,omitempty"`
	Paths      []string `toml:"paths,omitempty"`
	Command    []string `toml:"command,omitempty"`
	StdinName  string   `toml:"stdin-name,omitempty"`
	Exclude    []string `toml:"exclude,omitempty"`
	IgnoreFile string   `toml:"ignore-file,omitempty"`
	Schedule   string   `toml:"schedule,omitempty"`
	Keep       Keep     `toml:"-"`
	Log        LogKeys  `toml:"-"`
}

// OpenDraft reads a configuration, whose path is absolute. The file may be missing, or have only comments.
func OpenDraft(path string) (Draft, error) {
	d := Draft{Config: Config{File: path}}
	data, err := readTrusted(path)
	if errors.Is(err, fs.ErrNotExist) {
		return d, nil
	}
	if err != nil {
		return d, err
	}
	d.crlf = bytes.Contains(data, []byte("\r\n"))
	return d.with(typed.Text(data))
}

// WithJob returns the draft with one more job. It fails unless the job reads back with its paths.
func (d Draft) WithJob(j NewJob) (Draft, error) {
	keys, err := toml.Marshal(j)
	if err != nil {
		return d, err
	}
	if j.Keep != (Keep{}) {
		keys = fmt.Appendf(keys, "keep = { within = \"%dd\", monthly = %d, hold = true }\n", j.Keep.Days, j.Keep.Monthly)
	}
	next, err := d.withTable("jobs."+j.Name, keys)
	if err == nil && j.Log != (LogKeys{}) {
		next, err = next.WithEdits(j.Log.Edits(j.Name)...)
	}
	if err != nil {
		return d, err
	}
	if read, err := next.Select(j.Name); err != nil || !slices.Equal(read[0].Values("paths"), j.Paths) {
		return d, fmt.Errorf("%s cannot hold the paths %q", d.File, j.Paths)
	}
	return next, nil
}

// WithNotify returns the draft with a [notify] table. It fails if there is one.
func (d Draft) WithNotify(c notify.Config) (Draft, error) {
	keys, err := toml.Marshal(c)
	if err != nil {
		return d, err
	}
	return d.withTable("notify", keys)
}

func (d Draft) withTable(name string, keys []byte) (Draft, error) {
	text := d.text
	if text != "" {
		text = strings.TrimSuffix(text, "\n") + "\n\n"
	}
	return d.with(text + "[" + name + "]\n" + string(keys))
}

func (d Draft) with(text string) (_ Draft, err error) {
	d.text = text
	if meta, err := tomlfile.Decode(text, new(map[string]any)); err == nil && len(meta.Keys()) == 0 {
		return d, nil
	}
	file := d.File
	if d.Config, err = parse(file, []byte(text)); err != nil {
		return Draft{}, fmt.Errorf("%s: %s", file, Redact(err.Error()))
	}
	d.Notify, err = sharedIn(file, []byte(text))
	return d, err
}

// Save replaces the file at once. A link stays a link, and the file keeps its owner and mode.
func (d Draft) Save() error {
	path, mode := d.File, fs.FileMode(0o600)
	if target, err := linkguard.EvalSymlinks(path); err == nil { // WriteOwned reports a refused link
		path = target
	}
	if info, err := os.Stat(path); err == nil {
		mode = info.Mode().Perm()
	}
	if d.crlf {
		d.text = strings.ReplaceAll(d.text, "\n", "\r\n")
	}
	if err := atomicfile.WriteOwned(path, []byte(d.text), mode); err != nil {
		return err
	}
	return linkguard.CheckTrusted(d.File)
}
