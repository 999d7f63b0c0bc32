package reference

import (
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
)

// Metric is what a program says about one of its metrics.
type Metric struct {
	Help   string
	Labels []string
}

// Metrics are the metrics of one program, by name.
type Metrics map[string]Metric

// Gathered returns the metrics that have a value now.
func Gathered(from prometheus.Gatherer) (Metrics, error) {
	families, err := from.Gather()
	var text strings.Builder
	for i := 0; i < len(families) && err == nil; i++ {
		_, err = expfmt.MetricFamilyToText(&text, families[i])
	}
	if err != nil {
		return nil, err
	}
	return parseMetrics(text.String())
}

// CheckTextfile compares a part of metrics.md with a file for the textfile collector.
func CheckTextfile(t testing.TB, part, path string) {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	written, err := parseMetrics(string(text))
	if err != nil {
		t.Fatal(err)
	}
	CheckPart(t, "metrics.md", part, written.Table())
}

// parseMetrics reads Prometheus's text format.
func parseMetrics(text string) (Metrics, error) {
	parser := expfmt.NewTextParser(model.LegacyValidation)
	families, err := parser.TextToMetricFamilies(strings.NewReader(text))
	all := Metrics{}
	for name, family := range families {
		m := Metric{Help: family.GetHelp()}
		for _, series := range family.GetMetric() {
			for _, label := range series.GetLabel() {
				m.Labels = append(m.Labels, label.GetName())
			}
		}
		all[name] = m
	}
	return all, err
}

// Table lists holdfast's own metrics, without those of the Go runtime and of libraries.
func (all Metrics) Table() string {
	text := Head("Metric", "Labels", "Meaning")
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if !strings.HasPrefix(name, "holdfast_") {
			continue
		}
		labels := slices.Compact(slices.Sorted(slices.Values(all[name].Labels)))
		for i, label := range labels {
			labels[i] = code(label)
		}
		text += Row(code(name), strings.Join(labels, ", "), linked(all[name].Help))
	}
	return text
}
