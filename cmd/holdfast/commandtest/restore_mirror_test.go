//go:build slow

package commandtest

import (
	"errors"
	"fmt"
	"os"
	"testing"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/gateway/bucketvault"
	"holdfast/internal/dev/effort"
	"holdfast/testnet/stories/shoptest"
)

func TestMirrorOfABucketReplacesOnlySavedContent(t *testing.T) {
	effort.Slow(t)
	s := &bucketShop{Shop: shoptest.New(t), files: map[string][]byte{}}
	home, err := cli.Home()
	s.Must(err)
	night := func(content string) {
		store, err := bucketvault.OpenStore(s.Context(), bucketvault.Config{Home: home, Name: "shop", Writes: true}, tablestore.Config{})
		s.Must(err)
		var items []bucket.Item
		for i := range 40 { // more than are looked up one by one
			key := fmt.Sprintf("2026/%02d", i)
			s.files[key] = []byte(content + key)
			items = append(items, bucket.Item{Key: key, Content: s.files[key]})
		}
		s.await("a write", func() bool {
			err = bucket.PutMany(s.Context(), store, "photos", items)
			return !errors.Is(err, table.ErrUnavailable)
		})
		s.Must(errors.Join(err, store.Close(s.Context())))
	}
	restore := []string{"restore", "--bucket", "photos", "--target", s.Path("mirror")}
	for _, content := range []string{"monday", "friday"} {
		night(content)
		s.Run(0, restore...)
		s.hasFiles("mirror")
	}

	s.Must(os.WriteFile(s.Path("mirror", "2026", "07"), []byte("retouched"), 0o600))
	night("sunday")
	s.files["2026/07"] = []byte("retouched")
	s.prints(exit.Unread, restore, "kept: 1 file")
	s.hasFiles("mirror")
}
