package journal

import "slices"

// OpenLog is an open log, as its seats and the members claim to have it.
type OpenLog struct {
	Seating
	Number uint64
	Size   int64    // of the row that k seats have at least
	Has    []bool   // by row: the seat has that much
	Copies [][]Seat // by row: the members that have that much of the seat's stated file; may be nil
}

// Safe reports whether enough rows have the log.
func (l OpenLog) Safe() bool {
	return l.Enough(func(row int) bool { return l.Has[row] || len(l.CopiesOf(row)) > l.Faults })
}

// CopiesOf returns the members that have a row besides its seat.
func (l OpenLog) CopiesOf(row int) []Seat {
	if l.Copies == nil {
		return nil
	}
	return l.Copies[row]
}

// kept returns how much of a row its seat has, or the members if that is more.
func (p *Poll) kept(seat Seat, log uint64, row int) int64 {
	stated, _ := p.copies(seat, log, row)
	return max(p.size(seat.Node, log, row), stated.Size)
}

// OpenLogs lists the logs that k rows show, without reading any.
func (p *Poll) OpenLogs() (all []OpenLog) {
	for log := p.q.From; ; log++ {
		l := OpenLog{Number: log}
		for _, s := range p.q.Seatings {
			sizes := make([]int64, len(s.Seats))
			for row, seat := range s.Seats {
				sizes[row] = p.kept(seat, log, row)
			}
			if slices.Sort(sizes); sizes[len(sizes)-s.K] > l.Size {
				l.Seating, l.Size = s, sizes[len(sizes)-s.K]
			}
		}
		if l.Size == 0 {
			return all
		}
		l.Has, l.Copies = make([]bool, len(l.Seats)), make([][]Seat, len(l.Seats))
		for row, seat := range l.Seats {
			if stated, members := p.copies(seat, log, row); stated.Size >= l.Size {
				l.Copies[row] = members
			}
		}
		all = append(all, l)
		p.Confirm(all[len(all)-1:])
	}
}

// Confirm notes the seats that have their rows of some logs, which an earlier poll may have listed. It reports
// whether a seat that has answered still lacks some.
func (p *Poll) Confirm(logs []OpenLog) (behind bool) {
	for _, l := range logs {
		for row, seat := range l.Seats {
			l.Has[row] = l.Has[row] || p.size(seat.Node, l.Number, row) >= l.Size
			behind = behind || !l.Has[row] && p.answers[seat.Node] != nil
		}
	}
	return behind
}
