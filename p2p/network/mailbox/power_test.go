//go:build slow

package mailbox

import (
	"path/filepath"
	"testing"

	"holdfast/internal/dev/powercut"
)

func TestPowerCutKeepsALetter(t *testing.T) {
	disk, now := powercut.New(t), start
	dir := filepath.Join(disk.Dir, Folder)
	want(t, "put", open(dir, &now).Put(letter(1, "a"), "here"), nil)
	stored := disk.Now()
	disk.EachCut(t, func(cut powercut.Cut) {
		if got := open(dir, &now).Get(keyOf(1).Public()); cut.Step >= stored && len(got) != 1 {
			t.Error("the letter is lost")
		}
	})
}
