package s3

import (
	"bytes"
	"cmp"
	"io"
	"net/http"
	"sync"

	"holdfast/internal/bucket"
	"holdfast/internal/bucket/checksum"
	"holdfast/internal/bucket/table"
)

// digester computes the digests of pieces that are handed to it.
type digester struct {
	piece bytes.Reader
	sums  *checksum.Reader
	size  int64
}

func newDigester(e checksum.Expected, trailer func(string) string) *digester {
	d := &digester{}
	d.sums = checksum.NewReader(&d.piece, e, trailer)
	return d
}

// add reads a piece through the checksums and into itself, which moves no bytes.
func (d *digester) add(piece []byte) {
	if len(piece) > 0 {
		d.piece.Reset(piece)
		n, _ := d.sums.Read(piece) // it fails only at the end
		d.size += int64(n)
	}
}

// finish compares the digests with the expected ones.
func (d *digester) finish() (bucket.Digest, error) {
	if _, err := d.sums.Read(nil); err != io.EOF {
		return bucket.Digest{}, err
	}
	return bucket.Digest{Size: d.size, ETag: bucket.ETag{MD5: d.sums.MD5()}, Checksum: d.sums.Sum()}, nil
}

func tooLarge() error {
	return refuse(http.StatusBadRequest, "EntityTooLarge", "One request may store %d GiB. Use a multipart upload with smaller parts.", bucket.MaxPart>>30)
}

// receive stores the request's body in an upload. It succeeds only if the body was whole, and its signatures
// and checksums were right.
func (c *call) receive(u table.Upload, expected checksum.Expected) (bucket.Digest, error) {
	length, d := c.signed.Length, newDigester(expected, c.signed.Trailer)
	if length > bucket.MaxPart {
		return bucket.Digest{}, tooLarge()
	}
	if length < 0 || length >= table.ChunkSize {
		if err := c.stream(u, d); err != nil {
			return bucket.Digest{}, err
		}
		return d.finish()
	}
	pool := c.memory.small
	if length >= smallBody {
		pool = c.memory.large
		if err := c.reserve(c.memory.receive, table.ChunkSize); err != nil {
			return bucket.Digest{}, err
		}
		defer c.reserved.release()
	}
	buffer := pool.Get().(*[]byte)
	defer pool.Put(buffer)
	content, err := fill(c.signed.Body, *buffer)
	if err != io.EOF {
		return bucket.Digest{}, cmp.Or(err, io.ErrShortBuffer)
	}
	d.add(content)
	digest, err := d.finish()
	if err == nil && len(content) > 0 {
		err = u.Add(c.ctx(), content)
	}
	return digest, err
}

// stream works on three chunks at once: it receives one (with its SHA-256), digests one, and stores one.
func (c *call) stream(u table.Upload, d *digester) error {
	var buffers [3]*[]byte
	if err := c.reserve(c.memory.receive, int64(len(buffers))*table.ChunkSize); err != nil {
		return err
	}
	defer c.reserved.release()
	for i := range buffers {
		buffers[i] = c.memory.large.Get().(*[]byte)
		defer c.memory.large.Put(buffers[i])
	}
	var received, digested []byte
	var readErr, storeErr error
	for i := 0; readErr == nil || len(received)+len(digested) > 0; i++ {
		var next []byte
		var wg sync.WaitGroup
		wg.Go(func() { d.add(received) })
		if len(digested) > 0 {
			wg.Go(func() { storeErr = u.Add(c.ctx(), digested) })
		}
		if readErr == nil {
			next, readErr = fill(c.signed.Body, *buffers[i%len(buffers)])
		}
		wg.Wait()
		switch received, digested = next, received; {
		case readErr != nil && readErr != io.EOF:
			return readErr
		case storeErr != nil:
			return storeErr
		case d.size > bucket.MaxPart:
			return tooLarge()
		}
	}
	return nil
}

// fill reads until the buffer is full or the reader fails. Unlike io.ReadFull, it never hides the reader's error.
func fill(r io.Reader, buffer []byte) (filled []byte, err error) {
	n := 0
	for n < len(buffer) && err == nil {
		var m int
		m, err = r.Read(buffer[n:])
		n += m
	}
	return buffer[:n], err
}
