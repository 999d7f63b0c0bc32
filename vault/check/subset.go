package check

import (
	"context"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"strconv"
	"strings"
	"unicode"

	"holdfast/internal/ident"
	"holdfast/internal/typed"
	"holdfast/vault"
	"holdfast/vault/index"
	"holdfast/vault/object"
)

// SetSubset chooses what a check reads: a percentage (5%), a size (2G), or one of several groups of
// segments (2/7). A segment never changes its group, so 1/7 to 7/7 read every shard and chunk once.
func (o *Options) SetSubset(text string) (err error) {
	if first, second, ok := strings.Cut(text, "/"); ok {
		n, badN := strconv.ParseUint(first, 10, 16)
		t, badT := strconv.ParseUint(second, 10, 16)
		if badN != nil || badT != nil || n < 1 || n > t {
			return fmt.Errorf("%q is not a group such as 2/7, from 1/7 to 7/7", text)
		}
		o.group, o.groups, o.ReadData = uint32(n-1), uint32(t), 1/float64(t)
		return nil
	}
	if o.ReadData, err = typed.ParsePercent(text); err == nil {
		return nil
	}
	size, bad := typed.ParseSize(text)
	hasUnit := strings.ContainsFunc(text, unicode.IsLetter) // 200 is a mistaken percentage
	isSize := bad == nil && size > 0
	if isSize && hasUnit {
		o.ReadData, o.bytes, err = 0, int64(size), nil
	}
	return err
}

// fraction returns ReadData, or the part of all shards that the chosen size is.
func (o *Options) fraction(total float64) float64 {
	if o.bytes == 0 {
		return o.ReadData
	}
	return float64(o.bytes) / max(total, float64(o.bytes))
}

func (o *Options) inGroup(segment ident.CID) bool {
	return crc32.ChecksumIEEE([]byte(segment.Hex()))%o.groups == o.group
}

// choosesChunkOf reports whether to open a chunk of a segment: each one in the chosen group, or else by chance.
func (o *Options) choosesChunkOf(segment ident.CID) bool {
	if o.groups > 0 {
		return o.inGroup(segment)
	}
	return rand.Float64() < o.ReadData
}

// checkSubset asks about some segments, and reads what was chosen.
func checkSubset(ctx context.Context, s *vault.Session, r *object.Reader, segs []index.Segment, o Options, h *Health) error {
	if o.groups == 0 {
		return checkSegments(ctx, s, r, segs, o, h)
	}
	var read, others []index.Segment
	for _, seg := range segs {
		if o.inGroup(seg.CID) {
			read = append(read, seg)
		} else {
			others = append(others, seg)
		}
	}
	if err := checkSegments(ctx, s, r, others, Options{Progress: o.Progress}, h); err != nil {
		return err
	}
	o.ReadData = 1
	return checkSegments(ctx, s, r, read, o, h)
}
