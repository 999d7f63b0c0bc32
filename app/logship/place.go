package logship

import (
	"encoding/json"
	"fmt"
	"hash/crc32"
	"path/filepath"

	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/snapshot/dblog"
)

const (
	placeFile = "log-place.json"
	noteFile  = "log-base.json"
)

// place is where the service goes on after a restart. Any earlier one is as safe as the newest: the chain forks there.
type place struct {
	Database, Host, Vault string
	Folder                string // for the job

	Chain   savedChain `json:",omitzero"`
	History history
}

// baseNote is what a base's job leaves for the service.
type baseNote struct {
	Chain  string // the ID of the one that there was before the job's switch
	Server dblog.Server
	Base   dblog.Base
	// End is the log's position after the base. The probe tells if the server was set back since, while no service ran.
	End   dblog.Position
	Probe probe
}

func (n baseNote) isFor(c *chain) bool { return n.Chain == c.ID && n.Server == c.Server }

// checked is a file's content with its checksum. A flipped bit in a place would join two logs, or name a wrong base.
type checked struct {
	Value json.RawMessage
	CRC   uint32
}

// load returns the zero value for a file that is missing or damaged. That only costs a new base.
func load[T place | baseNote](dir, name string) T {
	var zero, value T
	var c checked
	text, err := linkguard.ReadFile(filepath.Join(dir, name))
	if err != nil || json.Unmarshal(text, &c) != nil {
		return zero
	}
	if c.CRC != crc32.ChecksumIEEE(c.Value) || json.Unmarshal(c.Value, &value) != nil {
		return zero
	}
	return value
}

func save[T place | baseNote](dir, name string, value T) error {
	content, err := json.Marshal(value)
	if err != nil {
		return err
	}
	text, err := json.Marshal(checked{content, crc32.ChecksumIEEE(content)})
	if err != nil {
		return err
	}
	if err := atomicfile.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	return atomicfile.WriteFile(filepath.Join(dir, name), text, 0o600)
}

func readNote(dir string) baseNote { return load[baseNote](dir, noteFile) }

func (f *follower) loadPlace() {
	p := load[place](f.Dir, placeFile)
	if p.Database != f.Database || p.Vault != f.Vault {
		return
	}
	f.history = p.History
	if p.Chain.ID != "" && p.Host == f.Host {
		f.chain = resumeChain(p.Chain)
	}
}

// savePlace reports its failure in the status. The records go on without it.
func (f *follower) savePlace() {
	f.saving.Lock()
	defer f.saving.Unlock()
	f.mu.Lock()
	p := place{Database: f.Database, Host: f.Host, Vault: f.Vault, Folder: f.Folder, History: f.history}
	if f.chain != nil {
		p.Chain = f.chain.savedChain
	}
	f.mu.Unlock()
	err := save(f.Dir, placeFile, p)
	if err != nil {
		err = fmt.Errorf("save the place in the log: %w", err)
	}
	f.setFault(savingPlace, err)
}
