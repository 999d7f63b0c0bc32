package lab

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"

	"holdfast/cmd/holdfast/cli"
	"holdfast/testnet/bench"
)

func partNames() string {
	var names []string
	for _, p := range bench.Parts() {
		names = append(names, string(p))
	}
	return strings.Join(names, ",")
}

// printBench prints the report: a table for people, or a JSON line for each row.
func printBench(a *cli.App, r bench.Report) {
	if a.JSON {
		emitBench(a, r)
		return
	}
	writePrimitives(a.Out, r)
	writeFloors(a.Out, r)
	writeRows(a.Out, r)
	writeLines(a.Out, r.Lines)
	writeS3(a.Out, r.S3)
	writeStore(a.Out, r.Store)
}

func columns(w io.Writer) *tabwriter.Writer { return tabwriter.NewWriter(w, 0, 0, 2, ' ', 0) }

func writePrimitives(out io.Writer, r bench.Report) {
	if len(r.Primitives) == 0 {
		return
	}
	fmt.Fprintf(out, "Primitives on this machine (%s, %d cores)\n\n", r.Machine.System, r.Machine.Cores)
	w := columns(out)
	fmt.Fprintf(w, "primitive\t%12s\t%12s\t%9s\twhat\n", "MB/s, one", "MB/s, n", "CPU s/GB")
	for _, p := range r.Primitives {
		fmt.Fprintf(w, "%s\t%12.0f\t%7.0f, %2d\t%9.3f\t%s\n", p.Name, p.OneMBps, p.AllMBps, p.Copies, p.CPUperGB, p.What())
	}
	w.Flush()
	fmt.Fprintln(out)
}

// writeFloors shows what each floor is made of.
func writeFloors(out io.Writer, r bench.Report) {
	for _, row := range r.Rows {
		if len(row.Floor.Terms) == 0 || row.Part == bench.Degraded { // its floor is that of the healthy read
			continue
		}
		fmt.Fprintf(out, "Floor of %s %s: CPU seconds for 10^9 bytes of the source\n\n", row.Source, row.Op)
		w := columns(out)
		for _, t := range row.Floor.Terms {
			fmt.Fprintf(w, "%s\t%5.2f x %6.3f\t= %6.3f\t%3.0f %%\n", t.Primitive, t.Factor, t.CPU/t.Factor, t.CPU, 100*t.CPU/row.Floor.CPU())
		}
		fmt.Fprintf(w, "sum\t\t= %6.3f\t%d cores: %.0f MB/s\n", row.Floor.CPU(), row.Floor.Cores, float64(row.Floor.Cores)*1000/row.Floor.CPU())
		w.Flush()
		if row.Floor.Disk > 0 {
			fmt.Fprintf(out, "the disk alone: %.0f MB/s\n", row.Floor.Disk)
		}
		fmt.Fprintln(out)
	}
}

func writeRows(out io.Writer, r bench.Report) {
	if len(r.Rows) == 0 {
		return
	}
	fmt.Fprintln(out, "Measured. MB: 10^6 bytes of the source. CPU: seconds for 10^9 of them, of the client, all nodes, and the\nrest of the machine. Memory: the peak in MB, of the client and the largest node.")
	if !bench.Accounted {
		fmt.Fprintln(out, "CPU and memory of processes cannot be measured on this system.")
	}
	fmt.Fprintln(out)
	counted := func(r bench.Row) bool { return r.Part == bench.Many }
	writeRates(out, slices.DeleteFunc(slices.Clone(r.Rows), counted))
	writeLatencies(out, r.Rows)
	writeCounts(out, slices.DeleteFunc(slices.Clone(r.Rows), func(r bench.Row) bool { return !counted(r) }))
}

// writeCounts prints what depends on how many things there are, and not on their bytes.
func writeCounts(out io.Writer, rows []bench.Row) {
	if len(rows) == 0 {
		return
	}
	w := columns(out)
	defer w.Flush()
	fmt.Fprintf(w, "\nwhat\t%9s\t%8s\t%12s\t%11s\t%9s\t%8s\t\n", "number", "seconds", "client CPU s", "nodes CPU s", "client MB", "node MB")
	for _, row := range rows {
		gb := float64(row.Bytes) / 1e9
		fmt.Fprintf(w, "%s %s\t%9d\t%8.2f\t%12.2f\t%11.2f\t%9s\t%8s\t%s\n", row.Source, row.Op, row.Files, row.Seconds.Median,
			row.ClientCPU*gb, row.NodesCPU*gb, megabytes(row.ClientMem), megabytes(row.NodeMem), below(row))
	}
}

