package settings

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"holdfast/internal/typed"
)

// Rate is bytes a second in node.toml, as text: "20MiB", "500KB", "100Mbit", or a number
// of bytes. Zero, which is what a key that is not there has, is no limit.
type Rate int64

// bits is a rate as providers of lines write it.
var bits = regexp.MustCompile(`^(.*?)\s*([kKmMgGtT]?)(bits?|bps)$`)

// eitherUnit is a rate that some write for bits and others for bytes.
var eitherUnit = regexp.MustCompile(`[kKmMgGtT]b$`)

// UnmarshalText implements encoding.TextUnmarshaler: a size as everywhere, or bits.
func (r *Rate) UnmarshalText(text []byte) error {
	plain, share := strings.TrimSuffix(typed.Plain(string(text)), "/s"), typed.Size(1)
	if found := bits.FindStringSubmatch(plain); found != nil {
		plain, share = found[1]+found[2]+"B", 8
	}
	plain = strings.TrimSuffix(plain, "ps")
	if eitherUnit.MatchString(plain) {
		return fmt.Errorf("%q could mean bits or bytes: write \"100Mbit\" or \"100MB\" (per second)", text)
	}
	n, err := typed.ParseSize(plain)
	if err != nil {
		return fmt.Errorf("%q is not a rate such as \"20MiB\" or \"100Mbit\" (per second)", text)
	}
	*r = Rate(n / share)
	return nil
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
