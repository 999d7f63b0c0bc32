package nodeconfig

import (
	"fmt"
	"strconv"

	"holdfast/internal/typed"
)

// Rate is bytes a second in node.toml, as text: "20MiB", "500KB", "100Mbit", or a number
// of bytes. Zero, which is what a key that is not there has, is no limit.
type Rate int64

// UnmarshalText implements encoding.TextUnmarshaler: a size as everywhere, or bits.
func (r *Rate) UnmarshalText(text []byte) error {
	n, err := typed.ParseRate(string(text))
	if err == nil {
		*r = Rate(n)
	}
	return err
}

// MarshalText implements encoding.TextMarshaler.
func (r Rate) MarshalText() ([]byte, error) {
	for _, u := range []struct {
		suffix string
		bytes  Rate
	}{{"GiB", 1 << 30}, {"MiB", 1 << 20}, {"KiB", 1 << 10}} {
		if r >= u.bytes && r%u.bytes == 0 {
			return fmt.Appendf(nil, "%d%s", r/u.bytes, u.suffix), nil
		}
	}
	return strconv.AppendInt(nil, int64(r), 10), nil
}
