package bucket

import "bytes"

const partNumberSize = 2 // bytes at the end of a part's key

// Effect says which current objects a change of one row can alter. The zero value alters none.
type Effect struct {
	Bucket string
	Key    string   // of the one object
	Any    bool     // the row says whether the bucket exists, or is malformed
	Upload UploadID // of which the row is a part; it may be any object's content
}

// EffectOf returns the Effect of the row with a key.
func EffectOf(key []byte) Effect {
	name, rest, _ := bytes.Cut(key, []byte{0})
	if len(rest) == 0 || !bytes.HasPrefix(name, []byte(allBuckets)) {
		return Effect{}
	}
	e := Effect{Bucket: string(name[len(allBuckets):]), Any: len(rest) == 1}
	if rest[0] == currentRow {
		e.Key = string(rest[1:])
		e.Any = !ValidKey(e.Key)
	}
	if end := len(rest) - partNumberSize; rest[0] == partRow && end > 0 {
		e.Upload = UploadID(rest[1:end])
	}
	return e
}
