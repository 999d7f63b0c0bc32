package logs

import (
	"fmt"
	"strconv"
	"strings"

	"holdfast/internal/ident"
)

// GuardName is a file among the folders of a vault's lanes, which is made before the first log with a gap. Programs
// that know no gaps would overlook such a log. They take this name for a lane, fail to list it, and refuse the volume.
const GuardName = "0000000000000000000000000000000000000000000000000000000000000000"

// maxGap is more than any shard's header takes.
const maxGap = 32 << 10

// Layout says where a log's bytes are in its file. With the zero value they are the whole file.
type Layout struct {
	Gap   int64 // bytes before the log, which are left for a shard's header
	Final int64 // the size of a log that grows no more, and that the rest of a shard may follow; 0 until then
}

// FileName returns the name of a log's file in its lane's folder.
func (l Layout) FileName(n Name) string {
	switch {
	case l.Gap == 0:
		return n.String()
	case l.Final == 0:
		return fmt.Sprintf("%v_at_%d", n, l.Gap)
	}
	return fmt.Sprintf("%v_at_%d_%d", n, l.Gap, l.Final)
}

// Size returns how many bytes of its log a file of that length has.
func (l Layout) Size(fileSize int64) int64 {
	size := min(max(0, fileSize-l.Gap), MaxSize)
	if l.Final > 0 {
		return min(size, l.Final)
	}
	return size
}

// ParseFileName reads what FileName returns, and nothing else.
func ParseFileName(lane ident.PublicKey, s string) (Name, Layout, bool) {
	name, numbers, _ := strings.Cut(s, "_at_")
	gapText, finalText, _ := strings.Cut(numbers, "_")
	// A part that is no number does not come back the same.
	gap, _ := strconv.ParseUint(gapText, 10, 32)
	final, _ := strconv.ParseUint(finalText, 10, 32)
	n, isLog := ParseName(lane, name)
	l := Layout{Gap: int64(gap), Final: int64(final)}
	withinLimits := gap <= maxGap && final <= MaxSize
	return n, l, isLog && withinLimits && l.FileName(n) == s
}
