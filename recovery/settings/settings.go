package settings

import (
	"slices"
	"strings"

	"holdfast/internal/ident"
)

// Settings are what one machine does for one vault.
type Settings struct {
	Jobs       []Job       `cbor:"jobs,omitempty"`
	Notify     Keys        `cbor:"notify,omitempty"` // the routes of all jobs
	Copies     []Copy      `cbor:"copies,omitempty"`
	AccessKeys []AccessKey `cbor:"access_keys,omitempty"`
	// Omitted counts the jobs, routes, copies and access keys that did not fit.
	Omitted int64 `cbor:"omitted,omitempty"`
	// Succeeds are the lost devices whose settings this machine has resumed or declined, to the last item.
	Succeeds []ident.PublicKey `cbor:"succeeds,omitempty"`
	// Vault is what the machine calls the vault. It only travels along with other settings, and may be no valid name.
	Vault string `cbor:"vault,omitempty" json:"-"`
}

// Job is a job of holdfast.toml, with absolute paths and without its vault.
type Job struct {
	Name string `cbor:"name"`
	Keys Keys   `cbor:"keys"`
	// Later has what was stored apart. Decode moves it to Keys.
	Later Keys `cbor:"later_keys,omitempty"`
}

// Key is a key of holdfast.toml, such as paths, keep.daily or notify.webhook.
type Key struct {
	Name   string   `cbor:"name"`
	Values []string `cbor:"values,omitempty"`
	// Withheld says that the value may hold a secret, and has stayed behind. Values then has at most a reminder:
	// the name of a program, or the scheme and host of a URL.
	Withheld bool `cbor:"withheld,omitempty"`
}

// Keys are the keys of one table.
type Keys []Key

// Copy is an off-site copy, without its key.
type Copy struct {
	ID           string `cbor:"id,omitempty"` // recognizes a disk at another mount point
	Address      string `cbor:"address"`
	Locked       bool   `cbor:"locked,omitempty"`
	Upload       int64  `cbor:"upload,omitempty"`        // limit in bytes per second
	OverdueAfter int64  `cbor:"overdue_after,omitempty"` // seconds
	Name         string `cbor:"name,omitempty"`          // that the owner has given to a friend
}

// AccessKey is an S3 access key, without its ID and its secret.
type AccessKey struct {
	Name           string   `cbor:"name"`
	Rights         []string `cbor:"rights,omitempty"`
	CreateBuckets  bool     `cbor:"create_buckets,omitempty"`
	NoDerivedLocks bool     `cbor:"no_derived_locks,omitempty"`
}

// IsZero reports whether there is nothing to tell.
func (s Settings) IsZero() bool { return s.items()+len(s.Succeeds) == 0 && s.Omitted == 0 }

func (s Settings) items() int {
	return len(s.Jobs) + min(1, len(s.Notify)) + len(s.Copies) + len(s.AccessKeys)
}

// Find returns the key of a name.
func (all Keys) Find(name string) (k Key, found bool) {
	if i := slices.IndexFunc(all, func(k Key) bool { return k.Name == name }); i >= 0 {
		return all[i], true
	}
	return k, false
}

// Values returns a key's values; none if it is absent or withheld.
func (all Keys) Values(name string) []string {
	if k, _ := all.Find(name); !k.Withheld {
		return k.Values
	}
	return nil
}

// Without returns a copy that lacks some keys.
func (all Keys) Without(names ...string) Keys {
	return slices.DeleteFunc(slices.Clone(all), func(k Key) bool { return slices.Contains(names, k.Name) })
}

// With returns a copy in which a key has some values. Without values, it lacks the key.
func (all Keys) With(name string, values ...string) Keys {
	i := slices.IndexFunc(all, func(k Key) bool { return k.Name == name })
	switch {
	case len(values) == 0:
		return all.Without(name)
	case i < 0:
		return append(slices.Clone(all), Key{Name: name, Values: values})
	}
	return slices.Replace(slices.Clone(all), i, i+1, Key{Name: name, Values: values})
}

// Paths returns the files and folders that the job backs up.
func (j Job) Paths() []string { return j.Keys.Values("paths") }

// Stream returns the file name of the job's dump; empty for a job of paths.
func (j Job) Stream() string { return strings.Join(j.Keys.Values("stdin-name"), "") }

// logKey stands for all keys of a database's log, and has no value. They fit only the lost server and its gateway.
const logKey = "log.client"

// HasLog reports whether the job has kept the log of a database. Only setup --continuous makes such a job again.
func (j Job) HasLog() bool {
	_, has := j.Keys.Find(logKey)
	return has
}

// Dump returns the server whose dump the job stores, if its command is one that setup writes.
func (j Job) Dump() (d Dump, generated bool) { return DumpOf(j.Keys.Values("command")) }

// RoutePrefix begins the names of the keys that say who is told.
const RoutePrefix = "notify."

// IsRoute reports whether the key says who is told.
func (k Key) IsRoute() bool { return strings.HasPrefix(k.Name, RoutePrefix) }
