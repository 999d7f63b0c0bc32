package offsite

import (
	"encoding/binary"
	"time"
)

// This file holds the packed form of an item, in memory and in the inventory's file.

// The flags of a packed item, and those of a version.
const (
	flagKept, flagReleased = 1, 2
	flagMarker, flagBad    = 1, 2
)

func flagIf(isSet bool, flag byte) byte {
	if isSet {
		return flag
	}
	return 0
}

// pack appends an item.
//
// Layout: item = flags (1) || locked || held || released || the kept version, if there is one || the other versions
func (it *item) pack(p []byte) []byte {
	p = append(p, flagIf(it.Kept != nil, flagKept)|flagIf(!it.Released.IsZero(), flagReleased))
	p = appendTime(appendTime(appendTime(p, it.Locked), it.Held), it.Released)
	if it.Kept != nil {
		p = it.Kept.pack(p)
	}
	for _, v := range it.Others {
		p = v.pack(p)
	}
	return p
}

func (v version) pack(p []byte) []byte {
	p = append(p, flagIf(v.Marker, flagMarker)|flagIf(v.Bad, flagBad))
	return binary.AppendUvarint(appendText(appendText(p, v.ID), v.ETag), uint64(v.Size))
}

func appendText(p []byte, text string) []byte {
	return append(binary.AppendUvarint(p, uint64(len(text))), text...)
}

// appendTime writes 0 for the zero time, and otherwise one more than the nanoseconds, and then the seconds.
func appendTime(p []byte, t time.Time) []byte {
	if t.IsZero() {
		return append(p, 0)
	}
	return binary.AppendUvarint(binary.AppendUvarint(p, uint64(t.Nanosecond())+1), uint64(t.Unix()))
}

// unpacked is room for an item and its kept version.
type unpacked struct {
	item item
	kept version
}

func (u *unpacked) read(packed string) *item {
	r := unpacker{packed}
	flags := r.number()
	u.item = item{Locked: r.time(), Held: r.time(), Released: r.time()}
	if flags&flagKept != 0 {
		u.kept, u.item.Kept = r.version(), &u.kept
	}
	for r.rest != "" {
		u.item.Others = append(u.item.Others, r.version())
	}
	return &u.item
}

// unpacker reads packed fields. Beyond the end it reads zeros.
type unpacker struct{ rest string }

func (r *unpacker) number() (n uint64) {
	for shift := 0; r.rest != ""; shift += 7 {
		b := r.rest[0]
		n, r.rest = n|uint64(b&0x7f)<<shift, r.rest[1:]
		if b < 0x80 {
			break
		}
	}
	return n
}

func (r *unpacker) text() string {
	length := r.number()
	length = min(length, uint64(len(r.rest)))
	text := r.rest[:length]
	r.rest = r.rest[length:]
	return text
}

func (r *unpacker) time() time.Time {
	nanos := r.number()
	if nanos == 0 {
		return time.Time{}
	}
	return time.Unix(int64(r.number()), int64(nanos-1))
}

func (r *unpacker) version() version {
	flags := r.number()
	return version{ID: r.text(), ETag: r.text(), Size: int64(r.number()), Marker: flags&flagMarker != 0, Bad: flags&flagBad != 0}
}
