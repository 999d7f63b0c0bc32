//go:build slow

package invite

import (
	"path/filepath"
	"testing"

	"holdfast/internal/dev/powercut"
	"holdfast/vault/local"
)

func TestPowerCutKeepsTheFirstInvitation(t *testing.T) {
	disk := powercut.New(t)
	m := Machine{Home: local.Home{Dir: filepath.Join(disk.Dir, ".config", "holdfast")}}
	want(t, "saving", acceptedShelf(m).put("shop", accepted{V: version}), nil)
	disk.WantFlushed(t, "saving an invitation")
}
