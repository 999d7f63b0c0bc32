package journal

import (
	"cmp"
	"context"

	"holdfast/seal"
)

// HasMoreContent reports whether a committed log, whose rows have some size, has more than so many chunks of content.
// It reads only directories where records are large. The Source is as for Skim.
func (c Chain) HasMoreContent(ctx context.Context, number uint64, size uint32, ids []seal.Identity, chunks int) (bool, error) {
	log := c.open(number, skimAhead)
	for offset := uint32(0); offset < size && chunks >= 0; {
		h, ok := log.header(ctx, offset, nil)
		if !ok {
			return false, cmp.Or(ctx.Err(), ErrUnreadable)
		}
		sealed, err := log.skim(ctx, h)
		if err != nil {
			return false, err
		}
		_, directory, err := h.openSection(sealed, ids)
		if err != nil {
			return false, err
		}
		for _, chunk := range directory {
			if chunk.Kind == seal.KindData {
				chunks--
			}
		}
		offset = h.Next().Offset
	}
	return chunks < 0, nil
}
