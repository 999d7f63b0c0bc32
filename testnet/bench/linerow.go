package bench

import "time"

// LineRow is an operation over an emulated line. Of several runs it is the one with the median time,
// but has the fewest round trips of any.
type LineRow struct {
	Part      Part
	Op        string
	RoundTrip time.Duration // of the line
	Runs      int

	Seconds    float64
	RoundTrips int     // the longest chain of requests and answers, connecting included
	Up, Down   int64   // bytes on the client's line
	ClientCPU  float64 // seconds
	ClientMem  int64   // peak, bytes; 0 if not known

	Figure float64 // what the row is judged by, if it has a Unit
	Unit   string

	Peer        string  // the program that did the same over the same line; empty if there is none
	PeerSeconds float64 // what it took
	Missing     string  // says why the row, or its peer, was not measured
}

// medianRows makes one row of the runs of each operation, in the order of the first run.
func medianRows(all []LineRow) []LineRow {
	type name struct {
		part      Part
		op        string
		roundTrip time.Duration
	}
	var order []name
	groups := map[name][]LineRow{}
	for _, row := range all {
		n := name{row.Part, row.Op, row.RoundTrip}
		if groups[n] == nil {
			order = append(order, n)
		}
		groups[n] = append(groups[n], row)
	}
	var rows []LineRow
	for _, n := range order {
		row := medianBy(groups[n], func(r LineRow) float64 { return r.Seconds })
		row.Runs = len(groups[n])
		for _, run := range groups[n] {
			row.RoundTrips = min(row.RoundTrips, run.RoundTrips) // load can only add some
		}
		rows = append(rows, row)
	}
	return rows
}
