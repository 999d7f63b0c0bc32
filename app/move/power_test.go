//go:build slow

package move

import (
	"testing"

	"holdfast/internal/dev/powercut"
	"holdfast/internal/ident"
	"holdfast/vault/local"
)

func TestPowerCutKeepsTheFirstNoteOfAMove(t *testing.T) {
	disk := powercut.New(t)
	m := &Move{Config: Config{Home: local.Home{Dir: disk.Dir}}}
	m.Note = Note{Stage: Copying, Name: "shop", Old: ident.SumDagCBOR([]byte("old")), NewName: "shop-new"}
	check(t, m.save())
	disk.WantFlushed(t, "noting a move")
}
