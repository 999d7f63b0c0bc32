package bench

import (
	"context"
	"errors"
	"io/fs"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	opPutSmall    = "PUT of 10 KB"
	opGetCached   = "GET of 10 KB, cached"
	opGetCold     = "GET of 10 KB, uncached"
	opGetDisk     = "GET of 10 KB, from the disk cache after a restart"
	opGetOnce     = "GET of 10 KB, only most file keys cached"
	opGetNew      = "GET of 10 KB, on a new machine"
	opMemorySmall = "peak memory, objects of 10 KB"

	objectSize    = 10_000
	noiseSize     = 4 << 20
	cachedObjects = 1000
	diskBlock     = 4 << 10
	commitsADay   = 24 // at one write a second
)

// content returns incompressible bytes that differ for each i.
func (s *s3Round) content(i, size int) []byte { return s.noise[i%(noiseSize-size):][:size] }

// loadTime is how long a rate is measured.
func (s *s3Round) loadTime() time.Duration { return 10 * s.Each }

func smallObject(i int) string { return "/bench/small/" + strconv.Itoa(i) }

// putSmall also returns the numbers of the objects that each client has written, the longest list first.
// A client waits for each write, so no two of its objects share a record, and so a file key.
func (s *s3Round) putSmall(ctx context.Context, e endpoint) (written [s3Clients][]int, took effect, err error) {
	settle()
	took, err = e.run(ctx, load{s3Clients, 2 * s3Clients, s.loadTime(), func(c *s3Client, i int) error {
		written[c.number] = append(written[c.number], i)
		return c.Put(smallObject(i), s.content(i, objectSize))
	}})
	slices.SortFunc(written[:], func(a, b []int) int { return len(b) - len(a) })
	return written, took, err
}

// getCached reads some of the objects once, and then measures reading them again and again.
func (s *s3Round) getCached(ctx context.Context, e endpoint, objects int) (effect, error) {
	objects = min(objects, cachedObjects)
	l := load{s3Clients, objects, 0, func(c *s3Client, i int) error {
		return c.expect(smallObject(i%objects), s.content(i%objects, objectSize))
	}}
	if _, err := e.run(ctx, l); err != nil {
		return effect{}, err
	}
	l.duration = s.loadTime() / 2
	return e.run(ctx, l)
}

// getOnce reads objects once each, in random order.
func (s *s3Round) getOnce(ctx context.Context, e endpoint, objects []int) (effect, error) {
	order := rand.New(source(s.Seed, "order")).Perm(len(objects))
	return e.run(ctx, load{s3Clients, min(len(objects), 5*cachedObjects), 0, func(c *s3Client, i int) error {
		return c.expect(smallObject(objects[order[i]]), s.content(objects[order[i]], objectSize))
	}})
}

// getEach has a new gateway read the objects before, and then measures reading the others. The shards are not in the
// page cache then.
func (s *s3Round) getEach(ctx context.Context, op string, before, objects []int, flags ...string) error {
	if err := s.gateway.restart(ctx, flags...); err != nil {
		return err
	}
	if _, err := s.getOnce(ctx, s.gateway.endpoint, before); err != nil {
		return err
	}
	evict(s.stored)
	took, err := s.getOnce(ctx, s.gateway.endpoint, objects)
	if err == nil {
		s.keep(op, took.rate(), perSecond, took)
	}
	return err
}

// smallAtMinIO gives the gateway's cached reads MinIO's cached ones as their peer, and its reads from shards MinIO's cold ones.
func (s *s3Round) smallAtMinIO(ctx context.Context) error {
	return s.atMinIO(ctx, func(m *minIOServer) error {
		written, put, err := s.putSmall(ctx, m.endpoint)
		if err != nil {
			return err
		}
		s.compare(m.name, put.rate(), opPutSmall)
		cached, err := s.getCached(ctx, m.endpoint, put.requests)
		if err != nil {
			return err
		}
		s.compare(m.name, cached.rate(), opGetCached, opGetDisk)
		if err := m.restartCold(ctx); err != nil {
			return err
		}
		cold, err := s.getOnce(ctx, m.endpoint, slices.Concat(written[:]...))
		s.compare(m.name, cold.rate(), opGetCold, opGetNew, opGetOnce)
		return err
	}, opMemorySmall, opPutSmall, opGetCached, opGetCold, opGetDisk, opGetNew, opGetOnce)
}

