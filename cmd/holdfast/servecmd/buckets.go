package servecmd

import (
	"os"
	"strings"
	"unicode"

	"holdfast/bucket"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/gateways"
	"holdfast/internal/typed"
)

// namedBuckets returns the buckets that the environment asks for.
func namedBuckets() ([]string, error) {
	isSeparator := func(r rune) bool { return r == ',' || unicode.IsSpace(r) }
	names := strings.FieldsFunc(typed.Plain(os.Getenv(gateways.EnvBuckets)), isSeparator)
	for _, name := range names {
		if !bucket.ValidName(name) {
			return nil, exit.Usagef("%s: %.70q cannot name a bucket: use 3 to 63 small letters, digits, dots and hyphens", gateways.EnvBuckets, name)
		}
	}
	return names, nil
}
