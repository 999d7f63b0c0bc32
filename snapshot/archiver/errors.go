package archiver

import "errors"

// What is listed for a source that could not be read as it was.
var (
	errGhost   = errors.New("the folder lists it, and it cannot be found")
	errOrigin  = errors.New("the backed-up folder or its disk disappeared during the backup")
	errOrder   = errors.New("excluded despite a later ! pattern: type the flags in the order in which they apply, --exclude, --exclude-file, --iexclude; to keep it, end with --iexclude '!PATTERN'")
	errEndless = errors.New("it reports size 0 but has more than 16 MiB; the rest is not stored")
	errStandIn = errors.New("a btrfs subvolume, which is empty in this snapshot; give it a path and a snapshot of its own, or exclude it")
	errDepth   = errors.New("too many levels of directories")
)

// errNotOpened stands for the error of opening a folder that is left out.
var errNotOpened = errors.New("not opened")