func (s *s3Round) smallObjects(ctx context.Context) error {
	if err := s.gateway.start(ctx, noDiskCache); err != nil {
		return err
	}
	written, put, err := s.putSmall(ctx, s.gateway.endpoint)
	if err != nil {
		return err
	}
	s.keep(opPutSmall, put.rate(), perSecond, put)
	get, err := s.getCached(ctx, s.gateway.endpoint, put.requests)
	if err != nil {
		return err
	}
	s.keep(opGetCached, get.rate(), perSecond, get)
	for _, op := range []string{opGetCold, opGetDisk} { // the first fills the disk cache
		if err := s.getEach(ctx, op, nil, written[0]); err != nil {
			return err
		}
	}
	return s.smallOnNewMachine(ctx, written[0], slices.Concat(written[1:]...))
}

// smallOnNewMachine reads objects that share no record, and then the others. It stops the gateway.
func (s *s3Round) smallOnNewMachine(ctx context.Context, apart, others []int) error {
	if err := s.gateway.forget(); err != nil {
		return err
	}
	if err := s.getEach(ctx, opGetNew, nil, apart); err != nil {
		return err
	}
	if err := s.getEach(ctx, opGetOnce, apart, others, noDiskCache); err != nil {
		return err
	}
	return s.keepMemory(opMemorySmall)
}

// loneObjects writes one object after another, so that each has a record of its own. They share the disk space of two commits.
func (s *s3Round) loneObjects(ctx context.Context) error {
	before, err := s.shardBytes()
	if err = errors.Join(err, s.gateway.start(ctx)); err != nil {
		return err
	}
	if err := s.gateway.makeBucket(ctx); err != nil {
		return err
	}
	took, err := s.gateway.run(ctx, load{1, int(s.Each/time.Millisecond) + 1, 0, func(c *s3Client, i int) error {
		return c.Put("/bench/lone/"+strconv.Itoa(i), s.content(noiseSize/2+i, objectSize))
	}})
	if err = errors.Join(err, s.gateway.stop()); err != nil {
		return err
	}
	after, err := s.shardBytes()
	if err != nil {
		return err
	}
	s.keep(opPutSmall+", one client", took.rate(), perSecond, took)
	s.keep("disk for a lone 10 KB, all nodes", float64(after-before)/float64(took.requests)/1e3, "KB", effect{})
	return nil
}

// keepLedger measures the largest commit so far, that of the small objects. At full scale it has more than an hour's writes.
func (s *s3Round) keepLedger(ctx context.Context) error {
	member := s.network.Names()[0]
	if err := s.network.Restart(ctx, member); err != nil { // it writes the files that only its database had
		return err
	}
	s.nodes = nodesOf(ctx, s.network)
	s.gateway.nodes = s.nodes
	entries, largest := map[string]int64{}, int64(0)
	err := walkBlocks(s.network.NodeDir(member), "entry", func(name string, size int64) {
		name = strings.TrimSuffix(name, ".cert")
		entries[name] += size
		largest = max(largest, entries[name])
	})
	if err == nil {
		s.keep("ledger files of a member, each commit", float64(largest)/1e3, "KB", effect{})
		s.keep("the same at one write a second", commitsADay*float64(largest)/1e3, "KB a day", effect{})
	}
	return err
}

// shardBytes leaves out the logs, which go soon after a commit has made shards of them.
func (s *s3Round) shardBytes() (sum int64, err error) {
	err = walkBlocks(s.network.Dir(), "shards", func(_ string, size int64) { sum += size })
	return sum, err
}

// walkBlocks calls f for each file below root that lies below a folder of that name, with its size in whole blocks.
func walkBlocks(root, folder string, f func(name string, size int64)) error {
	return fs.WalkDir(os.DirFS(root), ".", func(path string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() && strings.Contains(path, "/"+folder+"/") {
			var info fs.FileInfo
			if info, err = d.Info(); err == nil {
				f(d.Name(), (info.Size()+diskBlock-1)/diskBlock*diskBlock)
			}
		}
		if errors.Is(err, fs.ErrNotExist) { // a node has just removed it
			return nil
		}
		return err
	})
}
