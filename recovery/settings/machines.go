package settings

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"holdfast/internal/ident"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
	"holdfast/vault/jobs"
	"holdfast/vault/local"
)

// Machine is what a vault knows of the work of one device. Whoever had the device's key may have written all of it.
type Machine struct {
	// Device made the snapshots. After a move, it is a device of the earlier vault.
	Device  ident.PublicKey `json:",omitzero"`
	Host    string
	Last    time.Time // of its newest snapshot or bucket commit
	Changed time.Time // since when its settings have been these; zero if it is Drafted
	Revoked bool
	// Drafted says that no readable settings were found. Jobs then has what the snapshots show: names, paths and exclusions.
	Drafted bool
	Settings
	Sources []Source
	// Former are the machines that this one claims to have succeeded.
	Former []Machine `json:"-"`
}

// Source is the newest complete snapshot of one job, or of paths or a stream that no job stores.
type Source struct {
	Job               string   // empty for a plain backup
	Paths             []string // none for a stream
	Stream            string   // its file name
	Bytes             int64
	Files             int64  `json:",omitempty"`
	Original          string `json:",omitempty"` // as catalog.Snapshot.Original
	Exclude, IExclude []string
	IgnoreFile        string `json:",omitempty"`
	Time              time.Time
}

// stillRuns is how much older than a machine's last snapshot that of a job may be, if the job is to be drafted.
const stillRuns = 35 * 24 * time.Hour

// origin keeps apart what one device has carried for others. No device can thus displace another's settings.
type origin struct {
	carrier, device ident.PublicKey
	via             string
}

func originOf(s catalog.Snapshot) origin {
	o := origin{carrier: s.Link.Entry.Lane, device: s.Link.Entry.Lane}
	if c := s.Info.Carried; c != nil {
		o.device, o.via = cmp.Or(c.Lane, o.device), c.Via
	}
	return o
}

// DeviceOf returns the device that has made a snapshot, also if another has carried it here.
func DeviceOf(s catalog.Snapshot) ident.PublicKey { return originOf(s).device }

// Machines returns the newest settings of each device among some snapshots and bucket commits, the last active device first.
// It leaves out the devices that another has succeeded.
func Machines(all []catalog.Snapshot) (found []Machine) {
	byOrigin := map[origin][]catalog.Snapshot{}
	for _, s := range catalog.InOrder(all) {
		if s.Open && !s.Info.Object.Defined() && !s.Link.IsTagRecord() {
			byOrigin[originOf(s)] = append(byOrigin[originOf(s)], s)
		}
	}
	succeeded := map[ident.PublicKey]time.Time{}
	for o, snaps := range byOrigin {
		if _, speaksForItself := byOrigin[origin{carrier: o.device, device: o.device}]; speaksForItself && o.carrier != o.device {
			continue
		}
		m := machineOf(snaps)
		if m.Device = o.device; o.via != "" {
			m.Device = ident.PublicKey{}
		}
		for _, d := range m.Succeeds {
			if m.Last.After(succeeded[d]) && d != m.Device {
				succeeded[d] = m.Last
			}
		}
		found = append(found, m)
	}
	every := slices.Clone(found)
	for i, m := range found {
		for _, other := range every {
			if slices.Contains(m.Succeeds, other.Device) {
				found[i].Former = append(found[i].Former, other)
			}
		}
	}
	found = slices.DeleteFunc(found, func(m Machine) bool { return succeeded[m.Device].After(m.Last) })
	slices.SortFunc(found, func(a, b Machine) int {
		return cmp.Or(b.Last.Compare(a.Last), strings.Compare(a.Device.String(), b.Device.String()), strings.Compare(a.Host, b.Host))
	})
	return found
}

