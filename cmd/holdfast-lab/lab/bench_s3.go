package lab

import (
	"fmt"
	"io"
	"strings"

	"holdfast/testnet/bench"
)

// benchS3Message is printed by testnet bench for each figure of the parts s3 and store-s3.
type benchS3Message struct {
	Op         string        `json:"op"`
	Figure     float64       `json:"figure"`
	Unit       string        `json:"unit"`
	Runs       int           `json:"runs"`
	Requests   int           `json:"requests,omitempty"`
	GatewayCPU float64       `json:"cpu_gateway_s,omitempty"` // for all requests
	NodesCPU   float64       `json:"cpu_nodes_s,omitempty"`
	LoadCPU    float64       `json:"cpu_load_s,omitempty"` // of the benchmark's own clients
	Peers      []benchS3Peer `json:"peers,omitempty"`
	Missing    string        `json:"missing,omitempty"` // why a peer was not measured
}

// benchS3Peer is what a figure is compared with.
type benchS3Peer struct {
	Name   string  `json:"name"`
	Figure float64 `json:"figure"` // in the same unit
}

// MessageType implements cli.Message.
func (benchS3Message) MessageType() string { return "bench_s3" }

func benchS3(r bench.S3Row) benchS3Message {
	m := benchS3Message{
		Op: r.Op, Figure: r.Figure, Unit: r.Unit, Runs: r.Runs, Requests: r.Requests,
		GatewayCPU: r.GatewayCPU, NodesCPU: r.NodesCPU, LoadCPU: r.LoadCPU, Missing: r.Missing,
	}
	for _, p := range r.Peers {
		m.Peers = append(m.Peers, benchS3Peer(p))
	}
	return m
}

func writeS3(out io.Writer, rows []bench.S3Row) {
	if len(rows) == 0 {
		return
	}
	fmt.Fprint(out, "\nThe S3 gateway, with 4 nodes. CPU is in milliseconds for each request: of the gateway,\n"+
		"all nodes and the clients. Memory includes the mapped pages of the table.\n\n")
	w := columns(out)
	defer w.Flush()
	fmt.Fprintf(w, "what\t\t\t%7s\t%7s\t%7s\t\n", "gateway", "nodes", "clients")
	for _, r := range rows {
		cpu := "\t\t"
		if each := 1e3 / float64(max(1, r.Requests)); r.Requests > 0 && bench.Accounted {
			cpu = fmt.Sprintf("%7.2f\t%7.2f\t%7.2f", r.GatewayCPU*each, r.NodesCPU*each, r.LoadCPU*each)
		}
		var remarks []string
		for _, p := range r.Peers {
			remarks = append(remarks, fmt.Sprintf("%.2f of %s (%.0f)", r.Figure/p.Figure, p.Name, p.Figure))
		}
		if r.Missing != "" {
			remarks = append(remarks, r.Missing)
		}
		fmt.Fprintf(w, "%s\t%8.2f\t%s\t%s\t%s\n", r.Op, r.Figure, r.Unit, cpu, strings.Join(remarks, "; "))
	}
}
