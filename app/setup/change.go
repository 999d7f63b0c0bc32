package setup

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"holdfast/snapshot/retention"
	"holdfast/vault/jobs"
	"holdfast/vault/local"
)

// ErrLogin refuses to send a stored password to a server that it was not given for.
var ErrLogin = errors.New("another mail server or login needs its password again")

// ErrMixedPaths refuses to remove a path whose last snapshots would then expire.
var ErrMixedPaths = errors.New("the last backups of a removed path would expire, because keep.group-by lacks paths; add paths to it first")

// MixesPaths reports whether a job's keep rules let snapshots of other paths displace each other.
func MixesPaths(j jobs.Job) bool {
	by, _ := retention.ParseGrouping(j.Value("keep.group-by")) // the check of the job reports that
	return by.AnyPaths && slices.ContainsFunc(j.Settings(), func(s jobs.Setting) bool { return s.Key() == "keep.group-by" })
}

// Change is what an owner changes in a job. It cannot name a command or a hook. The zero value changes nothing.
type Change struct {
	Add, Remove      []string // absolute paths
	Exclude, Include []string // patterns that the job gains and loses; see Exclusions
	IgnoreFile       *string  // nil leaves the name as it is, and an empty one turns ignore files off
	WithoutDump      []string // absolute folders of database servers that need no dump
	SmallChunks      string   // true or false; empty leaves it as it is
	Schedule         string
	Keep             map[string]string // by rule, such as daily; an empty value removes the rule

	// The route. Nil leaves a key as it is, and an empty value clears it. Mail has commas between its addresses.
	Mail, Webhook, SMTP, SMTPUser, PasswordFile *string
}

// Apply returns a draft in which a job is changed, and that job.
func (c Change) Apply(d jobs.Draft, name string, h local.Home) (jobs.Draft, jobs.Job, error) {
	found, err := d.Select(name)
	if err != nil {
		return d, jobs.Job{}, err
	}
	j := found[0]
	paths, badPath := c.pathEdits(j, h)
	route, badRoute := c.routeEdits(j)
	if err := cmp.Or(badPath, badRoute); err != nil {
		return d, j, err
	}
	edits := slices.Concat(paths, route, c.ignoreFileEdits(j), c.smallChunksEdits(j))
	if more := slices.DeleteFunc(slices.Clone(c.WithoutDump), func(dir string) bool { return GoesWithoutDump(j, dir) }); len(more) > 0 {
		edits = append(edits, jobs.Edit{Job: name, Key: keyWithoutDump, Values: append(j.Written(keyWithoutDump), more...)})
	}
	if c.Schedule != "" && c.Schedule != j.Value("schedule") {
		edits = append(edits, jobs.Edit{Job: name, Key: "schedule", Values: []string{c.Schedule}})
	}
	for _, rule := range slices.Sorted(maps.Keys(c.Keep)) {
		e := jobs.Edit{Job: name, Key: "keep." + rule}
		if c.Keep[rule] != "" {
			e.Values = []string{c.Keep[rule]}
		}
		edits = append(edits, e)
	}
	if d, err = d.WithEdits(edits...); err != nil {
		return d, j, err
	}
	found, _ = d.Select(name) // no edit removes a job
	if len(c.Remove) > 0 && MixesPaths(found[0]) {
		return d, j, ErrMixedPaths
	}
	return d, found[0], nil
}

// pathEdits also leaves out holdfast's own folders where a new path holds them, as setup does.
func (c Change) pathEdits(j jobs.Job, h local.Home) ([]jobs.Edit, error) {
	if len(c.Add)+len(c.Remove) == 0 {
		return c.excludeEdits(j, h, nil)
	}
	written, whole := j.Written("paths"), SourcesOfJob(j).Paths
	for _, path := range c.Remove {
		i := slices.Index(whole, path)
		if i < 0 {
			return nil, fmt.Errorf("job %s does not list %s", j.Name, path)
		}
		written, whole = slices.Delete(written, i, i+1), slices.Delete(whole, i, i+1)
	}
	unlisted := slices.DeleteFunc(slices.Clone(c.Add), func(path string) bool { return slices.Contains(whole, path) })
	added, err := SourcesOf(unlisted, OwnFolders(h))
	for _, kit := range LastKit(h).Files() {
		err = cmp.Or(err, added.CheckKit(kit))
	}
	exclusions, badPattern := c.excludeEdits(j, h, added.Exclude)
	return append([]jobs.Edit{{Job: j.Name, Key: "paths", Values: append(written, added.Paths...)}}, exclusions...), cmp.Or(err, badPattern)
}

// routeEdits changes the job's own table if it has routes, and else the one that all jobs, drills and gateways share.
func (c Change) routeEdits(j jobs.Job) (edits []jobs.Edit, _ error) {
	differs := func(key string, value *string) bool { return value != nil && *value != j.Value("notify."+key) }
	if (differs("smtp", c.SMTP) || differs("smtp-user", c.SMTPUser)) && c.PasswordFile == nil && j.Notify().PasswordFile != "" {
		return nil, ErrLogin
	}
	values := map[string]*string{
		"mail": c.Mail, "webhook": c.Webhook, "smtp": c.SMTP, "smtp-user": c.SMTPUser, "smtp-password-file": c.PasswordFile,
	}
	if differs("webhook", c.Webhook) { // the secret belongs to the earlier robot
		values["webhook-secret-file"] = new("")
	}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		if !differs(key, values[key]) {
			continue
		}
		e := jobs.Edit{Key: "notify." + key, Values: []string{*values[key]}}
		if key == "mail" {
			e.Values = append([]string{}, strings.FieldsFunc(*values[key], func(r rune) bool { return r == ',' })...)
		}
		if j.HasOwnRoutes() { // an empty value there hides the shared one
			e.Job = j.Name
		} else if *values[key] == "" {
			e.Values = nil
		}
		edits = append(edits, e)
	}
	return edits, nil
}
