package bucket

import "bytes"

// Effect says which current objects a change of one row can alter. The zero value alters none.
type Effect struct {
	Bucket string
	Key    string // of the one object
	Any    bool   // the row says whether the bucket exists, or is malformed
	Parts  bool   // the row has content of an upload, which may be any object's
}

// EffectOf returns the Effect of the row with a key.
func EffectOf(key []byte) Effect {
	name, rest, _ := bytes.Cut(key, []byte{0})
	if len(rest) == 0 || !bytes.HasPrefix(name, []byte(allBuckets)) {
		return Effect{}
	}
	e := Effect{Bucket: string(name[len(allBuckets):]), Parts: rest[0] == partRow, Any: len(rest) == 1}
	if rest[0] == currentRow {
		e.Key = string(rest[1:])
		e.Any = !ValidKey(e.Key)
	}
	return e
}
