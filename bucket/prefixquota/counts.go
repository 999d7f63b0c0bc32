package prefixquota

import (
	"bytes"
	"errors"
	"strings"
	"sync"

	"holdfast/bucket"
	"holdfast/bucket/table"
)

const (
	stepRows   = 2048    // that are counted while other transactions wait
	mostCounts = 100_000 // with more, all are dropped and made again when they are needed
)

// ErrCounting says that a count needs another step.
var ErrCounting = errors.New("the prefix is still being counted")

// Counts knows what some prefixes hold. It must be told of every transaction, in their order. The zero value
// knows none. It is safe for concurrent use.
type Counts struct {
	mu      sync.Mutex
	places  map[Place]*count
	uploads map[upload]*count // the unfinished ones that are counted
}

type upload struct {
	bucket string
	id     bucket.UploadID
}

type count struct {
	used  int64
	whole bool
	next  []byte // until it is whole, the key of the first row that it lacks
}

func (n *count) covers(key []byte) bool {
	return n != nil && (n.whole || bytes.Compare(key, n.next) < 0)
}

// Used returns what a Place holds, as far as it is counted.
func (c *Counts) Used(p Place) int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	if n := c.places[p]; n != nil {
		return n.used
	}
	return 0
}

// Prepare returns the limit that a transaction must heed for a Place. If there is one, it makes a step of the count,
// and returns ErrCounting unless that is then whole. The view has exactly the transactions that Record has accepted.
func (c *Counts) Prepare(v table.View, p Place) (Limit, error) {
	limit, err := LimitOf(v, p)
	if err != nil || limit == Unlimited {
		return Limit{p, limit}, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if n := c.countOf(p); !n.whole {
		err = c.step(v, p, n)
	}
	return Limit{p, limit}, err
}

func (c *Counts) countOf(p Place) *count {
	if n := c.places[p]; n != nil {
		return n
	}
	if c.places == nil || len(c.places) >= mostCounts {
		c.places = map[Place]*count{}
		c.uploads = map[upload]*count{}
	}
	n := &count{}
	c.places[Place{strings.Clone(p.Bucket), strings.Clone(p.Prefix)}] = n // so that it keeps no request in memory
	return n
}

func (c *Counts) step(v table.View, p Place, n *count) error {
	read := 0
	for _, prefix := range bucket.ChargedBelow(p.Bucket, p.Prefix) {
		for row, err := range v.Scan([]byte(max(string(prefix), string(n.next)))) {
			if err != nil {
				return err
			}
			if !bytes.HasPrefix(row.Key, prefix) {
				break
			}
			if read >= stepRows {
				return ErrCounting
			}
			found, err := c.add(v, row.Key, n)
			if err != nil {
				return err
			}
			read += found
			n.next = append(append(n.next[:0], row.Key...), 0)
		}
	}
	n.whole, n.next = true, nil
	return nil
}

// add counts a row, and returns how many it has read for that.
func (c *Counts) add(v table.View, key []byte, n *count) (int, error) {
	charge, ok := bucket.ChargeOf(key)
	if !ok {
		return 1, nil
	}
	size, found, err := charge.Size(v)
	if err == nil && charge.Upload != "" {
		c.uploads[upload{charge.Bucket, charge.Upload}] = n
	}
	n.used += size
	return found, err
}
