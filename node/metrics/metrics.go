package metrics

import (
	"log/slog"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"holdfast/store/disk"
)

// Meters are what a node counts about itself. Names follow Prometheus's rules: base
// units, _total for counters, no label per object.
type Meters struct {
	Stored, Served        prometheus.Counter
	Appended, Built       prometheus.Counter
	Receipts, Votes, Acks prometheus.Counter
	Expired, Released     prometheus.Counter
	refusals              map[string]*prometheus.CounterVec // by protocol
	requests              *prometheus.HistogramVec
	corrupt, lost         prometheus.Counter
	trouble               *prometheus.CounterVec
}

// New registers the counters, and the program's version, with r.
func New(r prometheus.Registerer, version string) *Meters {
	counter := func(name, help string) prometheus.Counter {
		c := prometheus.NewCounter(prometheus.CounterOpts{Name: name, Help: help})
		r.MustRegister(c)
		return c
	}
	build := prometheus.NewGauge(prometheus.GaugeOpts{
		Name: "holdfast_build_info", Help: "Always 1; the version is a label.",
		ConstLabels: prometheus.Labels{"version": version},
	})
	build.Set(1)
	r.MustRegister(build)
	refusals := map[string]*prometheus.CounterVec{}
	for _, protocol := range []string{ProtocolLedger, ProtocolShard} {
		refusals[protocol] = prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "holdfast_" + protocol + "_refusals_total", Help: "Requests refused, by the number of the refusal in docs/spec/protocol.md.",
		}, []string{"number"})
		r.MustRegister(refusals[protocol])
	}
	requests := prometheus.NewHistogramVec(prometheus.HistogramOpts{
		Name: "holdfast_request_duration_seconds", Help: "Duration of peers' requests, from the end of the request to the end of the response.",
		Buckets: []float64{.001, .005, .02, .1, .5, 2, 10, 60},
	}, []string{"rpc", "code"})
	trouble := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "holdfast_volume_io_errors_total", Help: "Files that could not be read or moved, and failures of the index.",
	}, []string{"volume", "op"})
	r.MustRegister(requests, trouble)
	return &Meters{
		refusals: refusals, requests: requests, trouble: trouble,
		Stored:   counter("holdfast_shard_put_bytes_total", "Payload bytes put on the volume."),
		Served:   counter("holdfast_shard_get_bytes_total", "Payload bytes served."),
		Appended: counter("holdfast_log_append_bytes_total", "Bytes appended to the logs of buckets."),
		Built:    counter("holdfast_shard_built_bytes_total", "Payload bytes that were built here instead of sent by their writer."),
		Receipts: counter("holdfast_receipts_total", "Receipts signed."),
		Votes:    counter("holdfast_votes_total", "Votes signed."),
		Acks:     counter("holdfast_acks_total", "Certificates stored and acknowledged."),
		Expired:  counter("holdfast_shards_let_go_total", "Provisional shards removed because no entry ever named them."),
		Released: counter("holdfast_released_bytes_total", "Bytes erased because a deletion in their vault was certified."),
		corrupt:  counter("holdfast_shards_corrupt_total", "Shards found corrupt and put into quarantine."),
		lost:     counter("holdfast_shards_lost_total", "Shards that disappeared without the node removing them."),
	}
}

// The protocols whose refusals are counted, as metrics name them.
const (
	ProtocolLedger = "ledger"
	ProtocolShard  = "shard"
)

// Refused counts the refusals of a protocol.
func (m *Meters) Refused(protocol string) func(number uint64) {
	of := m.refusals[protocol]
	return func(number uint64) { of.WithLabelValues(strconv.FormatUint(number, 10)).Inc() }
}

// Answered counts the requests of a protocol. The code is 0, or the number of the refusal.
func (m *Meters) Answered(protocol string) func(verb string, number uint64, took time.Duration) {
	return func(verb string, number uint64, took time.Duration) {
		m.requests.WithLabelValues(protocol+"/"+verb, strconv.FormatUint(number, 10)).Observe(took.Seconds())
	}
}

// Report counts and logs what the shelf of a volume has found out.
func (m *Meters) Report(log *slog.Logger, volume string) func(disk.Event) {
	for _, op := range []string{opRead, opIndex} {
		m.trouble.WithLabelValues(volume, op)
	}
	return func(e disk.Event) {
		switch e.Kind {
		case disk.Corrupt:
			m.corrupt.Inc()
		case disk.Lost:
			m.lost.Inc()
		case disk.Unreadable:
			m.trouble.WithLabelValues(volume, opRead).Inc()
		default:
			m.trouble.WithLabelValues(volume, opIndex).Inc()
		}
		log.Error(e.Kind.String(), "volume", volume, "shard", e.Key.String(), "error", e.Err)
	}
}

// What can go wrong with a volume, as metrics name it.
const (
	opRead  = "read"
	opIndex = "index"
)
