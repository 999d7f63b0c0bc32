//go:build slow

package fromcopy

import (
	"testing"

	"holdfast/offsite/remote"
)

func TestTypedKeyServesOnlyItsAddress(t *testing.T) {
	parse := func(text string) remote.Address {
		at, err := remote.ParseAddress(text)
		if err != nil {
			t.Fatal(err)
		}
		return at
	}
	const own = "s3:https://s3.example.com/shop"
	asked := TypedKey{parse(own), remote.Credentials{AccessKey: "id", SecretKey: "secret"}}
	for _, address := range []string{own, "s3:https://s3.example.com/thief", "s3:https://s3.example.org/shop", t.TempDir()} {
		if key, found := asked.For(parse(address)); found != (address == own) || key.IsComplete() != found {
			t.Errorf("%s gets the key: %v", address, found)
		}
	}
}