func writeRates(out io.Writer, rows []bench.Row) {
	if len(rows) == 0 {
		return
	}
	w := columns(out)
	defer w.Flush()
	fmt.Fprintf(w, "what\t%6s\t%11s\t%8s\t%6s\t%6s\t%6s\t%9s\t%8s\t%8s\t%9s\t\n",
		"MB/s", "min..max", "seconds", "client", "nodes", "rest", "client MB", "node MB", "of floor", "CPU/floor")
	for _, row := range rows {
		if row.Latency.Count > 0 {
			continue
		}
		fmt.Fprintf(w, "%s %s\t%6.0f\t%11s\t%8.2f\t%6.2f\t%6.2f\t%6.2f\t%9s\t%8s\t%8s\t%9s\t%s\n", row.Source, row.Op, row.MBps.Median,
			fmt.Sprintf("%.0f..%.0f", row.MBps.Min, row.MBps.Max), row.Seconds.Median, row.ClientCPU, row.NodesCPU, row.RestCPU,
			megabytes(row.ClientMem), megabytes(row.NodeMem), ratio(row.FloorRatio()), ratio(row.CPURatio()), below(row))
	}
}

func writeLatencies(out io.Writer, rows []bench.Row) {
	w := columns(out)
	defer w.Flush()
	head := "\nwhat\t%8s\t%8s\t%5s\t%8s\t%9s\t%8s\t\n"
	for _, row := range rows {
		if row.Latency.Count == 0 {
			continue
		}
		if head != "" {
			fmt.Fprintf(w, head, "p50 ms", "p99 ms", "of", "segments", "client MB", "node MB")
			head = ""
		}
		segments := ""
		if row.Segments > 0 {
			segments = fmt.Sprint(row.Segments)
		}
		fmt.Fprintf(w, "%s %s\t%8.1f\t%8.1f\t%5d\t%8s\t%9s\t%8s\t%s\n", row.Source, row.Op, row.Latency.P50*1e3, row.Latency.P99*1e3,
			row.Latency.Count, segments, megabytes(row.ClientMem), megabytes(row.NodeMem), below(row))
	}
}

func megabytes(n int64) string {
	if n == 0 {
		return ""
	}
	return fmt.Sprintf("%.0f", float64(n)/1e6)
}

func ratio(x float64) string {
	if x == 0 {
		return ""
	}
	return fmt.Sprintf("%.2f", x)
}

func below(row bench.Row) string {
	if row.Below {
		return "acknowledged below the target"
	}
	return ""
}

func emitBench(a *cli.App, r bench.Report) {
	a.Emit(benchMachineMessage{r.Machine.System, r.Machine.Cores, bench.Accounted})
	for _, p := range r.Primitives {
		a.Emit(benchPrimitiveMessage{Name: p.Name, What: p.What(), OneMBps: p.OneMBps, MBps: p.AllMBps, Copies: p.Copies, CPU: p.CPUperGB})
	}
	for _, row := range r.Rows {
		a.Emit(benchRow(row))
	}
	for _, row := range r.Lines {
		a.Emit(benchLine(row))
	}
	for _, row := range r.S3 {
		a.Emit(benchS3(row))
	}
	for _, row := range r.Store {
		a.Emit(benchStore(row))
	}
}

// benchRow has the fields of a row that mean something.
func benchRow(row bench.Row) benchRowMessage {
	m := benchRowMessage{
		Part: string(row.Part), Source: row.Source, Op: row.Op, Bytes: row.Bytes, Files: row.Files, Runs: row.Runs, Seconds: row.Seconds.Median,
		ClientMB: float64(row.ClientMem) / 1e6, NodeMB: float64(row.NodeMem) / 1e6, Segments: row.Segments, Complete: !row.Below,
	}
	if l := row.Latency; l.Count > 0 {
		m.benchLatency = &benchLatency{Count: l.Count, P50: l.P50 * 1e3, P99: l.P99 * 1e3}
		return m
	}
	m.benchThroughput = &benchThroughput{
		SecondsMin: row.Seconds.Min, SecondsMax: row.Seconds.Max, MBps: row.MBps.Median, MBpsMin: row.MBps.Min, MBpsMax: row.MBps.Max,
		ClientCPU: row.ClientCPU, NodesCPU: row.NodesCPU, RestCPU: row.RestCPU,
	}
	if len(row.Floor.Terms) > 0 {
		m.benchFloor = &benchFloor{FloorMBps: row.Floor.MBps(), FloorCPU: row.Floor.CPU(), FloorRatio: row.FloorRatio(), CPURatio: row.CPURatio()}
		for _, t := range row.Floor.Terms {
			m.Terms = append(m.Terms, benchTerm{t.Primitive, t.Factor, t.CPU})
		}
	}
	return m
}
