package lab

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"holdfast/testnet/bench"
)

// benchLineMessage is printed by testnet bench for each measurement over an emulated line.
type benchLineMessage struct {
	Part        string  `json:"part"`
	Op          string  `json:"op"`
	RoundTripMS int64   `json:"round_trip_ms"`
	Runs        int     `json:"runs"`
	Seconds     float64 `json:"seconds"`
	RoundTrips  int     `json:"round_trips"` // the longest chain of requests and answers
	Up          int64   `json:"bytes_up"`
	Down        int64   `json:"bytes_down"`
	ClientCPU   float64 `json:"cpu_client_s"`
	ClientMB    float64 `json:"rss_client_mb"`
	Figure      float64 `json:"figure,omitempty"`
	Unit        string  `json:"unit,omitempty"` // of the figure
	Peer        string  `json:"peer,omitempty"` // the program that did the same over the same line
	PeerSeconds float64 `json:"peer_seconds,omitempty"`
	Missing     string  `json:"missing,omitempty"` // why the row, or its peer, was not measured
}

// MessageType implements cli.Message.
func (benchLineMessage) MessageType() string { return "bench_line" }

func benchLine(r bench.LineRow) benchLineMessage {
	return benchLineMessage{
		Part: string(r.Part), Op: r.Op, RoundTripMS: r.RoundTrip.Milliseconds(), Runs: r.Runs, Seconds: r.Seconds, RoundTrips: r.RoundTrips,
		Up: r.Up, Down: r.Down, ClientCPU: r.ClientCPU, ClientMB: float64(r.ClientMem) / 1e6,
		Figure: r.Figure, Unit: r.Unit, Peer: r.Peer, PeerSeconds: r.PeerSeconds, Missing: r.Missing,
	}
}

func writeLines(out io.Writer, rows []bench.LineRow) {
	if len(rows) == 0 {
		return
	}
	fmt.Fprint(out, "\nOver an emulated line with 20 Mbit/s up and 100 down. 'ms' is its round trip, and 'trips' the\n"+
		"longest chain of requests and answers. CPU seconds and peak memory are the client's.\n\n")
	w := columns(out)
	defer w.Flush()
	fmt.Fprintf(w, "what\t%3s\t%7s\t%5s\t%6s\t%7s\t%5s\t%6s\t\n", "ms", "seconds", "trips", "MB up", "MB down", "CPU", "memory")
	for _, r := range rows {
		if r.Seconds == 0 {
			fmt.Fprintf(w, "%s\t\t\t\t\t\t\t\t%s\n", r.Op, r.Missing)
			continue
		}
		fmt.Fprintf(w, "%s\t%3d\t%7.2f\t%5d\t%6.2f\t%7.2f\t%5.2f\t%6s\t%s\n", r.Op, r.RoundTrip.Milliseconds(), r.Seconds, r.RoundTrips,
			float64(r.Up)/1e6, float64(r.Down)/1e6, r.ClientCPU, megabytes(r.ClientMem), lineRemarks(r))
	}
}

func lineRemarks(r bench.LineRow) string {
	var figure, peer string
	if r.Unit != "" {
		figure = fmt.Sprintf("%.2f %s", r.Figure, r.Unit)
	}
	if r.Peer != "" {
		peer = fmt.Sprintf("%.2f of %s's %.2f s", r.Seconds/r.PeerSeconds, r.Peer, r.PeerSeconds)
	}
	return strings.Join(slices.DeleteFunc([]string{figure, peer, r.Missing}, func(s string) bool { return s == "" }), "; ")
}
