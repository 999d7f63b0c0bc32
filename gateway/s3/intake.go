package s3

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"net/http"
	"sync"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/checksum"
	"holdfast/bucket/table"
	"holdfast/gateway/spool"
)

// outageTime is how long a chunk of a slow upload waits for a store that takes no writes, since a retry costs its client much.
const outageTime = 2 * time.Minute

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
// and checksums were right. Part is its number in a multipart upload, or 0.
func (c *call) receive(u table.Upload, expected checksum.Expected, part int) (bucket.Digest, error) {
	length, d := c.signed.Length, newDigester(expected, c.signed.Trailer)
	if length > bucket.MaxPart {
		return bucket.Digest{}, tooLarge()
	}
	room, err := c.room(part)
	if err != nil {
		return bucket.Digest{}, err
	}
	if length < 0 || length >= table.ChunkSize {
		if err := c.stream(u, d, room); err != nil {
			return bucket.Digest{}, err
		}
		return d.finish()
	}
	size := table.ChunkSize
	if length < smallBody {
		size = smallBody
	}
	p, err := c.collect(c.signed.Body, size, int64(size))
	defer p.release()
	if err != io.EOF {
		return bucket.Digest{}, cmp.Or(err, io.ErrShortBuffer)
	}
	d.add(p.data)
	digest, err := d.finish()
	if err == nil && len(p.data) > 0 {
		err = u.Add(c.ctx(), p.data)
	}
	return digest, err
}

// stream works on three chunks at once: it receives one (with its SHA-256), digests one, and stores one.
// A chunk that has arrived never waits for the next.
func (c *call) stream(u table.Upload, d *digester, room allowance) error {
	ctx, stop := context.WithCancel(c.ctx())
	defer stop()
	received, digested := make(chan piece), make(chan piece)
	var readErr, storeErr error
	var stages sync.WaitGroup
	stages.Go(func() {
		defer close(digested)
		for p := range received {
			d.add(p.data)
			digested <- p
		}
	})
	stages.Go(func() {
		for p := range digested {
			if storeErr == nil && len(p.data) > 0 {
				if storeErr = u.Add(table.Lasting(ctx, p.lasting), p.data); storeErr != nil {
					stop()
				}
			}
			p.release()
		}
	})
	for size := int64(0); readErr == nil && ctx.Err() == nil; {
		var p piece
		p, readErr = c.collect(c.signed.Body, table.ChunkSize, table.ChunkSize)
		if size += int64(len(p.data)); size > bucket.MaxPart {
			readErr = tooLarge()
		} else if size > room.bytes {
			readErr = room.refusal
		} else if readErr == nil {
			readErr = c.recheck()
		}
		if readErr != nil && readErr != io.EOF {
			stop()
		}
		received <- p
	}
	close(received)
	stages.Wait()
	if readErr == io.EOF {
		return storeErr
	}
	return cmp.Or(readErr, storeErr, ctx.Err())
}

// piece is bytes of a body, with the memory that they take.
type piece struct {
	data    []byte
	held    share
	pool    *sync.Pool // takes data back; may be nil
	lasting time.Time  // as in table.Lasting
}

func (p *piece) release() {
	if p.held.release(); p.pool != nil {
		p.pool.Put(new(p.data[:cap(p.data)]))
	}
	*p = piece{}
}

// allocate gives a piece an empty buffer for size bytes.
func (m memory) allocate(p *piece, size int) {
	switch size {
	case smallBody:
		p.pool = m.small
	case table.ChunkSize:
		p.pool = m.large
	default:
		p.data = make([]byte, 0, size)
		return
	}
	p.data = (*p.pool.Get().(*[]byte))[:0]
}

// collect reads size bytes, or fewer and the reader's error, for which it takes a share of cost bytes. Without a direct
// share it gathers them in a spool first. The piece must be released, also after an error.
func (c *call) collect(r io.Reader, size int, cost int64) (p piece, err error) {
	if p.held, err = c.tryDirect(c.memory.receive, cost); err != nil {
		return p, err
	}
	if p.held.direct {
		c.memory.allocate(&p, size)
		for cost <= smallBody || !c.mustSpool() {
			n, err := r.Read(p.data[len(p.data):size])
			if p.data = p.data[:len(p.data)+n]; err != nil || len(p.data) == size {
				return p, err
			}
		}
	}
	s := spool.Spool{Dir: c.config.SpoolDir}
	defer s.Close()
	_, err = s.Write(p.data)
	if p.release(); err == nil {
		_, err = io.Copy(&s, io.LimitReader(r, int64(size)-s.Len()))
	}
	if err != nil {
		return p, err
	}
	if c.slow() {
		p.lasting = time.Now().Add(outageTime)
	}
	if p.held, err = c.await(c.memory.receive, cost, c.received); err != nil {
		return p, err
	}
	c.memory.allocate(&p, size)
	buffer := bytes.NewBuffer(p.data)
	_, err = s.WriteTo(buffer)
	if p.data = buffer.Bytes(); err == nil && len(p.data) < size {
		err = io.EOF
	}
	return p, err
}
