package journal

import (
	"context"
	"slices"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/store/logs"
)

// This file holds how the copies at the members answer for a seat that is away.

// statementsTried limits the files that are read of one holder for one seat. An honest seat makes one.
const statementsTried = 4

// readStatements returns the seats' statements among a holder's files.
func (q Question) readStatements(ctx context.Context, h logs.Holder, files []logs.File) map[ident.PublicKey]logs.Statement {
	files = slices.DeleteFunc(slices.Clone(files), func(f logs.File) bool { return !f.IsStatement() || f.Size > logs.MaxStatement })
	if len(files) == 0 {
		return nil
	}
	var seats []Seat
	for _, s := range q.Seatings {
		seats = append(seats, s.Seats...)
	}
	found := map[ident.PublicKey]logs.Statement{}
	for _, s := range fan.Map(seats, fan.All, func(seat Seat) logs.Statement { return q.readStatement(ctx, h, files, seat.Node) }) {
		if !s.Node.IsZero() {
			found[s.Node] = s
		}
	}
	return found
}

// readStatement returns the zero value if no file is a statement that the node has signed.
func (q Question) readStatement(ctx context.Context, h logs.Holder, files []logs.File, node ident.PublicKey) logs.Statement {
	name, tried := logs.StatementName(q.Lane, q.Epoch, node), 0
	for _, f := range files {
		if f.Original() != name || tried == statementsTried {
			continue
		}
		tried++
		file, err := reading(h, f.Name)(ctx, 0, f.Size)
		if err != nil {
			break
		}
		if s, err := logs.VerifyStatement(q.Vault, f.Name, file); err == nil && s.Node == node {
			return s
		}
	}
	return logs.Statement{}
}

// isStated reports whether one of the holder's statements names a copy.
func (l *listed) isStated(f logs.File) bool {
	for _, s := range l.stated {
		if s.Names(f.Name, f.Size) {
			return true
		}
	}
	return false
}

// usable returns a node's answer, or nil if it has given none or has not delivered what it listed.
func (p *Poll) usable(node ident.PublicKey) *listed {
	if l := p.answers[node]; l != nil && !l.failed.Load() {
		return l
	}
	return nil
}

// keepers returns the members that list the copy of a stated file.
func (p *Poll) keepers(s logs.Statement, f logs.StatedFile) (members []Seat) {
	isCopy := func(has logs.File) bool { return has.Name == s.NameOf(f) && has.Size == f.Size }
	for _, m := range p.q.Members {
		if l := p.usable(m.Node); l != nil && slices.ContainsFunc(l.files[f.Number], isCopy) {
			members = append(members, m)
		}
	}
	return members
}

// statements returns what the holders show of a seat's statements. Those of an honest seat all say the same.
func (p *Poll) statements(seat Seat) (all []logs.Statement) {
	for _, node := range p.nodes {
		if l := p.answers[node]; l != nil && !l.stated[seat.Node].Node.IsZero() {
			all = append(all, l.stated[seat.Node])
		}
	}
	return all
}

// standIn returns the statement that counts as the answer of a seat which has given none. Without an honest keeper
// of each file, the chain could end early for want of the seat's rows.
//
// SPEC: A seat that does not answer is heard through its statement, if more than f members list each file that this names.
func (p *Poll) standIn(s Seating, seat Seat) (logs.Statement, bool) {
	if p.usable(seat.Node) != nil {
		return logs.Statement{}, false
	}
	for _, stated := range p.statements(seat) {
		isMissing := func(f logs.StatedFile) bool { return f.Number >= p.q.From && len(p.keepers(stated, f)) <= s.Faults }
		if !slices.ContainsFunc(stated.Files, isMissing) {
			return stated, true
		}
	}
	return logs.Statement{}, false
}

// statedAnswer judges a cut by a statement's last file.
func statedAnswer(s logs.Statement, cut Position) Answer {
	last := s.Files[len(s.Files)-1]
	endsLater := last.Number == cut.Log && last.Size > int64(cut.Offset)
	if last.Number > cut.Log || endsLater {
		return GoesOn
	}
	return Ends
}

// statesMore reports whether a seat has stated bytes behind a cut, whether or not the members have them.
//
// SPEC: A seat whose statement names bytes behind the cut is gone only if the owner has declared it so.
func (p *Poll) statesMore(seat Seat, cut Position) bool {
	return slices.ContainsFunc(p.statements(seat), func(s logs.Statement) bool { return statedAnswer(s, cut) == GoesOn })
}

// Stated returns the seats that are heard only through their statements.
func (p *Poll) Stated() (seats []Seat) {
	for _, s := range p.q.Seatings {
		for _, seat := range s.Seats {
			if _, ok := p.standIn(s, seat); ok {
				seats = append(seats, seat)
			}
		}
	}
	return seats
}

// copies returns a seat's stated row of a log, and the members that list it. Without any, the row is the zero value.
func (p *Poll) copies(seat Seat, log uint64, row int) (best logs.StatedFile, members []Seat) {
	for _, s := range p.statements(seat) {
		i := slices.IndexFunc(s.Files, func(f logs.StatedFile) bool { return f.Number == log && f.Row == row })
		if i < 0 {
			continue
		}
		if keepers := p.keepers(s, s.Files[i]); len(keepers) > len(members) {
			best, members = s.Files[i], keepers
		}
	}
	return best, members
}

// membersAreHeard reports whether an honest keeper of each log that was handed over has answered.
//
// SPEC: It counts as empty only once a quorum of the members has answered, because they may have its copies.
func (p *Poll) membersAreHeard() bool {
	heard := 0
	for _, m := range p.q.Members {
		if p.usable(m.Node) != nil || p.q.Gone(m) {
			heard++
		}
	}
	return heard >= p.q.Quorum
}
