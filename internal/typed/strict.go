package typed

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"
)

// This file holds the rule for patterns and secrets. One that is misread still works, but as another one.

// ErrEncoding says that a file is neither UTF-8 nor what its byte order mark says.
var ErrEncoding = errors.New("save the file as UTF-8")

// Patterns returns the lines of a file of patterns, without the spaces around them. It leaves out empty lines,
// and those that begin with #. The error is ErrEncoding.
func Patterns(p []byte) (patterns []string, err error) {
	text, err := strictText(p, patternOf)
	if err != nil {
		return nil, err
	}
	for _, line := range Lines(text) {
		if pattern := patternOf(line); pattern != "" {
			patterns = append(patterns, pattern)
		}
	}
	return patterns, nil
}

func patternOf(line string) string {
	line = strings.TrimSpace(strings.TrimPrefix(line, "\ufeff")) // a file that was joined from several has their marks
	if strings.HasPrefix(line, "#") {
		return ""
	}
	return line
}

// SecretText is Text for a file with secrets. The error is ErrEncoding, and never quotes the file.
func SecretText(p []byte) (string, error) {
	return strictText(p, func(line string) string {
		if IsComment(line) {
			return ""
		}
		if a, ok := ParseAssignment(line); ok {
			return a.Value
		}
		return line
	})
}

// strictText is Text that refuses a zero byte anywhere, and invalid UTF-8 in what withoutComment leaves of a line.
func strictText(p []byte, withoutComment func(line string) string) (string, error) {
	const replacement = string(utf8.RuneError)
	text := Text(p)
	// The decoder of UTF-16 puts that character in place of what it cannot read.
	isDamaged := strings.Contains(text, replacement) && !bytes.Contains(p, []byte(replacement))
	for n, line := range Lines(text) {
		content := withoutComment(line)
		switch {
		case strings.Contains(line, "\x00"):
			return "", fmt.Errorf("line %d has a zero byte: %w", n, ErrEncoding)
		case !utf8.ValidString(content):
			return "", fmt.Errorf("line %d is not UTF-8: %w", n, ErrEncoding)
		case isDamaged && strings.Contains(content, replacement):
			return "", fmt.Errorf("line %d is not UTF-16, as the file's beginning is: %w", n, ErrEncoding)
		}
	}
	return text, nil
}
