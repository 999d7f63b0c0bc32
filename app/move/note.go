package move

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/vault/local"
	"holdfast/vault/oldvault"
)

// Stage says how far a move has come.
type Stage string

// The stages, in their order.
const (
	Copying   Stage = "copying"   // this machine still uses the old vault
	Switching Stage = "switching" // the copy is accepted; only steps on this machine remain
	Moved     Stage = "moved"
)

// Note is what a move keeps on this machine, so that the next run goes on with it.
type Note struct {
	Stage     Stage     `json:"stage"`
	Name      string    `json:"name"` // of the old vault until the switch, and then of the new one
	Old       ident.CID `json:"old"`
	New       ident.CID `json:"new,omitzero"`
	NewName   string    `json:"new_name"`           // until the switch
	OldName   string    `json:"old_name,omitempty"` // after it
	Leave     []string  `json:"leave,omitempty"`    // see Choose
	Skip      []string  `json:"skip,omitempty"`
	BucketsAt time.Time `json:"buckets_at,omitzero"` // whose state of the buckets is carried; zero for the newest
	AsOf      time.Time `json:"as_of,omitzero"`      // up to which the last run has read an off-site copy
	Number    uint64    `json:"number"`              // of the last transaction in a state that was read back whole
	Height    int64     `json:"height"`              // up to which the new vault's snapshots were read back
	NextLog   uint64    `json:"next_log"`            // before which its buckets' content was
	Result    Result    `json:"result"`              // of the last pass
	Switched  time.Time `json:"switched,omitzero"`

	StatesRead []ident.CID `json:"states_read,omitempty"` // the held states whose copies were read back whole
	oldvault.Progress
}

// notes returns those of all moves on this machine.
func notes(h local.Home) (all []Note, _ error) {
	files, err := os.ReadDir(oldvault.NoteDir(h))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for _, f := range files {
		if !strings.HasSuffix(f.Name(), ".json") {
			continue
		}
		path := filepath.Join(oldvault.NoteDir(h), f.Name())
		n, err := readNote(path)
		if err != nil {
			advice := strings.Join(append([]string{"remove it, and begin the move again"}, Stranded(h, strings.TrimSuffix(f.Name(), ".json"))...), "; ")
			return nil, fmt.Errorf("read %s: %w; %s", path, err, advice)
		}
		all = append(all, n)
	}
	return all, nil
}

func readNote(path string) (n Note, err error) {
	text, err := local.ReadLimited(path, oldvault.NoteLimit)
	if err == nil {
		err = json.Unmarshal(text, &n)
	}
	if err == nil {
		err = errors.Join(local.CheckName(n.Name), local.CheckName(n.NewName))
	}
	if n.Carried == nil && n.Result.Lost > 0 { // an older program noted the number all the same
		n.Number = 0
	}
	return n, err
}

func (m *Move) save() error {
	text, err := json.Marshal(m.Note)
	if err == nil {
		err = linkguard.MkdirAll(oldvault.NoteDir(m.Home), 0o700)
	}
	if err == nil {
		err = atomicfile.WriteFile(filepath.Join(oldvault.NoteDir(m.Home), m.Name+".json"), text, 0o600)
	}
	if err == nil {
		err = atomicfile.SyncDir(m.Home.Dir)
	}
	if err != nil {
		return fmt.Errorf("note the progress of the move: %w", err)
	}
	return nil
}

// freeName returns a name that no vault has: one with a suffix, and if need be with a number.
func freeName(h local.Home, name, suffix string) string {
	stem := oldvault.Stem(name) + suffix
	name = stem
	for n := 2; h.Taken(name); n++ {
		name = fmt.Sprintf("%s-%d", stem, n)
	}
	return name
}

// has reports whether a name is that of a vault on this machine.
func has(h local.Home, name string, vault ident.CID) bool {
	p, err := h.Load(name)
	return err == nil && p.Vault == vault
}

// SourceOf returns the vault from which a finished move on this machine has filled another; zero for none.
func SourceOf(h local.Home, vault ident.CID) oldvault.Source {
	all, _ := notes(h) // a move reports a damaged note
	for _, n := range all {
		if n.Stage == Moved && n.New == vault {
			return n.source(h)
		}
	}
	return oldvault.Source{}
}

// IsFilling reports whether this machine has no vault but the one that an unfinished move from a copy is filling.
func IsFilling(h local.Home) bool {
	all, _ := notes(h)    // a move reports a damaged note
	names, _ := h.Names() // and a folder that cannot be listed
	return slices.ContainsFunc(all, func(n Note) bool {
		return n.Stage != Moved && !slices.ContainsFunc(names, func(name string) bool { return !has(h, name, n.New) })
	})
}
