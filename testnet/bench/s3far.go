package bench

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"

	"holdfast/testnet/line"
)

const (
	farNodeUp = 20 * megabit
	farObject = "/bench/far"

	sequentialRange = 64 << 10
	randomRange     = 16 << 10
	// rangeSpacing is the distance between random ranges. It is so large that none is served by what was fetched for another.
	rangeSpacing = 2 << 20
)

// farRound measures a gateway that reaches its nodes through a line. The clients are beside the gateway.
type farRound struct {
	*s3Round
	line *line.Line
}

// far makes a part of a measurement.
func far(measure func(farRound, context.Context) error) linePart {
	return linePart{fewNodes, func(l *lineRound, ctx context.Context) error {
		s := farRound{newS3Round(l.round), l.line}
		defer s.gateway.stop() // it still runs only after an error
		return measure(s, ctx)
	}}
}

// atDistance calls f while a new gateway runs. Each node sends at most nodeUp bytes a second, and 0 is no limit.
func (s farRound) atDistance(ctx context.Context, nodeUp int64, f func() error) (err error) {
	s.line.Measure(line.Shape{RoundTrip: s.RoundTrip, ServerUp: nodeUp, Beside: s.nodes.pids}, func() {
		if err = s.gateway.start(ctx); err == nil {
			err = f()
		}
	})
	if err != nil {
		return err
	}
	return s.gateway.stop()
}

func (s farRound) puts(ctx context.Context) error {
	return s.atDistance(ctx, 0, func() error {
		if err := s.gateway.makeBucket(ctx); err != nil {
			return err
		}
		for _, clients := range []int{1, 2, s3Clients} {
			took, err := s.gateway.run(ctx, load{clients, clients, s.loadTime() / 2, func(c *s3Client, i int) error {
				return c.Put(fmt.Sprintf("%s-%d", smallObject(i), clients), s.content(i, objectSize))
			}})
			if err != nil {
				return err
			}
			op := fmt.Sprintf("%s at %v, %d at a time", opPutSmall, s.RoundTrip, clients)
			s.compare("the limit", float64(clients)/s.RoundTrip.Seconds(), op)
			s.keep(op, took.rate(), perSecond, took)
		}
		return nil
	})
}

// storeFar commits one object of twice the LineSize, while the line has no shape. It returns the content, which the caller closes.
func (s farRound) storeFar(ctx context.Context) (*os.File, file, error) {
	f, err := writeRandom(filepath.Join(s.dir, "far.bin"), max(2*s.LineSize, minSize), s.Seed)
	if err == nil {
		err = s.gateway.start(ctx)
	}
	if err == nil {
		err = s.gateway.makeBucket(ctx)
	}
	if err != nil {
		return nil, f, err
	}
	r, err := os.Open(f.path)
	if err != nil {
		return nil, f, err
	}
	_, err = s.gateway.run(ctx, load{1, 1, 0, func(c *s3Client, _ int) error {
		return c.Do(http.MethodPut, farObject, r, f.size, io.Discard)
	}})
	if err == nil {
		err = s.gateway.stop()
	}
	if err != nil {
		r.Close()
	}
	return r, f, err
}

// read has one client of a new gateway read ranges of one size, and compares them. It also returns the bytes that were
// fetched for each that was served.
func (s farRound) read(ctx context.Context, nodeUp int64, content io.ReaderAt, size int64, offsets []int64) (
	took effect, fetched float64, err error,
) {
	want := make([]byte, size)
	err = s.atDistance(ctx, nodeUp, func() (err error) {
		before := s.line.Carried().Down
		took, err = s.gateway.run(ctx, load{1, len(offsets), 0, func(c *s3Client, i int) error {
			if _, err := content.ReadAt(want, offsets[i]); err != nil {
				return err
			}
			c.Header = fmt.Sprintf("Range: bytes=%d-%d\r\n", offsets[i], offsets[i]+size-1)
			return c.expect(farObject, want)
		}})
		fetched = float64(s.line.Carried().Down-before) / float64(size) / float64(len(offsets))
		return err
	})
	return took, fetched, err
}

// ranges reads the object's last quarter in order, so that no reading ahead is in vain, and then single ranges of the rest.
func (s farRound) ranges(ctx context.Context) error {
	content, f, err := s.storeFar(ctx)
	if err != nil {
		return err
	}
	defer content.Close()
	measure := func(order string, size int64, offsets []int64) error {
		took, fetched, err := s.read(ctx, 0, content, size, offsets)
		if err == nil {
			op := fmt.Sprintf("%s ranges of %d KiB at %v", order, size>>10, s.RoundTrip)
			s.keep(op, took.rate(), perSecond, took)
			s.keep(op+", fetched", fetched, "bytes for each served", effect{})
		}
		return err
	}
	var inOrder, scattered []int64
	for left := f.size / 4 / sequentialRange; left > 0; left-- {
		inOrder = append(inOrder, f.size-left*sequentialRange)
	}
	random := rand.New(source(s.Seed, "ranges"))
	for _, i := range random.Perm(int(max(1, f.size*3/4/rangeSpacing))) {
		scattered = append(scattered, int64(i)*rangeSpacing+random.Int64N(minSize/2))
	}
	if err := measure("sequential", sequentialRange, inOrder); err != nil {
		return err
	}
	if err := measure("random", randomRange, scattered); err != nil {
		return err
	}
	if err := s.gateway.forget(); err != nil {
		return err
	}
	return measure("a new machine's random", randomRange, scattered)
}

func (s farRound) uplinks(ctx context.Context) error {
	content, f, err := s.storeFar(ctx)
	if err != nil {
		return err
	}
	defer content.Close()
	took, _, err := s.read(ctx, farNodeUp, content, f.size, []int64{0})
	if err == nil {
		op := fmt.Sprintf("large GET at %v, 20 Mbit/s from each node", s.RoundTrip)
		s.compare("their sum", fewNodes*farNodeUp/1e6, op)
		s.keep(op, f.rate(took.seconds), "MB/s", took)
	}
	return err
}
