package resume

import (
	"context"
	"os"
	"path"
	"path/filepath"
	"slices"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/recovery/settings"
	"holdfast/snapshot"
	"holdfast/vault/local"
)

const (
	folder      = "recovered"
	recordLimit = 64 << 20
)

// Book is this machine's record for the vault of one name. The name outlasts a move.
type Book struct {
	Home  local.Home
	Vault string
}

// Record is what a Book holds. Without a file it is zero.
type Record struct {
	Machines []Lost `json:"machines,omitempty"`
	// Dumps has the last size of each lost machine's stream, until this machine has stored one of that name.
	Dumps map[string]int64 `json:"dumps,omitempty"`
	// Unread says that the vault could not be asked, so that the next setup has to.
	Unread bool `json:"unread,omitempty"`
}

// Lost is a machine that this one may have replaced.
type Lost struct {
	settings.Machine
	Replaced  bool     `json:"replaced,omitempty"`  // the owner has said that it is gone for good
	Recovered bool     `json:"recovered,omitempty"` // this machine has recovered the vault's data, and has not merely joined
	Done      []string `json:"done,omitempty"`      // the IDs of the items that are resumed or declined
	File      string   `json:"file,omitempty"`      // that was written for a review
}

// IsGone reports whether this machine may take over its work.
func (l Lost) IsGone() bool { return l.Replaced || l.Revoked }

// Dir returns the folder of a home that has the records, and the files for a review. The owner writes secrets into those.
func Dir(h local.Home) string { return filepath.Join(h.Dir, folder) }

// Any reports whether a machine has ever found another's settings.
func Any(h local.Home) bool {
	_, err := os.Stat(Dir(h))
	return err == nil
}

func (b Book) file() string { return filepath.Join(Dir(b.Home), b.Vault+".json") }

func (b Book) stored() atomicfile.JSONFile {
	return atomicfile.JSONFile{Path: b.file(), Limit: recordLimit, OnDamage: atomicfile.IgnoreDamage}
}

// Load reads the record.
func (b Book) Load() (Record, error) {
	return atomicfile.LoadJSON[Record](b.stored())
}

// Update changes the record. One that cannot be read is begun anew.
func (b Book) Update(change func(*Record)) error {
	if err := linkguard.MkdirAll(Dir(b.Home), 0o700); err != nil {
		return err
	}
	_, err := atomicfile.UpdateJSON(context.Background(), b.stored(), change) // without a lock, nothing waits
	return err
}

// Remember replaces the machines of the record. What the owner has said about one stays, unless its settings differ.
// A dump that has been stored or accepted does not wait again.
func (b Book) Remember(found []settings.Machine) error {
	return b.Update(func(r *Record) {
		before, accepted := r.Machines, r.acceptedDumps()
		*r = Record{Dumps: map[string]int64{}}
		var sources []settings.Source
		for _, m := range found {
			l := Lost{Machine: withPatterns(m)}
			if i := slices.IndexFunc(before, func(old Lost) bool { return old.Device == m.Device && old.Host == m.Host }); i >= 0 {
				l.Replaced, l.Recovered = before[i].Replaced, before[i].Recovered
				if before[i].Changed.Equal(m.Changed) {
					l.Done, l.File = before[i].Done, before[i].File
				}
			}
			r.Machines = append(r.Machines, l)
			sources = append(sources, m.Sources...)
		}
		r.addDumps(sources)
		for _, name := range accepted {
			delete(r.Dumps, name)
		}
	})
}

// acceptedDumps returns the names of the lost machines' streams that are no longer guarded.
func (r *Record) acceptedDumps() (names []string) {
	for _, l := range r.Machines {
		for _, s := range l.Sources {
			if _, waits := r.Dumps[dumpName(s.Stream)]; s.Stream != "" && !waits {
				names = append(names, dumpName(s.Stream))
			}
		}
	}
	return names
}

// addDumps keeps the size of the newest stream of each name.
func (r *Record) addDumps(sources []settings.Source) {
	for _, s := range slices.SortedFunc(slices.Values(sources), func(a, b settings.Source) int { return a.Time.Compare(b.Time) }) {
		if s.Stream != "" {
			r.Dumps[dumpName(s.Stream)] = s.Bytes
		}
	}
}

func dumpName(stream string) string { return path.Clean("/" + stream) }

// withPatterns puts the patterns of each job's last snapshot in the place of its files of patterns, which may be lost.
func withPatterns(m settings.Machine) settings.Machine {
	m.Jobs = slices.Clone(m.Jobs)
	for i, j := range m.Jobs {
		if last, ran := m.SourceOf(j.Name); ran && j.Keys.Values("exclude-file") != nil {
			m.Jobs[i].Keys = j.Keys.Without("exclude-file").With("exclude", Union(last.Exclude, j.Keys.Values("exclude"))...)
		}
	}
	return m
}

// Union returns a list with those values of another that it lacks.
func Union(list, more []string) []string {
	return append(slices.Clone(list), slices.DeleteFunc(slices.Clone(more), func(v string) bool { return slices.Contains(list, v) })...)
}

// Travelling returns the item that this machine's snapshots are to carry, and the settings that are in it.
// After an error the item is nil, so that the last settings that could be read stay the newest.
func (b Book) Travelling() (snapshot.Settings, settings.Settings, error) {
	here, err := settings.Collect(b.Home, b.Vault)
	if err != nil {
		return nil, here, err
	}
	r, _ := b.Load() // without it, a later machine is offered more than it needs
	for _, l := range r.Machines {
		if l.IsGone() && !l.Device.IsZero() && len(l.Open(here)) == 0 {
			here.Succeeds = slices.Concat(here.Succeeds, l.Succeeds, []ident.PublicKey{l.Device})
		}
	}
	here.Vault = b.Vault
	return settings.Encode(here)
}
