package dblog

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strconv"
	"time"

	"holdfast/internal/lazy"
)

const keyTime = "20060102T150405Z"

var keyForm = lazy.Regexp(`^([0-9]{8}T[0-9]{6}Z)-([0-9]{1,4})-([0-9a-f]{8})-[0-9A-Z]{12}$`)

// label is what a record's key says of it, so that a reader can choose records without fetching them.
type label struct {
	first int64 // the second of its first mark, or of its making if it has none
	marks int64
	host  string // see hostTag
}

func hostTag(host string) string {
	sum := sha256.Sum256([]byte(host))
	return hex.EncodeToString(sum[:4])
}

// newKey returns a key that no other writer can guess.
func (l label) newKey() string {
	return fmt.Sprintf("%s-%d-%s-%s", time.Unix(l.first, 0).UTC().Format(keyTime), l.marks, l.host, rand.Text()[:12])
}

func parseKey(key string) (label, bool) {
	parts := keyForm().FindStringSubmatch(key)
	if parts == nil {
		return label{}, false
	}
	first, err := time.Parse(keyTime, parts[1])
	if err != nil {
		return label{}, false
	}
	marks, _ := strconv.ParseInt(parts[2], 10, 64) // four digits
	return label{first.Unix(), marks, parts[3]}, marks <= MaxMarks
}

func (l label) last() int64 { return l.first + l.marks - 1 }
