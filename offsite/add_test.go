//go:build slow

package offsite_test

import (
	"errors"
	"path/filepath"
	"testing"

	"holdfast/offsite"
	"holdfast/offsite/destination"
	"holdfast/offsite/remote"
)

// A gateway adds the copy that it was started with while its owner does the same.
func TestOverlappingAdditionsMakeOneDestination(t *testing.T) {
	s := newShop(t)
	must(t, offsite.Remove(t.Context(), s.config, s.id))
	for _, address := range []string{"s3:https://provider.invalid/copy", filepath.Join(t.TempDir(), "copy")} {
		at, err := remote.ParseAddress(address)
		must(t, err)
		upload := int64(1 << 30)
		owners, err := offsite.Try(t.Context(), s.config, offsite.Addition{
			Address: at, Key: remote.Credentials{AccessKey: "a", SecretKey: "b"}, Upload: &upload,
		})
		must(t, err)
		id := s.add(address)
		must(t, owners.Accept(t.Context()))

		all, err := s.config.Book().List()
		must(t, err)
		if len(all) != 1 || all[0].Upload != upload {
			t.Fatalf("%s: %+v", address, all)
		}
		s.run(id)
		must(t, offsite.Remove(t.Context(), s.config, id))
	}
}

func TestOverlappingAdditionsMustAgreeOnLocks(t *testing.T) {
	s := newShop(t)
	const address = "s3:https://provider.invalid/second"
	at, err := remote.ParseAddress(address)
	must(t, err)
	unlocked, err := offsite.Try(t.Context(), s.config, offsite.Addition{
		Address: at, Key: remote.Credentials{AccessKey: "c", SecretKey: "d"}, NoLocks: true,
	})
	must(t, err)
	s.add(address)
	if err := unlocked.Accept(t.Context()); !errors.Is(err, destination.ErrBusy) {
		t.Errorf("a key whose locks were not tried: %v", err)
	}
}
