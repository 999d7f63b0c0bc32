package disk

import (
	"holdfast/internal/system/directio"
	"holdfast/store"
)

// bufferSize is how much is collected before it is written with one call, and
// room for the group that is hashed last.
const bufferSize = 512<<10 + store.GroupSize

// newBuffer makes a buffer whose first byte is aligned.
func newBuffer() *[bufferSize]byte { return (*[bufferSize]byte)(directio.Buffer(bufferSize)) }

// longBuffer returns one for a large payload while some are free, and nil otherwise.
func (d *Disk) longBuffer(payload int64) (buf []byte, giveBack func()) {
	if payload < directio.LongSize {
		return nil, func() {}
	}
	return d.long.Borrow()
}

// writeBuffer is longBuffer, or else one of bufferSize.
func (d *Disk) writeBuffer(payload int64) (buf []byte, giveBack func()) {
	if buf, giveBack = d.longBuffer(payload); buf != nil {
		return buf, giveBack
	}
	short := d.buffers.Get().(*[bufferSize]byte)
	return short[:], func() { d.buffers.Put(short) }
}
