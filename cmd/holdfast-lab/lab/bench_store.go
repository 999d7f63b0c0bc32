package lab

import (
	"fmt"
	"io"

	"holdfast/testnet/bench"
)

// benchStoreMessage is printed by testnet bench for each operation and program of the parts with a store of their own.
type benchStoreMessage struct {
	Op         string  `json:"op"`
	Program    string  `json:"program"` // holdfast, restic, kopia, minio or ipfs
	Runs       int     `json:"runs"`
	Seconds    float64 `json:"seconds"` // the median
	SecondsMin float64 `json:"seconds_min"`
	SecondsMax float64 `json:"seconds_max"`
	ClientCPU  float64 `json:"cpu_client_s"`
	NodesCPU   float64 `json:"cpu_nodes_s"`
	ClientMB   float64 `json:"rss_client_mb"`
	NodesMB    float64 `json:"rss_nodes_mb"`
	FetchedMB  float64 `json:"fetched_mb,omitempty"` // by a restore of holdfast
}

// MessageType implements cli.Message.
func (benchStoreMessage) MessageType() string { return "bench_store" }

func benchStore(r bench.StoreRow) benchStoreMessage {
	return benchStoreMessage{
		Op: r.Op, Program: r.Program, Runs: r.Runs, Seconds: r.Seconds.Median, SecondsMin: r.Seconds.Min, SecondsMax: r.Seconds.Max,
		ClientCPU: r.ClientCPU, NodesCPU: r.NodesCPU, ClientMB: float64(r.ClientMem) / 1e6, NodesMB: float64(r.NodesMem) / 1e6,
		FetchedMB: float64(r.Fetched) / 1e6,
	}
}

// writeStore expects the row of holdfast before the others of its operation.
func writeStore(out io.Writer, rows []bench.StoreRow) {
	if len(rows) == 0 {
		return
	}
	fmt.Fprint(out, "\nA store on one disk, unless a row names its nodes. Backups and restores count until they are\n"+
		"flushed. CPU seconds and peak memory are those of the client, and then of the nodes.\n\n")
	w := columns(out)
	fmt.Fprintf(w, "what\t\truns\tseconds\tmin..max\t%6s\t%6s\t%5s\tnodes\tthe store takes\n", "CPU", "nodes", "MB")
	var own bench.StoreRow
	for _, r := range rows {
		var op, share string
		if r.Program == bench.Holdfast {
			own, op = r, r.Op
		} else {
			share = shareOf(own, r)
		}
		if r.Fetched > 0 {
			share = fmt.Sprintf("%.1f MB from its nodes", float64(r.Fetched)/1e6)
		}
		fmt.Fprintf(w, "%s\t%s\t%4d\t%7.2f\t%.2f..%.2f\t%6.2f\t%6.2f\t%5s\t%5s\t%s\n", op, r.Program, r.Runs, r.Seconds.Median, r.Seconds.Min, r.Seconds.Max,
			r.ClientCPU, r.NodesCPU, megabytes(r.ClientMem), megabytes(r.NodesMem), share)
	}
	w.Flush()
	mean, compared := bench.MeanShare(rows)
	if compared > 1 {
		fmt.Fprintf(out, "\nIn the geometric mean of %d operations, the store takes %.2f of the fastest peer's time.\n", compared, mean)
	}
}

// shareOf compares holdfast's row with a peer's.
func shareOf(own, peer bench.StoreRow) string {
	share := fmt.Sprintf("%.2f of this time", own.Seconds.Median/peer.Seconds.Median)
	if bench.Accounted && peer.CPU() > 0 {
		share += fmt.Sprintf(", %.2f of this CPU", own.CPU()/peer.CPU())
	}
	return share
}
