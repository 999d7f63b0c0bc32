package setup

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/internal/system/subpath"
	"holdfast/snapshot"
	"holdfast/vault/jobs"
	"holdfast/vault/local"
)

// Exclusions checks patterns as they were typed. A job runs in another folder, so one that begins with ./ or ../ becomes absolute.
func Exclusions(typed []string) (patterns []string, err error) {
	for _, pattern := range typed {
		if strings.TrimSpace(pattern) == "" {
			return nil, errors.New("a pattern is empty (is a shell variable not set?)")
		}
		if first, _, _ := strings.Cut(filepath.ToSlash(pattern), "/"); first == "." || first == ".." {
			if pattern, err = filepath.Abs(pattern); err != nil {
				return nil, err
			}
		}
		if !slices.Contains(patterns, pattern) {
			patterns = append(patterns, pattern)
		}
	}
	_, err = snapshot.Excluding(patterns, nil)
	return patterns, err
}

// ChosenExclusions returns a job's patterns as the file has them, without those of holdfast's own folders.
func ChosenExclusions(j jobs.Job, h local.Home) (patterns []string) {
	own, values := ownIn(j, h), j.Values("exclude")
	for i, written := range j.Written("exclude") {
		if !slices.Contains(own, values[i]) {
			patterns = append(patterns, written)
		}
	}
	return patterns
}

// ownIn returns holdfast's own folders within a job's paths, spelled as the job leaves them out.
func ownIn(j jobs.Job, h local.Home) (inner []string) {
	for _, path := range SourcesOfJob(j).Paths {
		for _, dir := range OwnFolders(h) {
			if spelled, ok := subpath.Within(path, dir); ok {
				inner = append(inner, spelled)
			}
		}
	}
	return inner
}

// excludeEdits changes a job's patterns. Own are holdfast's folders in the paths that are added.
func (c Change) excludeEdits(j jobs.Job, h local.Home, own []string) ([]jobs.Edit, error) {
	written, values := j.Written("exclude"), slices.Clone(j.Values("exclude"))
	for _, pattern := range c.Include {
		i := max(slices.Index(written, pattern), slices.Index(values, pattern))
		if i < 0 {
			return nil, fmt.Errorf("job %s does not exclude %s", j.Name, pattern)
		}
		if slices.Contains(ownIn(j, h), values[i]) {
			return nil, fmt.Errorf("%s is holdfast's own folder, and is never backed up", pattern)
		}
		written, values = slices.Delete(written, i, i+1), slices.Delete(values, i, i+1)
	}
	for _, kit := range LastKit(h).Files() {
		if err := (Sources{SourcesOfJob(j).Paths, values}).CheckKit(kit); err != nil && len(c.Include) > 0 {
			return nil, err
		}
	}
	for _, pattern := range slices.Concat(own, c.Exclude) {
		if !slices.Contains(values, pattern) && !slices.Contains(written, pattern) {
			written = append(written, pattern)
		}
	}
	if slices.Equal(written, j.Written("exclude")) {
		return nil, nil
	}
	return []jobs.Edit{{Job: j.Name, Key: "exclude", Values: append([]string{}, written...)}}, nil
}

func (c Change) ignoreFileEdits(j jobs.Job) []jobs.Edit {
	switch {
	case c.IgnoreFile == nil || *c.IgnoreFile == j.Value("ignore-file"):
		return nil
	case *c.IgnoreFile == "":
		return []jobs.Edit{{Job: j.Name, Key: "ignore-file"}}
	}
	return []jobs.Edit{{Job: j.Name, Key: "ignore-file", Values: []string{*c.IgnoreFile}}}
}
