package nodeconfig

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"reflect"
	"strings"

	"github.com/BurntSushi/toml"

	"holdfast/internal/lazy"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/tomlfile"
	"holdfast/internal/typed"
)

// Size is a number of bytes in node.toml or allow.toml: an integer, or text with a unit.
type Size int64

// UnmarshalTOML implements toml.Unmarshaler.
func (z *Size) UnmarshalTOML(v any) error {
	switch v := v.(type) {
	case int64:
		*z = Size(v)
		return nil
	case string:
		n, err := typed.ParseSize(v)
		*z = Size(n)
		return err
	}
	return fmt.Errorf("%v is not a size: write a number of bytes, or text as \"500GB\"", v)
}

// diskRate is bytes a second: an integer, or text as typed.ParseDiskRate reads it.
type diskRate int64

// UnmarshalTOML implements toml.Unmarshaler.
func (r *diskRate) UnmarshalTOML(v any) error {
	text, isText := v.(string)
	if !isText {
		return (*Size)(r).UnmarshalTOML(v)
	}
	n, err := typed.ParseDiskRate(text)
	*r = diskRate(n)
	return err
}

// room is the size of a volume. A bare number that is less than any volume has is one whose
// unit was forgotten. Of a quota it may be meant: see ofQuota.
type room int64

// UnmarshalTOML implements toml.Unmarshaler.
func (r *room) UnmarshalTOML(v any) error {
	n, bare := v.(int64)
	if bare && n > 0 && n < MinCapacity {
		return fmt.Errorf("%d bytes are less than %d, the least that a node can offer: write a unit, as \"%dGB\"", n, int64(MinCapacity), n)
	}
	return (*Size)(r).UnmarshalTOML(v)
}

// configText is node.toml as it is read: a key here goes before the same one in Config.
type configText struct {
	Config
	Capacity       room         `toml:"capacity"`
	VaultQuota     Size         `toml:"vault_quota"`
	DeletionBudget Size         `toml:"deletion_budget"`
	RepairRate     diskRate     `toml:"repair_rate"`
	ScrubRate      diskRate     `toml:"scrub_rate"`
	Volumes        []volumeText `toml:"volume"`
}

type volumeText struct {
	VolumeConfig
	Capacity room `toml:"capacity"`
}

func (t configText) config() Config {
	c := t.Config
	c.Capacity, c.VaultQuota, c.DeletionBudget, c.RepairRate, c.ScrubRate = int64(t.Capacity), int64(t.VaultQuota), int64(t.DeletionBudget), int64(t.RepairRate), int64(t.ScrubRate)
	for _, v := range t.Volumes {
		v.VolumeConfig.Capacity = int64(v.Capacity)
		c.Volumes = append(c.Volumes, v.VolumeConfig)
	}
	return c
}

// ReadConfig returns the configuration of the node in dir.
func ReadConfig(dir string) (Config, error) {
	text, err := ReadFile(filepath.Join(dir, ConfigName), configLimit)
	if errors.Is(err, fs.ErrNotExist) {
		return Config{}, fmt.Errorf("%w: %s", ErrNoNode, dir)
	}
	if err != nil {
		return Config{}, fmt.Errorf("%w: %w", ErrConfig, err)
	}
	return Parse(text)
}

// Parse reads and validates the content of a node.toml.
func Parse(text []byte) (Config, error) {
	c, err := parseConfig(typed.Text(text))
	if err != nil {
		return Config{}, fmt.Errorf("%w: %w", ErrConfig, err)
	}
	return c, c.Validate()
}

func parseConfig(text string) (Config, error) {
	t := configText{Config: Config{Admin: DefaultAdmin}}
	if err := tomlfile.DecodeKnown(text, &t); err != nil {
		return Config{}, err
	}
	return t.config(), nil
}

// smallRoom finds a size that would be taken for one whose unit was forgotten.
var smallRoom = lazy.Regexp(`(?m)^(\s*capacity = )([0-9]{1,8})$`)

// text returns what differs from the defaults, as TOML.
func (c Config) text() (string, error) {
	if c.Admin == DefaultAdmin {
		c.Admin = ""
	}
	var b bytes.Buffer
	if err := toml.NewEncoder(&b).Encode(c); err != nil {
		return "", err
	}
	return smallRoom().ReplaceAllString(b.String(), `$1"${2}B"`), nil
}

// WriteConfig writes what differs from the defaults. Of a file that is there only what has
// changed is written anew: comments and the order of keys are the operator's.
func WriteConfig(dir string, c Config) error {
	path := filepath.Join(dir, ConfigName)
	old, err := typed.ReadToCopy(path, configLimit)
	if errors.Is(err, fs.ErrNotExist) {
		old, err = nil, nil
	}
	text := ""
	if err == nil {
		text, err = changedText(typed.Text(old), c)
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", ConfigName, err)
	}
	return atomicfile.WriteOwned(path, []byte(text), 0o600)
}

// changedText returns an old text with the changes that make it say c. One in which the
// changes find no place is written anew, and stays below as comments.
func changedText(old string, c Config) (string, error) {
	after, err := c.text()
	if err != nil || strings.TrimSpace(old) == "" {
		return configHead + after, err
	}
	if was, err := parseConfig(old); err == nil {
		if before, err := was.text(); err == nil {
			text := MergeTOML(old, before, after, "name")
			if now, err := parseConfig(text); err == nil && reflect.DeepEqual(now.filled(), c.filled()) {
				return text, nil
			}
		}
	}
	return configHead + after + "\n# the text before this one:\n# " + strings.ReplaceAll(strings.TrimSpace(old), "\n", "\n# ") + "\n", nil
}

// filled has the default where nothing is said.
func (c Config) filled() Config {
	c.Admin = cmp.Or(c.Admin, DefaultAdmin)
	if len(c.Volumes) == 0 {
		c.Volumes = nil
	}
	return c
}
