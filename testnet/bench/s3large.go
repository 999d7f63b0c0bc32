package bench

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"
)

const (
	opPutLarge    = "PUT of large objects"
	opCommitLarge = "the same until they are committed"
	opGetLarge    = "GET of large objects"
	opMemoryLarge = "peak memory, large objects"

	largeObject = 64 << 20
)

// rate is in MB a second.
func (f file) rate(seconds float64) float64 { return float64(f.size) / 1e6 / seconds }

// asObjects is a load that calls do for each piece of the file. Pieces have 64 MiB, unless that leaves a client without one.
func (f file) asObjects(do func(c *s3Client, target string, offset, size int64) error) load {
	size := min(largeObject, f.size/s3Clients)
	return load{clients: s3Clients, requests: int((f.size + size - 1) / size), do: func(c *s3Client, i int) error {
		offset := int64(i) * size
		return do(c, "/bench/large/"+strconv.Itoa(i), offset, min(size, f.size-offset))
	}}
}

func (s *s3Round) putLarge(ctx context.Context, e endpoint, f file) (effect, error) {
	r, err := os.Open(f.path)
	if err != nil {
		return effect{}, err
	}
	defer r.Close()
	settle()
	return e.run(ctx, f.asObjects(func(c *s3Client, target string, offset, size int64) error {
		return c.Do(http.MethodPut, target, io.NewSectionReader(r, offset, size), size, io.Discard)
	}))
}

// getLarge compares the objects with the file, which is in the page cache. It writes nothing, since the client's
// disk would otherwise set the pace for both servers.
func (s *s3Round) getLarge(ctx context.Context, e endpoint, f file) (effect, error) {
	r, err := os.Open(f.path)
	if err != nil {
		return effect{}, err
	}
	defer r.Close()
	if _, err := io.Copy(io.Discard, r); err != nil {
		return effect{}, err
	}
	return e.run(ctx, f.asObjects(func(c *s3Client, target string, offset, size int64) error {
		body := &comparison{want: io.NewSectionReader(r, offset, size)}
		err := c.Do(http.MethodGet, target, nil, 0, body)
		if err == nil && body.equal != size {
			return fmt.Errorf("%s: %w", opGetLarge, ErrDiffers)
		}
		return err
	}))
}

// comparison takes only the bytes that a reader has.
type comparison struct {
	want  io.Reader
	equal int64
	buf   []byte
}

func (c *comparison) Write(p []byte) (int, error) {
	c.buf = slices.Grow(c.buf[:0], len(p))[:len(p)]
	if _, err := io.ReadFull(c.want, c.buf); err != nil || !bytes.Equal(p, c.buf) {
		return 0, errors.Join(ErrDiffers, err)
	}
	c.equal += int64(len(p))
	return len(p), nil
}

// largeObjects measures a file as objects, beside MinIO and beside its backup and restore.
func (s *s3Round) largeObjects(ctx context.Context) error {
	f, err := writeRandom(filepath.Join(s.dir, "large.bin"), s.Size, s.Seed)
	if err != nil {
		return err
	}
	if err := s.largeAtMinIO(ctx, f); err != nil {
		return err
	}
	if err := s.backUpLarge(ctx, f); err != nil {
		return err
	}
	if err := s.gateway.start(ctx); err != nil {
		return err
	}
	if err := s.gateway.makeBucket(ctx); err != nil {
		return err
	}
	return s.largeAtGateway(ctx, f)
}

// largeAtGateway needs a running gateway with the bucket, and stops it.
func (s *s3Round) largeAtGateway(ctx context.Context, f file) error {
	put, err := s.putLarge(ctx, s.gateway.endpoint, f)
	if err != nil {
		return err
	}
	s.keep(opPutLarge, f.rate(put.seconds), "MB/s", put)
	answered := time.Now()
	if err := s.gateway.stop(); err != nil {
		return err
	}
	settle()
	s.keep(opCommitLarge, f.rate(put.seconds+time.Since(answered).Seconds()), "MB/s", effect{})
	if err := s.gateway.start(ctx); err != nil {
		return err
	}
	evict(s.stored)
	get, err := s.getLarge(ctx, s.gateway.endpoint, f)
	if err != nil {
		return err
	}
	s.keep(opGetLarge, f.rate(get.seconds), "MB/s", get)
	return s.keepMemory(opMemoryLarge)
}

func (s *s3Round) largeAtMinIO(ctx context.Context, f file) error {
	return s.atMinIO(ctx, func(m *minIOServer) error {
		put, err := s.putLarge(ctx, m.endpoint, f)
		if err != nil {
			return err
		}
		answered := time.Now()
		m.stop()
		settle()
		s.compare(m.name, f.rate(put.seconds+time.Since(answered).Seconds()), opCommitLarge)
		s.compare(m.name, f.rate(put.seconds), opPutLarge)
		if err := m.restartCold(ctx); err != nil {
			return err
		}
		get, err := s.getLarge(ctx, m.endpoint, f)
		s.compare(m.name, f.rate(get.seconds), opGetLarge)
		return err
	}, opMemoryLarge, opPutLarge, opCommitLarge, opGetLarge)
}

func (s *s3Round) backUpLarge(ctx context.Context, f file) error {
	backup, _, err := s.command(ctx, sample{source: SourceFile, op: opBackup}, "backup", f.path)
	if err != nil {
		return err
	}
	target := filepath.Join(s.dir, "restored")
	defer removeTree(target)
	restore, _, err := s.command(ctx, sample{source: SourceFile, op: opRestore}, "restore", "latest", "--target", target)
	if err != nil {
		return err
	}
	for _, took := range []sample{backup, restore} {
		s.Progress(fmt.Sprintf("%s: %.1f s, CPU %.1f s in the client and %.1f s in the nodes", took.op, took.client.seconds, took.client.cpu, took.nodesCPU))
	}
	s.compare(opBackup, f.rate(backup.client.seconds), opPutLarge, opCommitLarge)
	s.compare(opRestore, f.rate(restore.client.seconds), opGetLarge)
	return nil
}
