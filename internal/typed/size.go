package typed

import (
	"errors"
	"fmt"
	"math"
	"strings"
)

// ErrSize says that a text is no size.
var ErrSize = errors.New("not a size")

// Size is a number of bytes as people write it, in flags and in configurations.
//
//	500GB  500 GB  500Go  0.5TB  1,5 TB  1 500 GB   powers of 1,000
//	500GiB  500Gi  500G  500K                       powers of 1,024
//	4096  4096B  4096 bytes                         bytes
//
// Capital letters or small ones make no difference. "1.500GB" and "2,000 GB" are refused:
// some mean 1.5, others 1,500. In a configuration a number without quotes is bytes.
type Size int64

var sizeUnits = units()

func units() map[string]float64 {
	u := map[string]float64{"": 1, "b": 1, "o": 1, "byte": 1, "bytes": 1, "octet": 1, "octets": 1}
	binary, decimal := 1.0, 1.0
	for _, c := range "kmgtpe" {
		binary, decimal = binary*1024, decimal*1000
		for _, b := range []string{"b", "o"} {
			u[string(c)+b], u[string(c)+"i"+b] = decimal, binary
		}
		u[string(c)], u[string(c)+"i"] = binary, binary
	}
	return u
}

// cyrillic are the letters of units on a Russian keyboard.
var cyrillic = strings.NewReplacer("к", "k", "м", "m", "г", "g", "т", "t", "п", "p", "э", "e", "и", "i", "б", "b")

// ParseSize reads a size. The error is ErrSize, with what was typed and what may be.
func ParseSize(s string) (Size, error) {
	text := cyrillic.Replace(strings.ToLower(strings.TrimSuffix(Plain(s), ".")))
	digits := strings.TrimRightFunc(text, func(r rune) bool { return r >= 'a' && r <= 'z' })
	factor, known := sizeUnits[text[len(digits):]]
	n, clear, ok := number(strings.TrimSpace(digits))
	switch {
	case !clear:
		return 0, fmt.Errorf("%w: %q is ambiguous: the separator could mark thousands or decimals (write 1500GB or 1.5GB)", ErrSize, s)
	case !ok || !known || n*factor >= math.MaxInt64 || n > 0 && n*factor < 1:
		return 0, fmt.Errorf("%w: %q (write 500GB or 32MiB)", ErrSize, s)
	}
	return Size(n * factor), nil
}

// UnmarshalText implements encoding.TextUnmarshaler.
func (z *Size) UnmarshalText(text []byte) (err error) {
	*z, err = ParseSize(string(text))
	return err
}
