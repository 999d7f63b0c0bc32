package directio

import "os"

// Reader is an ordinary io.ReaderAt until it is given a buffer. With one it reads ahead past the page cache,
// and is not safe for concurrent use. Whatever a direct read does not bring is asked for again in the
// ordinary way, so errors and the end of the file show at their exact places.
type Reader struct {
	File *os.File

	buf, ahead []byte // ahead is the part of buf that was read
	at         int64  // of ahead in the file
}

// SetBuffer gives r aligned memory of whole blocks; nil takes it away.
func (r *Reader) SetBuffer(buf []byte) { r.buf, r.ahead = buf, nil }

// ReadAt implements io.ReaderAt.
func (r *Reader) ReadAt(p []byte, off int64) (n int, err error) {
	for n < len(p) && (r.has(off) || r.fill(off)) {
		k := copy(p[n:], r.ahead[off-r.at:])
		n, off = n+k, off+int64(k)
	}
	k, err := r.File.ReadAt(p[n:], off)
	return n + k, err
}

func (r *Reader) has(off int64) bool { return r.at <= off && off-r.at < int64(len(r.ahead)) }

// fill reports whether it has read the byte at off. A read that falls short is the last direct one.
func (r *Reader) fill(off int64) bool {
	if r.buf == nil || setDirect(r.File, true) != nil {
		return false
	}
	r.at = off - off%BlockSize
	n, err := r.File.ReadAt(r.buf, r.at)
	r.ahead = r.buf[:n]
	if setDirect(r.File, false) != nil || err != nil {
		r.buf = nil
	}
	return r.has(off)
}
