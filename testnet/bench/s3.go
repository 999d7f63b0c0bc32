package bench

import (
	"context"
	"fmt"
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

// S3Peer is what an S3Row is compared with, in the row's unit. Of several runs it is the peer's own median.
type S3Peer struct {
	Name   string
	Figure float64
}

const perSecond = "a second"

// s3Round measures a gateway. Only one server runs at a time.
type s3Round struct {
	*round
	gateway gateway
	minIOs  []minIO // what it is compared with
	prefix  string  // of its rows' names
	stored  string  // the folder of all shards
	noise   []byte
	peers   map[string][]S3Peer // by operation
	missing map[string]string
}

func newS3Round(r *round) *s3Round {
	s := &s3Round{round: r, noise: make([]byte, noiseSize), peers: map[string][]S3Peer{}, missing: map[string]string{}}
	s.gateway = gateway{client: r.client, endpoint: endpoint{nodes: r.nodes}}
	s.minIOs = []minIO{{"MinIO", 1}, redundantMinIO()}
	_, _ = source(r.Seed, "objects").Read(s.noise) // never fails
	return s
}

// s3 does the chosen parts that run on loopback, each on a network of its own.
func (b *bench) s3(ctx context.Context, dir string) error {
	steps := map[Part][]func(*s3Round, context.Context) error{
		S3Small: {(*s3Round).smallAtMinIO, (*s3Round).loneObjects, (*s3Round).smallObjects, (*s3Round).keepLedger},
		S3Large: {(*s3Round).largeObjects},
		S3Keys:  {(*s3Round).fewKeys, (*s3Round).manyKeys},
	}
	for _, part := range s3Parts() {
		if !b.choice.parts[part] || steps[part] == nil {
			continue
		}
		err := b.withNodes(ctx, dir, testnet.Config{Nodes: fewNodes}, func(r *round) error {
			s := newS3Round(r)
			s.stored = r.network.Dir()
			defer s.gateway.stop() // it still runs only after an error
			for _, step := range steps[part] {
				if err := step(s, ctx); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			return fmt.Errorf("%s: %w", part, err)
		}
	}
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
		Op: s.prefix + op, Figure: figure, Unit: unit, Runs: 1, Requests: e.requests, GatewayCPU: e.serverCPU, NodesCPU: e.nodesCPU, LoadCPU: e.loadCPU,
		Peers: s.peers[op], Missing: s.missing[op],
	})
	s.Progress(fmt.Sprintf("%s: %.2f %s", s.prefix+op, figure, unit))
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
		row.Peers = medianPeers(runs)
		rows = append(rows, row)
	}
	return rows
}

// medianPeers returns the peers of the first run, each with the median of the runs that have it.
func medianPeers(runs []S3Row) (peers []S3Peer) {
	byName := map[string][]S3Peer{}
	for _, run := range runs {
		for _, p := range run.Peers {
			byName[p.Name] = append(byName[p.Name], p)
		}
	}
	for _, first := range runs[0].Peers {
		peers = append(peers, medianBy(byName[first.Name], func(p S3Peer) float64 { return p.Figure }))
	}
	return peers
}
