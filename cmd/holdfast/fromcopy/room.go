package fromcopy

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/pflag"

	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/prose"
	"holdfast/recovery/download"
	"holdfast/recovery/room"
)

// AddNoRoomCheck defines --no-room-check.
func (f *Flags) AddNoRoomCheck(fl *pflag.FlagSet) {
	fl.BoolVar(&f.NoRoomCheck, "no-room-check", false, "begin a recovery although a disk seems too small, as one that compresses may")
}

// RoomFor returns what a download needs.
func (c *Copy) RoomFor(cost download.Cost) room.Need {
	return room.Need{For: "the download", Path: c.Dir, Bytes: cost.Room()}
}

// CheckRoom refuses a recovery for which a disk is too small. It names all such disks.
func (f Flags) CheckRoom(needs []room.Need) error {
	var lacks []string
	for _, t := range room.Short(needs) {
		lacks = append(lacks, fmt.Sprintf("the disk with %s has space for %s, and %s is needed for %s",
			t.Path, prose.FormatSize(t.Usable), prose.FormatSize(t.Bytes), strings.Join(t.For, " and ")))
	}
	if len(lacks) == 0 || f.NoRoomCheck {
		return nil
	}
	hint := "free some space, or name a folder on a larger disk" + prose.Mark(f.Address != "", "; --copy-to DIR puts a download elsewhere")
	return exit.WithHint(errors.New(strings.Join(lacks, "; ")), exit.Full, hint+"; --no-room-check begins all the same")
}
