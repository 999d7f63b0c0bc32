//go:build slow

package bench

import (
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
)

// TestS3 runs the part at a tiny scale. The part itself compares all that it reads.
func TestS3(t *testing.T) {
	effort.Slow(t)
	if testing.Short() {
		t.Skip("starts processes")
	}
	c := tiny(t)
	c.Parts, c.Size, c.Keys, c.LineSize, c.RoundTrip = []Part{S3}, minSize, 1000, minSize, time.Millisecond
	report, err := Run(t.Context(), c)
	must(t, err)
	var got []string
	for _, r := range report.S3 {
		if r.Figure <= 0 || r.Runs != 1 || strings.HasPrefix(r.Op, "disk") && r.Figure < 2*objectSize/1e3 {
			t.Errorf("%+v", r)
		}
		if strings.HasSuffix(r.Op, "fetched") && r.Figure < 1 {
			t.Errorf("ranges were served without crossing the line: %+v", r)
		}
		if strings.HasSuffix(r.Op, "fetched") && r.Figure > 48 {
			t.Errorf("a short range has cost its whole chunk: %+v", r)
		}
		for _, p := range r.Peers {
			r.Op += " | " + p.Name
		}
		if r.Missing == "no comparison: minio is not installed" {
			r.Op += " | no minio"
		}
		got = append(got, r.Op)
	}
	want := []string{
		"PUT of 10 KB at 1ms, 1 at a time | the limit", "PUT of 10 KB at 1ms, 2 at a time | the limit",
		"PUT of 10 KB at 1ms, 16 at a time | the limit",
		"sequential ranges of 64 KiB at 1ms", "sequential ranges of 64 KiB at 1ms, fetched",
		"random ranges of 16 KiB at 1ms", "random ranges of 16 KiB at 1ms, fetched",
		"a new machine's random ranges of 16 KiB at 1ms", "a new machine's random ranges of 16 KiB at 1ms, fetched",
		"large GET at 1ms, 20 Mbit/s from each node | their sum",
		"PUT of 10 KB, one client", "disk for a lone 10 KB, all nodes",
		"PUT of 10 KB | no minio", "GET of 10 KB, cached | no minio", "GET of 10 KB, uncached | no minio",
		opGetDisk + " | no minio", opGetNew + " | no minio", opGetOnce + " | no minio",
		"peak memory, objects of 10 KB | no minio", "ledger files of a member, each commit", "the same at one write a second",
		"PUT of large objects | backup | no minio", "the same until they are committed | backup | no minio",
		"GET of large objects | restore | no minio", "peak memory, large objects | no minio",
		"GET among 10 keys, uncached", "list page among 10 keys",
		"GET among 1000 keys, uncached | 10 keys", "list page among 1000 keys | 10 keys", "peak memory, 1000 keys",
	}
	want = slices.DeleteFunc(want, func(op string) bool { return !Accounted && strings.HasPrefix(op, "peak memory") })
	if !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}

func TestMedianS3Rows(t *testing.T) {
	got := medianS3Rows([]S3Row{{Op: "a", Figure: 9}, {Op: "b", Figure: 5}, {Op: "a", Figure: 1}, {Op: "a", Figure: 2, Requests: 7}})
	if len(got) != 2 || got[0].Figure != 2 || got[0].Requests != 7 || got[0].Runs != 3 || got[1].Op != "b" || got[1].Runs != 1 {
		t.Errorf("%+v", got)
	}
}

func TestEachPeerHasItsOwnMedian(t *testing.T) {
	got := medianS3Rows([]S3Row{
		{Figure: 1, Peers: []S3Peer{{"one", 20}, {"four", 7}}},
		{Figure: 2, Peers: []S3Peer{{"one", 90}, {"four", 5}}},
		{Figure: 3, Peers: []S3Peer{{"one", 10}, {"four", 6}}},
	})
	if want := []S3Peer{{"one", 20}, {"four", 6}}; !slices.Equal(got[0].Peers, want) {
		t.Errorf("got %v, want %v", got[0].Peers, want)
	}
}

func TestOnlyChosenPartsOfS3AreRepeated(t *testing.T) {
	again := choose([]Part{Put, S3Large, S3Keys}).varying()
	for _, p := range Parts() {
		if again.parts[p] != (p == S3Large) {
			t.Errorf("%s is repeated: %v", p, again.parts[p])
		}
	}
}
