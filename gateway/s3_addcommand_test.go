//go:build slow

package gateway

import (
	"strings"
	"testing"

	"holdfast/bucket/accesskeys"
)

func TestTheCommandThatAllowsAKeyAgainWidensNothing(t *testing.T) {
	right, err := accesskeys.ParseRight("read:shops")
	if err != nil {
		t.Fatal(err)
	}
	for end, k := range map[string]accesskeys.Key{
		"FILE --allow read:shops --no-derived-locks": {Rights: []accesskeys.Right{right}, NoDerivedLocks: true},
		"FILE --create-buckets":                      {CreateBuckets: true},
		"FILE --allow RIGHT":                         {},
	} {
		if command := addCommand(k); !strings.HasSuffix(command, end) {
			t.Errorf("%s does not end with %s", command, end)
		}
	}
}
