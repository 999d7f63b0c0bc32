package nodeconfig

import "sync"

// VolumeList is what node.toml says of volumes, while the node runs: an operator may
// change it meanwhile, and each change is on disk before it holds. The other keys are
// read when the node starts, and not here.
type VolumeList struct {
	dir string

	mu     sync.Mutex
	config Config
}

// NewVolumeList returns the list of the node in dir, whose node.toml says c.
func NewVolumeList(dir string, c Config) *VolumeList {
	return &VolumeList{dir: dir, config: c}
}

// All returns the volumes, the main one first.
func (l *VolumeList) All() []VolumeConfig {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.config.AllVolumes()
}

// Current is the configuration as it was written last.
func (l *VolumeList) Current() Config {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.config
}

// WhileUnchanged is current for who reads node.toml as well, and calls f while no change is under way.
func (l *VolumeList) WhileUnchanged(f func()) Config {
	l.mu.Lock()
	defer l.mu.Unlock()
	f()
	return l.config
}

// Total is what all volumes offer.
func (l *VolumeList) Total() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.config.total()
}

// Get returns a volume by name, or ErrNoVolume.
func (l *VolumeList) Get(name string) (VolumeConfig, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.config.Volume(name)
}

// Change writes into node.toml what f makes of it.
func (l *VolumeList) Change(f func(c *Config) error) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	c, err := changeConfig(l.dir, f)
	if err != nil {
		return err
	}
	l.config = c
	return nil
}

// changeConfig writes into the node.toml of a folder what f makes of it.
func changeConfig(dir string, f func(c *Config) error) (Config, error) {
	c, err := ReadConfig(dir)
	if err == nil {
		err = f(&c)
	}
	if err == nil {
		err = c.Validate()
	}
	if err == nil {
		err = WriteConfig(dir, c)
	}
	return c, err
}
