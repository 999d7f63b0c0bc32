package room

import (
	"math"
	"path/filepath"
	"slices"
	"testing"

	"holdfast/internal/system/diskspace"
)

func TestNeedsOfOneDiskAreAdded(t *testing.T) {
	dir := t.TempDir()
	store := Need{For: "store", Path: filepath.Join(dir, "new", "store"), Bytes: 60, Usable: func(diskspace.Disk) int64 { return 100 }}
	download := Need{For: "download", Path: dir, Bytes: 41}
	if short := slices.Concat(Short([]Need{store}), Short([]Need{download})); len(short) > 0 {
		t.Errorf("each fits alone: %v", short)
	}
	short := Short([]Need{download, store})
	if len(short) != 1 || short[0].Bytes != 101 || short[0].Usable != 100 || !slices.Equal(short[0].For, []string{"download", "store"}) {
		t.Errorf("both: %v", short)
	}
	download.Bytes = math.MaxInt64
	if len(Short([]Need{download, download})) != 1 {
		t.Error("the sum has overflowed")
	}
}
