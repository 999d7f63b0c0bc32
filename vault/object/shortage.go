package object

import (
	"context"
	"errors"
	"slices"
	"strings"

	"holdfast/internal/prose"
	"holdfast/p2p/rpc"
	"holdfast/p2p/shardrpc"
	"holdfast/store/seats"
)

// ShortageError says that data could not be read or stored. Its text names each cause once, with the operators that
// have it, and leaves the numbers of chunks, segments and shards to Details.
type ShortageError struct {
	Verdict error  // such as ErrLost
	Where   string // the chunk or segment
	Causes  []error
}

func (e *ShortageError) Error() string {
	var s summary
	s.add(e.Unwrap()...)
	causes := s.causes()
	return s.verdict.Error() + prose.Mark(causes != "", ": "+causes)
}

func (e *ShortageError) Unwrap() []error { return append([]error{e.Verdict}, e.Causes...) }

// Details returns the place and the whole text of each cause.
func (e *ShortageError) Details() string {
	lines := []string{e.Where}
	for _, cause := range e.Causes {
		if inner, ok := errors.AsType[*ShortageError](cause); ok {
			lines = append(lines, inner.Details())
		} else if cause != nil {
			lines = append(lines, cause.Error())
		}
	}
	return strings.Join(lines, "\n")
}

// summary sorts the causes of a shortage by their types.
type summary struct {
	verdict error               // the innermost, which is the most precise
	faults  []string            // in the order of their first occurrence
	holders map[string][]string // by fault
	others  []string            // causes of unknown types, whole
}

func verdicts() []error {
	return []error{ErrLost, ErrOutOfReach, ErrUnreadable, ErrTooFewHolders, ErrFull}
}

func (s *summary) add(causes ...error) {
	for _, err := range causes {
		peer, isPeer := err.(*rpc.PeerError) //nolint:errorlint // what wraps it is taken apart below
		switch {
		case err == nil:
		case slices.Contains(verdicts(), err):
			s.verdict = err
		case isPeer:
			s.addPeer(peer)
		case wrapsKnownCause(err):
			s.add(partsOf(err)...)
		default:
			s.others = append(s.others, err.Error())
		}
	}
}

func (s *summary) addPeer(peer *rpc.PeerError) {
	fault := faultOf(peer.Err)
	if !slices.Contains(s.faults, fault) {
		s.faults = append(s.faults, fault)
	}
	if seats.IsName(peer.Operator) { // the owner of a store knows disks, and check names the one at fault
		return
	}
	if s.holders == nil {
		s.holders = map[string][]string{}
	}
	s.holders[fault] = append(s.holders[fault], peer.Name())
}

func (s *summary) causes() string {
	var clauses []string
	for _, fault := range s.faults {
		names := slices.Compact(slices.Sorted(slices.Values(s.holders[fault])))
		clauses = append(clauses, fault+prose.Mark(len(names) > 0, " ("+prose.Some(names)+")"))
	}
	return prose.Gist(strings.Join(append([]string{strings.Join(clauses, "; ")}, s.others...), "\n"))
}

// faultOf words one holder's failure so that it is true of a node and of a disk.
func faultOf(err error) string {
	refusal, isRefused := errors.AsType[*rpc.Refusal](err)
	switch {
	case errors.Is(err, shardrpc.ErrCorrupt), errors.Is(err, shardrpc.ErrLied):
		return "a piece is damaged"
	case errors.Is(err, shardrpc.ErrNotFound):
		return "a piece is missing"
	case errors.Is(err, shardrpc.ErrFull):
		return "a disk is full"
	case errors.Is(err, shardrpc.ErrPaused):
		return "a disk is missing or paused"
	case isRefused:
		return refusal.Error()
	case errors.Is(err, rpc.ErrTimeout), errors.Is(err, context.DeadlineExceeded):
		return "no answer"
	}
	// A failed connection begins with its kind, and then lists every address that was dialled.
	for parts := partsOf(err); len(parts) > 0; parts = partsOf(err) {
		err = parts[0]
	}
	return err.Error()
}

// wrapsKnownCause reports whether an error only says where a verdict or a holder's failure has come about.
func wrapsKnownCause(err error) bool {
	isVerdict := slices.ContainsFunc(verdicts(), func(verdict error) bool { return errors.Is(err, verdict) })
	return isVerdict || errors.As(err, new(*rpc.PeerError))
}

func partsOf(err error) []error {
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		return joined.Unwrap()
	}
	if inner := errors.Unwrap(err); inner != nil {
		return []error{inner}
	}
	return nil
}
