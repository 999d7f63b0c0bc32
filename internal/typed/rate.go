package typed

import (
	"fmt"
	"strings"

	"holdfast/internal/lazy"
)

// bits is a rate as providers of lines write it.
var bits = lazy.Regexp(`^(.*?)\s*([kKmMgGtT]?)(bits?|bps)$`)

// eitherUnit is a rate that some write for bits and others for bytes.
var eitherUnit = lazy.Regexp(`[kKmMgGtT]b$`)

// ParseRate reads bytes a second: a Size, with or without "/s", or bits, as in "100Mbit". It refuses "100Mb".
func ParseRate(s string) (int64, error) {
	plain, share := strings.TrimSuffix(Plain(s), "/s"), Size(1)
	if found := bits().FindStringSubmatch(plain); found != nil {
		plain, share = found[1]+found[2]+"B", 8
	}
	plain = strings.TrimSuffix(plain, "ps")
	if eitherUnit().MatchString(plain) {
		return 0, fmt.Errorf("%q could mean bits or bytes: write \"100Mbit\" or \"100MB\" (per second)", s)
	}
	n, err := ParseSize(plain)
	if err != nil {
		return 0, fmt.Errorf("%q is not a rate such as \"20MiB\" or \"100Mbit\" (per second)", s)
	}
	return int64(n / share), nil
}

// ParseDiskRate is ParseRate for the work of a disk, where "100Mb" is bytes, as in a Size.
func ParseDiskRate(s string) (int64, error) {
	if n, err := ParseSize(s); err == nil {
		return int64(n), nil
	}
	return ParseRate(s)
}
