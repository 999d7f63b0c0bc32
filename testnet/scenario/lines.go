package scenario

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"holdfast/internal/bg"
	"holdfast/testnet"
)

// This file holds what befalls lines in a soak: the merchant's, through which all nodes are
// dialled, and that between the two halves of the network.

// merchantOutside gives the merchant's machine a line of its own, where the system has
// network namespaces.
func (s *soak) merchantOutside() error {
	outside, err := s.Net.Outside()
	if errors.Is(err, testnet.ErrNamespace) {
		s.note("lines stay as they are, and the network whole: %v", err)
		return nil
	}
	if err != nil {
		return err
	}
	s.outside, s.Machine.Place = outside, outside.Start
	return nil
}

// pickLine draws a line such as shops have, or one that limits nothing.
func (s *soak) pickLine() testnet.Line {
	lines := []testnet.Line{
		{}, {Rate: 2 << 20, Delay: 15 * time.Millisecond}, {Rate: 1 << 20, Delay: 40 * time.Millisecond}, {Rate: 512 << 10, Delay: 150 * time.Millisecond},
	}
	return lines[s.random.IntN(len(lines))]
}

func describe(l testnet.Line) string {
	if l == (testnet.Line{}) {
		return "fast"
	}
	return fmt.Sprintf("%d KiB a second, %v one way", l.Rate>>10, l.Delay)
}

// changeLine has one of the two lines become slower or faster.
func (s *soak) changeLine() error {
	if s.outside == nil {
		return nil
	}
	line := s.pickLine()
	if len(s.far) > 0 && s.random.IntN(3) == 0 {
		s.note("the line between %v and the others is %s", s.sortedFar(), describe(line))
		return s.Net.Shape(line)
	}
	s.note("the merchant's line is %s", describe(line))
	s.outside.Shape(line)
	return nil
}

// resetLines makes both fast.
func (s *soak) resetLines() error {
	if s.outside != nil {
		s.outside.Shape(testnet.Line{})
	}
	if len(s.far) == 0 {
		return nil
	}
	return s.Net.Shape(testnet.Line{})
}

const lineIsCut = ", and the line is cut for"

// cutsLine reports whether that is what happens: a backup goes on after it.
func (s *soak) cutsLine(what string) bool { return strings.HasPrefix(what, lineIsCut) }

// cutLine returns what cuts the merchant's line for some seconds while a command runs.
func (s *soak) cutLine(ctx context.Context) (what string, during func(*Running) error) {
	after := time.Duration(s.random.Int64N(int64(4 * time.Second)))
	away := time.Second + time.Duration(s.random.Int64N(int64(12*time.Second))).Round(time.Second)
	return fmt.Sprintf("%s %v", lineIsCut, away), func(*Running) error {
		bg.Sleep(ctx, after)
		s.outside.Cut()
		defer s.outside.Mend()
		bg.Sleep(ctx, away)
		return nil
	}
}
