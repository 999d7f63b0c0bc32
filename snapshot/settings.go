package snapshot

import "slices"

// Settings is one encoded DAG-CBOR item that describes what its machine does for the vault. It is opaque here.
//
// SPEC: No value of `settings` makes a snapshot invalid.
type Settings []byte

// SettingsEvery is after how many entries of a lane unchanged settings are carried again.
const SettingsEvery = 100

// MarshalCBOR returns the item as it is.
func (s Settings) MarshalCBOR() ([]byte, error) { return s, nil }

// UnmarshalCBOR keeps a copy of the item, whatever its type.
func (s *Settings) UnmarshalCBOR(p []byte) error {
	*s = slices.Clone(p)
	return nil
}

// IsZero reports whether there is no item.
func (s Settings) IsZero() bool { return len(s) == 0 }
