package bucket

// This file holds how an upload's ID carries the condition with which it began. The row of an upload has no room
// for that, since a reader may refuse a longer one.

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"slices"
)

// The last bytes of an ID with a condition. They take the place of random ones.
const (
	onlyNewEnding = "\xffnew"
	anyTagEnding  = "\xffany"
	sameTagEnding = "\xfftag"

	uploadNumberSize = 8
	endingAt         = uploadIDSize - len(onlyNewEnding)
)

// newUploadID returns an ID for an upload that begins in this transaction, if its condition holds now.
func (e *Editor) newUploadID(key string, c Condition) (UploadID, error) {
	var id [uploadIDSize]byte
	binary.BigEndian.PutUint64(id[:], e.tx.Number())
	rand.Read(id[uploadNumberSize:])
	if isConditional(UploadID(id[:])) {
		clear(id[endingAt:])
	}
	if c == (Condition{}) {
		return UploadID(id[:]), nil
	}
	latest, err := e.latest(key)
	if err != nil {
		return "", err
	}
	if err := c.allowsWrite(latest); err != nil {
		return "", err
	}
	switch c.IfMatch {
	case "":
		return UploadID(id[:endingAt]) + onlyNewEnding, nil
	case "*":
		return UploadID(id[:endingAt]) + anyTagEnding, nil
	}
	return UploadID(id[:]).boundTo(latest.ETag), nil
}

func isConditional(id UploadID) bool {
	return slices.Contains([]UploadID{onlyNewEnding, anyTagEnding, sameTagEnding}, id[endingAt:])
}

// boundTo returns the ID with the same number that may replace only an object with this ETag.
func (id UploadID) boundTo(tag ETag) UploadID {
	number := id[:uploadNumberSize]
	sum := sha256.Sum256([]byte(string(number) + tag.String()))
	return number + UploadID(sum[:endingAt-uploadNumberSize]) + sameTagEnding
}

// checkUploadID says why the condition of an upload does not hold any more.
//
// SPEC: An upload whose ID ends in `ff6e6577` was begun with `If-None-Match: *`. It is neither begun nor completed while its key has an object.
func (b *Bucket) checkUploadID(key string, id UploadID) error {
	if !isConditional(id) {
		return nil
	}
	latest, err := b.latest(key)
	if err != nil {
		return err
	}
	if id[endingAt:] == onlyNewEnding {
		return Condition{IfNoneMatch: "*"}.allowsWrite(latest)
	}
	if err := (Condition{IfMatch: "*"}).allowsWrite(latest); err != nil {
		return err
	}
	if id[endingAt:] == sameTagEnding && id != id.boundTo(latest.ETag) {
		return ErrCondition
	}
	return nil
}
