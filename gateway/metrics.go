package gateway

import (
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"holdfast/gateway/s3"
	"holdfast/internal/concern"
	"holdfast/vault/buckets/bucketview"
)

// meters are what a gateway counts. docs/reference/metrics.md is generated from their help texts.
type meters struct {
	registry       *prometheus.Registry
	requests       *prometheus.CounterVec
	duration       *prometheus.HistogramVec
	received, sent prometheus.Counter
	aborted        prometheus.Counter
	expired        prometheus.Counter
	upkeepFailures prometheus.Counter
}

func newMeters(status func() Status, program string) *meters {
	m := &meters{registry: prometheus.NewRegistry()}
	counter := func(name, help string) prometheus.Counter {
		c := prometheus.NewCounter(prometheus.CounterOpts{Name: name, Help: help})
		m.registry.MustRegister(c)
		return c
	}
	m.received = counter("holdfast_s3_received_bytes_total", "Bytes in the bodies of requests.")
	m.sent = counter("holdfast_s3_sent_bytes_total", "Bytes in the bodies of responses.")
	m.aborted = counter("holdfast_s3_aborted_total", "Responses that were cut off after they had begun.")
	m.expired = counter("holdfast_s3_expired_total", "Versions and uploads that lifecycle rules have removed.")
	m.upkeepFailures = counter("holdfast_gateway_upkeep_failures_total", "Rounds of compaction, holds and automatic expiry that have failed.")
	m.requests = prometheus.NewCounterVec(prometheus.CounterOpts{Name: "holdfast_s3_requests_total", Help: "Finished requests."}, []string{"operation", "status"})
	m.duration = prometheus.NewHistogramVec(prometheus.HistogramOpts{
		Name: "holdfast_s3_request_duration_seconds", Help: "Time from a request's headers to the end of its response.", Buckets: prometheus.ExponentialBuckets(0.001, 4, 9),
	}, []string{"operation"})
	build := prometheus.NewGauge(prometheus.GaugeOpts{Name: "holdfast_gateway_build_info", Help: "Always 1.", ConstLabels: prometheus.Labels{"program": program}})
	build.Set(1)
	m.registry.MustRegister(m.requests, m.duration, build, statusMetrics(status), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return m
}

func (m *meters) count(r s3.Record) {
	m.requests.WithLabelValues(r.Operation, strconv.Itoa(r.Status)).Inc()
	m.duration.WithLabelValues(r.Operation).Observe(r.Duration.Seconds())
	m.received.Add(float64(max(r.Received, 0)))
	m.sent.Add(float64(max(r.Sent, 0)))
	if r.Aborted {
		m.aborted.Inc()
	}
}

// statusMetrics shows one Status for each scrape.
type statusMetrics func() Status

// Describe implements prometheus.Collector.
func (g statusMetrics) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector.
func (g statusMetrics) Collect(to chan<- prometheus.Metric) {
	gauge := func(name, help string, value float64) {
		to <- prometheus.MustNewConstMetric(prometheus.NewDesc(name, help, nil, nil), prometheus.GaugeValue, value)
	}
	counter := func(name, help string, value uint64) {
		to <- prometheus.MustNewConstMetric(prometheus.NewDesc(name, help, nil, nil), prometheus.CounterValue, float64(value))
	}
	one := map[bool]float64{true: 1}
	s, age, behind := g(), time.Duration(0), int64(0)
	for _, row := range s.Behind {
		behind += row.Bytes
	}
	if !s.Since.IsZero() {
		age = time.Since(s.Since)
	}
	gauge("holdfast_gateway_ready", "1 while /readyz answers 200.", one[s.Ready])
	gauge("holdfast_gateway_standby", "1 while it follows the other gateway of its pair.", one[s.Standby])
	gauge("holdfast_gateway_writable", "1 while writes are accepted, uploads among them.", one[s.Writable && !s.Full])
	gauge("holdfast_gateway_full", "1 while uploads are refused for lack of space. Reads and deletions go on.", one[s.Full])
	collectConcerns(to, s.Concerns)
	gauge("holdfast_gateway_stale", "1 while reads may lack acknowledged writes.", one[s.Stale])
	gauge("holdfast_gateway_uncommitted_bytes", "Durable bytes that are in no commit yet.", float64(s.Uncommitted))
	gauge("holdfast_gateway_uncommitted_age_seconds", "Age of the oldest write that is in no commit yet.", age.Seconds())
	gauge("holdfast_gateway_rows_behind", "Rows whose holders lack acknowledged writes.", float64(len(s.Behind)))
	gauge("holdfast_gateway_behind_bytes", "Bytes that these holders lack together.", float64(behind))
	gauge("holdfast_gateway_generation", "1 for the first writer, and one more for each takeover.", float64(s.Generation))
	if !s.Commit.Time.IsZero() {
		gauge("holdfast_gateway_last_commit_timestamp_seconds", "Certified time of the newest commit.", float64(s.Commit.Time.Unix()))
	}
	logAge := prometheus.NewDesc("holdfast_gateway_log_age_seconds",
		"Time since the last record of a database's log arrived. It is absent while the silence is accepted.", []string{"database"}, nil)
	for database, age := range s.LogAges {
		to <- prometheus.MustNewConstMetric(logAge, prometheus.GaugeValue, age.Seconds(), database)
	}
	counter("holdfast_gateway_records_total", "Records that have become durable.", s.Records)
	counter("holdfast_gateway_commits_total", "Commits.", s.Commits)
	counter("holdfast_gateway_commit_failures_total", "Attempts to commit that have failed.", s.CommitFailures)
	counter("holdfast_gateway_epochs_total", "Starts of the journal.", s.Epochs)
	counter("holdfast_gateway_doubtful_cuts_total", "Starts that left out a last write which they could not judge.", s.DoubtfulCuts)
	counter("holdfast_gateway_losses_total", "Starts that lacked acknowledged writes.", s.Losses)
	counter("holdfast_gateway_cache_hits_total", "Chunks that were read from memory.", s.CacheHits)
	counter("holdfast_gateway_disk_cache_hits_total", "Chunks that were read from the disk cache.", s.DiskHits)
	counter("holdfast_gateway_cache_misses_total", "Chunks that were read from nodes.", s.CacheMisses)
}

// collectConcerns also gives a zero for each of the gateway's own kinds.
func collectConcerns(to chan<- prometheus.Metric, all []concern.Concern) {
	counts := map[concern.Kind]float64{}
	for _, kind := range bucketview.GatewayKinds() {
		counts[kind] = 0
	}
	severities := map[concern.Severity]float64{concern.Critical: 0, concern.Warning: 0, concern.Note: 0}
	for _, c := range all {
		counts[c.Kind]++
		severities[c.Severity]++
	}
	bySeverity := prometheus.NewDesc("holdfast_gateway_concerns_by_severity", "Concerns of the gateway that stand, of all kinds.", []string{"severity"}, nil)
	for severity, n := range severities {
		to <- prometheus.MustNewConstMetric(bySeverity, prometheus.GaugeValue, n, string(severity))
	}
	desc := prometheus.NewDesc("holdfast_gateway_concerns", "Alarms of the gateway that stand.", []string{"kind"}, nil)
	for kind, n := range counts {
		to <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, n, string(kind))
	}
}
