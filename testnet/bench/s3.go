package bench

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"

	"holdfast/testnet"
)

// S3Row is a figure of the S3 gateway. Of several runs it is the median.
type S3Row struct {
	Op     string
	Figure float64
	Unit   string
	Runs   int

	Requests                      int     // 0 if the figure is no rate
	GatewayCPU, NodesCPU, LoadCPU float64 // seconds for all requests; the load is the benchmark's own

	Peers   []S3Peer
	Missing string // says why a peer was not measured
}

// S3Peer is what an S3Row is compared with, in the row's unit.
type S3Peer struct {
	Name   string
	Figure float64
}

const (
	perSecond = "a second"
	minIO     = "MinIO"
)

// s3Round measures a gateway. Only one server runs at a time.
type s3Round struct {
	*round
	gateway gateway
	noise   []byte
	peers   map[string][]S3Peer // by operation
	missing map[string]string
}

// s3 does the part of that name, on a network of its own.
func (b *bench) s3(ctx context.Context, dir string) error {
	return b.withNodes(ctx, dir, testnet.Config{Nodes: fewNodes}, func(r *round) error {
		s := &s3Round{round: r, noise: make([]byte, noiseSize), peers: map[string][]S3Peer{}, missing: map[string]string{}}
		s.gateway = gateway{client: r.client, endpoint: endpoint{nodes: r.nodes}}
		defer s.gateway.stop()                         // it still runs only after an error
		_, _ = source(b.Seed, "objects").Read(s.noise) // never fails
		large, err := writeRandom(filepath.Join(dir, "large.bin"), b.Size, b.Seed)
		if err != nil {
			return err
		}
		for _, step := range []func(context.Context) error{
			func(ctx context.Context) error { return s.measureMinIO(ctx, large) },
			s.fewKeys, s.loneObjects, s.smallObjects, s.keepLedger,
			func(ctx context.Context) error { return s.largeObjects(ctx, large) },
			s.manyKeys,
		} {
			if err := step(ctx); err != nil {
				return err
			}
		}
		return nil
	})
}

// measureMinIO gives the rows their figures of MinIO.
func (s *s3Round) measureMinIO(ctx context.Context, large file) error {
	if _, err := exec.LookPath("minio"); err != nil {
		for _, op := range []string{opPutSmall, opGetCached, opGetCold, opGetOnce, opMemorySmall, opPutLarge, opGetLarge, opMemoryLarge} {
			s.missing[op] = "no comparison: minio is not installed"
		}
		return nil
	}
	s.Progress("measure MinIO")
	e, stop, err := startMinIO(ctx, filepath.Join(s.dir, "minio"))
	if err != nil {
		return err
	}
	defer stop()
	if err := e.makeBucket(ctx); err != nil {
		return err
	}
	_, put, err := s.putSmall(ctx, e)
	if err != nil {
		return err
	}
	get, err := s.getCached(ctx, e, put.requests)
	if err != nil {
		return err
	}
	s.compare(minIO, put.rate(), opPutSmall)
	s.compare(minIO, get.rate(), opGetCached, opGetCold, opGetOnce)
	peak, _ := processPeak(e.pid) // it is 0 where it is not known
	s.compare(minIO, float64(peak)/1e6, opMemorySmall)
	put, err = s.putLarge(ctx, e, large)
	if err == nil {
		get, err = s.getLarge(ctx, e, large)
	}
	if err != nil {
		return err
	}
	s.compare(minIO, large.rate(put.seconds), opPutLarge)
	s.compare(minIO, large.rate(get.seconds), opGetLarge)
	peak, _ = processPeak(e.pid)
	s.compare(minIO, float64(peak)/1e6, opMemoryLarge)
	return nil
}

// compare gives a peer to rows that are kept later. A figure of 0 is not known.
func (s *s3Round) compare(peer string, figure float64, ops ...string) {
	for _, op := range ops {
		if figure > 0 {
			s.peers[op] = append(s.peers[op], S3Peer{peer, figure})
		}
	}
}

func (e effect) rate() float64 { return float64(e.requests) / e.seconds }

// keep adds a row to the report.
func (s *s3Round) keep(op string, figure float64, unit string, e effect) {
	s.s3Rows = append(s.s3Rows, S3Row{
		Op: op, Figure: figure, Unit: unit, Runs: 1, Requests: e.requests, GatewayCPU: e.serverCPU, NodesCPU: e.nodesCPU, LoadCPU: e.loadCPU,
		Peers: s.peers[op], Missing: s.missing[op],
	})
	s.Progress(fmt.Sprintf("%s: %.1f %s", op, figure, unit))
}

// keepMemory stops the gateway, and keeps the peak of its processes since the last such row.
func (s *s3Round) keepMemory(op string) error {
	if err := s.gateway.stop(); err != nil {
		return err
	}
	if Accounted {
		s.keep(op, float64(s.gateway.peak)/1e6, "MB", effect{})
	}
	s.gateway.peak = 0
	return nil
}

// medianS3Rows makes one row of the runs of each operation, in the order of the first run.
func medianS3Rows(all []S3Row) (rows []S3Row) {
	for _, first := range all {
		same := func(r S3Row) bool { return r.Op == first.Op }
		if slices.ContainsFunc(rows, same) {
			continue
		}
		runs := slices.DeleteFunc(slices.Clone(all), func(r S3Row) bool { return !same(r) })
		row := medianBy(runs, func(r S3Row) float64 { return r.Figure })
		row.Runs = len(runs)
		rows = append(rows, row)
	}
	return rows
}