// machineOf takes one device's snapshots, oldest first.
func machineOf(snaps []catalog.Snapshot) Machine {
	newest := snaps[len(snaps)-1]
	m := Machine{Host: cmp.Or(newest.Info.Host, newest.Device), Last: newest.When(), Drafted: true, Sources: sourcesOf(snaps)}
	var item []byte
	for _, s := range slices.Backward(snaps) {
		if s.Info.Settings.IsZero() {
			continue
		}
		if m.Drafted {
			read, err := Decode(s.Info.Settings)
			if err != nil {
				continue
			}
			m.Settings, m.Drafted, item = read, false, s.Info.Settings
		}
		if !slices.Equal(item, s.Info.Settings) && !m.hasWorkOf(s.Info.Settings) {
			break
		}
		item, m.Changed = s.Info.Settings, s.When()
	}
	if m.Drafted || m.Omitted > 0 {
		m.draftJobs()
	}
	return m
}

// hasWorkOf reports whether an item has the same settings, whatever it calls the vault.
func (s Settings) hasWorkOf(item snapshot.Settings) bool {
	other, err := Decode(item)
	other.Vault = s.Vault
	return err == nil && reflect.DeepEqual(s, other)
}

// VaultName returns what the machines have called the vault; empty if none says so. The last active machine with
// jobs decides, since a gateway often has a name of its own. A revoked machine has no say.
func VaultName(all []Machine) (name string) {
	for _, m := range all {
		if m.Revoked || local.CheckName(m.Vault) != nil {
			continue
		}
		if len(m.Jobs) > 0 {
			return m.Vault
		}
		name = cmp.Or(name, m.Vault)
	}
	return name
}

func sourcesOf(snaps []catalog.Snapshot) (all []Source) {
	newest := map[string]Source{}
	for _, s := range snaps {
		if s.Info.Partial || s.Forgotten || len(s.Info.Paths) == 0 {
			continue
		}
		source := SourceIn(s)
		newest[cmp.Or(source.Job, "/"+source.Stream+"\x00"+strings.Join(source.Paths, "\x00"))] = source
	}
	for _, name := range slices.Sorted(maps.Keys(newest)) {
		all = append(all, newest[name])
	}
	return all
}

// SourceIn says what a snapshot has stored.
func SourceIn(s catalog.Snapshot) Source {
	info := s.Info
	source := Source{Paths: catalog.Texts(info.Paths), Bytes: info.Stats.Bytes, Files: info.Stats.Files, Original: s.Original(), Time: s.When()}
	for _, tag := range info.Tags {
		if name, ok := jobs.NameInTag(tag); ok {
			source.Job = name
		}
	}
	if o := info.Omitted; o != nil {
		source.Exclude, source.IExclude = catalog.Texts(o.Exclude), catalog.Texts(o.IExclude)
		source.IgnoreFile = string(o.IgnoreName)
	}
	isStream := len(source.Paths) == 1 && info.Omitted == nil && info.Stats.Files == 1
	if isStream {
		source.Paths, source.Stream = nil, strings.TrimPrefix(source.Paths[0], "/")
	}
	return source
}

// draftJobs adds the jobs that have made snapshots lately, and that the settings lack.
func (m *Machine) draftJobs() {
	for _, s := range m.Sources {
		known := slices.ContainsFunc(m.Jobs, func(j Job) bool { return j.Name == s.Job })
		if s.Job == "" || known || m.Last.Sub(s.Time) > stillRuns || len(m.Jobs) == maxJobs {
			continue
		}
		keys := Keys{}.With("paths", s.Paths...).With("exclude", s.Exclude...).With("iexclude", s.IExclude...)
		if s.IgnoreFile != "" {
			keys = keys.With("ignore-file", s.IgnoreFile)
		}
		if s.Stream != "" {
			keys = Keys{{Name: "command", Withheld: true}}.With("stdin-name", s.Stream)
		}
		m.Jobs = append(m.Jobs, Job{Name: s.Job, Keys: keys})
	}
}

// SourceOf returns the newest snapshot of a job.
func (m Machine) SourceOf(job string) (s Source, found bool) {
	if i := slices.IndexFunc(m.Sources, func(s Source) bool { return s.Job == job }); i >= 0 {
		return m.Sources[i], true
	}
	return s, false
}
