package settings

import (
	"bytes"
	"compress/flate"
	"errors"
	"fmt"
	"io"
	"slices"

	"holdfast/internal/lazy"
	"holdfast/internal/wire"
	"holdfast/snapshot"
	"holdfast/vault/jobs"
)

const version = 1

// Limits of the settings in one snapshot.
const (
	MaxEncoded = 32 << 10
	maxPlain   = 1 << 20
	maxJobs    = 1000
)

// ErrUnreadable says that a snapshot's settings are damaged, or of a later release.
var ErrUnreadable = errors.New("unreadable settings")

// envelope is the item in a snapshot.
type envelope struct {
	V       uint64 `cbor:"v"`
	Deflate []byte `cbor:"deflate"`
}

var keyName = lazy.Regexp(`^[a-z][a-z0-9-]{0,63}(\.[a-z][a-z0-9-]{0,63})?$`)

// Encode returns the item for a snapshot, and the settings that are in it. What does not fit is counted in Omitted:
// access keys go first. The item is nil if there is nothing to tell.
func Encode(s Settings) (snapshot.Settings, Settings, error) {
	for !s.IsZero() {
		plain, err := wire.Encode(s)
		if err != nil {
			return nil, s, err
		}
		item := wire.MustEncode(envelope{V: version, Deflate: deflate(plain)})
		if len(plain) <= maxPlain && len(item) <= MaxEncoded && len(s.Jobs) <= maxJobs {
			return item, s, nil
		}
		s = s.shorter()
	}
	return nil, s, nil
}

func deflate(plain []byte) []byte {
	var out bytes.Buffer
	w, _ := flate.NewWriter(&out, flate.DefaultCompression) // the level is valid, and a buffer takes everything
	_, _ = w.Write(plain)
	_ = w.Close()
	return out.Bytes()
}

// shorter leaves out a part of the list that can be done without most easily.
func (s Settings) shorter() Settings {
	before := s.items()
	switch {
	case len(s.AccessKeys) > 0:
		s.AccessKeys = s.AccessKeys[:len(s.AccessKeys)*3/4]
	case len(s.Jobs) > 0:
		bySize := slices.SortedStableFunc(slices.Values(s.Jobs), func(a, b Job) int { return a.size() - b.size() })
		s.Jobs = bySize[:len(bySize)-1-len(bySize)/8]
	default:
		s.Notify, s.Copies, s.Succeeds = nil, nil, nil
	}
	s.Omitted += int64(before - s.items())
	return s
}

func (j Job) size() (n int) {
	for _, k := range j.Keys {
		for _, v := range k.Values {
			n += len(v)
		}
	}
	return n
}

// Decode reads a snapshot's item. The names of jobs and keys are valid; all other text is foreign.
func Decode(item snapshot.Settings) (s Settings, err error) {
	if s, err = decode(item); err != nil {
		return Settings{}, fmt.Errorf("%w: %w", ErrUnreadable, err)
	}
	return s, nil
}

func decode(item snapshot.Settings) (s Settings, err error) {
	if len(item) > MaxEncoded {
		return s, fmt.Errorf("%d bytes", len(item))
	}
	var e envelope
	if err := wire.DecodeVersion(item, version, &e); err != nil {
		return s, err
	}
	plain, err := io.ReadAll(io.LimitReader(flate.NewReader(bytes.NewReader(e.Deflate)), maxPlain+1))
	if err != nil {
		return s, err
	}
	if len(plain) > maxPlain {
		return s, errors.New("too long when inflated")
	}
	if err := wire.Decode(plain, &s); err != nil {
		return s, err
	}
	for i, j := range s.Jobs {
		s.Jobs[i] = j.joined()
	}
	return s, s.Check()
}

// Check refuses invalid and repeated names of jobs and their keys.
func (s Settings) Check() error {
	if s.Omitted < 0 || len(s.Jobs) > maxJobs {
		return errors.New("a count is out of range")
	}
	seen := map[string]bool{}
	for _, j := range s.Jobs {
		if !jobs.ValidName(j.Name) || seen[j.Name] {
			return fmt.Errorf("%.80q cannot name a job", j.Name)
		}
		if err := j.Keys.check(); err != nil {
			return err
		}
		seen[j.Name] = true
	}
	if slices.ContainsFunc(s.Notify, func(k Key) bool { return !k.IsRoute() }) {
		return errors.New("the routes have a key of a job")
	}
	return s.Notify.check()
}

func (all Keys) check() error {
	seen := map[string]bool{}
	for _, k := range all {
		if !keyName().MatchString(k.Name) || seen[k.Name] {
			return fmt.Errorf("%.80q cannot name a key", k.Name)
		}
		seen[k.Name] = true
	}
	return nil
}
