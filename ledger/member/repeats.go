package member

import (
	"fmt"
	"maps"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// Each consent is stored with its release, and every device and holder may ask for one. Releases that
// share no segment are bounded by what the vault stores. Those that overlap, or differ only in unknown
// keys, are not, so they are rationed for each requester: a common limit would let one block the others.
//
// SPEC: 256 a day for each device or operator, if the release has unknown keys or a segment that is
// already being released

// MaxRepeats is how many such consents one requester gets in a day. It leaves room for a client that
// proposes a full release again after each refusal, without the few segments that were named.
const MaxRepeats = 256

const repeatSpan = 24 * time.Hour

// repeats counts them by requester. A restart forgets the counts.
type repeats map[ident.PublicKey]repeatCount

type repeatCount struct {
	since time.Time
	n     int
}

// add counts one consent, or returns ErrFull.
func (r repeats) add(asker ident.PublicKey, now time.Time) error {
	maps.DeleteFunc(r, func(_ ident.PublicKey, c repeatCount) bool { return now.Sub(c.since).Abs() >= repeatSpan })
	c, ok := r[asker]
	if !ok {
		c.since = now
	}
	if c.n >= MaxRepeats {
		return fmt.Errorf("%w: %d overlapping deletions in one day; try again tomorrow", ErrFull, c.n)
	}
	c.n++
	r[asker] = c
	return nil
}

// isRepeat reports whether a new release, which judge has accepted, counts toward MaxRepeats.
// Large padding is refused: a day's ration of it would use up a small quota, for good.
//
// SPEC: Unknown keys of a release may take 4 KiB
func (c *consenting) isRepeat(x index) (bool, error) {
	plain, err := c.release.Encode()
	if err != nil {
		return false, err
	}
	if padding := len(c.encoded) - len(plain); padding > ledger.MaxSmall {
		return false, fmt.Errorf("%w: %d bytes of unknown keys", ledger.ErrTooLarge, padding)
	}
	closing, err := x.allNumbers(closingBucket)
	return len(plain) != len(c.encoded) || len(c.numbers.Common(closing)) > 0, err
}
