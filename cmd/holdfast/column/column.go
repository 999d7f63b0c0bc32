// Package column reads a list of paths, one on each line, as editors and spreadsheets save it. It holds one line at a
// time. It does not know which paths are valid, and asks its caller.
package column

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"holdfast/internal/typed"
)

const (
	maxHeaders  = 10 // lines of titles and column names
	maxWarnings = 5
)

// ErrEmpty says that a list has no value.
var ErrEmpty = errors.New("the list is empty")

// List says what a value is, and who hears of doubtful lines.
type List struct {
	// Check rejects what is no value. It is also called for headers and parts of lines, and must reject a word
	// without a slash.
	Check func(value string) error
	// Warn is told of the first few lines that are skipped or look like several cells. It may be nil.
	Warn func(line int, text string)
}

// Each calls visit with every value and the number of its line. It stops at the first error, which names the line.
func (l List) Each(r io.Reader, visit func(line int, value string) error) error {
	lines, err := scanLines(r)
	if err != nil {
		return err
	}
	p := pass{List: l, visit: visit}
	for lines.Scan() && lines.Err() == nil { // a failed read may have cut the line short
		p.line++
		if err := p.take(strings.TrimSpace(strings.TrimPrefix(lines.Text(), "\ufeff"))); err != nil {
			return fmt.Errorf("line %d: %w", p.line, err)
		}
	}
	return p.end(lines.Err())
}

// pass is one reading of a list.
type pass struct {
	List
	visit func(line int, value string) error

	line, values, headers int
	warnings, lastWarned  int
	firstSkipped          error // why the first header is no value
}

func (p *pass) take(text string) error {
	if isBlank(text) {
		return nil
	}
	if strings.Contains(text, "\x00") {
		return fmt.Errorf("it has a zero byte: %w", typed.ErrEncoding)
	}
	value, doubt, err := p.valueOf(text)
	if err != nil && !utf8.ValidString(text) {
		err = fmt.Errorf("it is not UTF-8: %w", typed.ErrEncoding)
	}
	if err != nil {
		return p.skipHeader(text, err)
	}
	if doubt != "" {
		p.warn(doubt)
	}
	p.values++
	return p.visit(p.line, value)
}

// skipHeader returns the fault of a line, unless the line is a header.
func (p *pass) skipHeader(text string, fault error) error {
	if p.values > 0 || p.headers == maxHeaders || !mayBeHeader(text) {
		return fault
	}
	if p.headers++; p.headers == 1 {
		p.firstSkipped = fmt.Errorf("line %d: %w", p.line, fault)
	}
	p.warn(fmt.Sprintf("%.60q is skipped as a header", text))
	return nil
}

func (p *pass) warn(text string) {
	if p.Warn == nil {
		return
	}
	p.lastWarned = p.line
	if p.warnings++; p.warnings <= maxWarnings {
		p.Warn(p.line, text)
	}
}

func (p *pass) end(err error) error {
	if p.warnings > maxWarnings {
		p.Warn(p.lastWarned, fmt.Sprintf("this is the last of %d doubtful lines; the first %d are shown", p.warnings, maxWarnings))
	}
	switch {
	case errors.Is(err, bufio.ErrTooLong):
		return fmt.Errorf("line %d: it is longer than %d bytes", p.line+1, bufio.MaxScanTokenSize)
	case err != nil, p.values > 0:
		return err
	case p.firstSkipped != nil:
		return p.firstSkipped
	}
	return ErrEmpty
}
