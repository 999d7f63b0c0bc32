package friend

import (
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/lockfile"
	"holdfast/internal/typed"
	"holdfast/p2p/reach"
)

// ErrSettings says that the file of settings cannot be used.
var ErrSettings = errors.New("the list of kept copies cannot be read")

const (
	day = 24 * time.Hour

	settingsName    = "settings.json"
	settingsVersion = 1
	settingsLimit   = 4 << 20
)

// Home is where a machine notes what it keeps. It is apart from the copies, so the service answers without their disks.
type Home struct {
	Dir string           // holdfast's home
	Now func() time.Time // nil for the system's clock
}

// Settings are all that the commands tell the service. It sees a change at its next request.
type Settings struct {
	V       int          `json:"v"`
	Seed    string       `json:"key"` // of this machine's key, in hexadecimal
	Reach   reach.Config `json:"reach"`
	Starts  int          `json:"starts"` // a higher number makes a running service begin anew
	Stops   int          `json:"stops"`  // and makes it end
	Spaces  []Space      `json:"spaces"`
	Offered int          `json:"offered"` // how many spaces were ever made
}

func (h Home) now() time.Time {
	if h.Now == nil {
		return time.Now()
	}
	return h.Now()
}

func (h Home) dir() string { return filepath.Join(h.Dir, "keep") }

// File returns the path of a file beside the settings.
func (h Home) File(name string) string { return filepath.Join(h.dir(), name) }

// IsUsed reports whether this machine has ever offered a space.
func (h Home) IsUsed() bool {
	_, err := os.Lstat(h.File(settingsName))
	return err == nil
}

// KeepsCopies reports whether this machine has a space that is not taken back, or settings that cannot be read.
func (h Home) KeepsCopies() bool {
	settings, err := h.Load()
	return err != nil || len(settings.Kept()) > 0
}

// Load returns empty settings on a machine that has none.
func (h Home) Load() (Settings, error) {
	p, err := typed.ReadFile(h.File(settingsName), settingsLimit)
	if errors.Is(err, fs.ErrNotExist) {
		return Settings{}, nil
	}
	var s Settings
	if err == nil {
		err = json.Unmarshal(p, &s)
	}
	if err == nil {
		err = s.check()
	}
	if err != nil {
		return Settings{}, fmt.Errorf("%w: %s: %w", ErrSettings, h.File(settingsName), err)
	}
	return s, nil
}

func (s Settings) check() error {
	if s.V != settingsVersion {
		return fmt.Errorf("it has version %d, and this program knows only %d", s.V, settingsVersion)
	}
	if seed, err := hex.DecodeString(s.Seed); err != nil || len(seed) != ident.SeedSize {
		return errors.New("its key is damaged")
	}
	return nil
}

// key returns this machine's key. The settings come from Load or Change, and are not empty.
func (s Settings) key() ident.PrivateKey {
	seed, _ := hex.DecodeString(s.Seed) // it was checked
	return ident.NewPrivateKey([ident.SeedSize]byte(seed))
}

// Change stores a change durably, unless it fails. Processes take turns.
func (h Home) Change(change func(*Settings) error) error {
	if err := atomicfile.MkdirAll(h.dir(), 0o700); err != nil {
		return err
	}
	lock := lockfile.New(h.File("settings.lock"))
	if err := lock.Lock(); err != nil {
		return err
	}
	defer lock.Close()
	s, err := h.Load()
	if err != nil {
		return err
	}
	if s.V == 0 {
		var seed [ident.SeedSize]byte
		rand.Read(seed[:])
		s.V, s.Seed = settingsVersion, hex.EncodeToString(seed[:])
	}
	if err := change(&s); err != nil {
		return err
	}
	p, err := json.MarshalIndent(s, "", "\t")
	if err != nil {
		return err
	}
	return atomicfile.WriteOwned(h.File(settingsName), append(p, '\n'), 0o600)
}
